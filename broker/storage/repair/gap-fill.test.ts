import { expect, test } from "@jest/globals";
import { leaderEpoch, offset } from "#base/ids.ts";
import { emptyBatch, stampPosition } from "#protocol/records/record-batch.ts";
import { batchOf } from "../testing/log-fixture.ts";
import { GapFill } from "./gap-fill.ts";
import { type Receiver, SourceCursor } from "./source-cursor.ts";

const [START, END, EPOCH] = [offset(0), offset(20), leaderEpoch(1)];
const RECEIVER: Receiver = {
  firstOffset: START,
  logEnd: END,
  highWatermark: END,
  epochAt: () => EPOCH,
  hasCaughtUp: () => true,
};

test.each([true, false])("a placeholder counts as compacted unless it is a source gap: %s", async (isSourceGap) => {
  const upTo = (last: number): Uint8Array =>
    emptyBatch({ baseOffset: START, lastOffset: offset(last), leaderEpoch: EPOCH, isSourceGap });
  const ends = { highWatermark: END, supersededEnd: START, supersededEpoch: EPOCH };
  const supplied = { kind: "batches", batches: [upTo(9)], uncommitted: null, ...ends } as const;
  const peer = new SourceCursor(async () => supplied, RECEIVER, { withTransactions: false });
  const fill = new GapFill([peer], { isCompacted: false, supersededEnd: START });
  const run = await fill.next({ from: START, to: offset(5) }, { maxBytes: 1000 });
  expect(run).toMatchObject({ batches: [upTo(4)], isReduced: !isSourceGap });
});

const PLACE = { baseOffset: START, leaderEpoch: EPOCH };

function stamped(value: string, epoch = EPOCH): Uint8Array {
  const batch = batchOf([value]);
  stampPosition(batch, 0, { ...PLACE, leaderEpoch: epoch });
  return batch;
}

function cursorOver(batch: Uint8Array | null): SourceCursor {
  const rest = { highWatermark: START, supersededEnd: START, supersededEpoch: EPOCH, uncommitted: null };
  return new SourceCursor(
    async () => (batch === null ? { kind: "missing", to: END } : { kind: "batches", batches: [batch], ...rest }),
    RECEIVER,
    { withTransactions: false },
  );
}

test.each([
  ["fills a gap that no log can fill", { pending: [stamped("a"), null] }, [stamped("a")]],
  ["yields to a log", { log: stamped("b"), pending: [stamped("a")] }, [stamped("b")]],
  ["of another leader epoch is rejected", { pending: [stamped("a", leaderEpoch(0))] }, null],
  ["that another copy contradicts is rejected", { pending: [stamped("a"), stamped("b")] }, null],
  ["with a compacted batch is rejected", { pending: [emptyBatch({ ...PLACE, lastOffset: START })] }, null],
  ["is rejected where the log was compacted", { pending: [stamped("a")], supersededEnd: END }, null],
])("a pending copy %s", async (_, given, expected) => {
  const { log, pending, supersededEnd } = { log: null, supersededEnd: START, ...given };
  const fill = new GapFill([cursorOver(log)], { isCompacted: true, supersededEnd }, pending.map(cursorOver));
  const run = await fill.next({ from: START, to: offset(1) }, { maxBytes: 1000 });
  expect(run.kind === "batches" ? run.batches : null).toEqual(expected);
});
