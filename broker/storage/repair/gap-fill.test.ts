import { expect, test } from "@jest/globals";
import { leaderEpoch, offset } from "#base/ids.ts";
import { emptyBatch } from "#protocol/records/record-batch.ts";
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
