import { expect, test } from "@jest/globals";
import { leaderEpoch, offset } from "#base/ids.ts";
import { endMarker } from "#protocol/records/end-marker.ts";
import { stampPosition } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { type ExportedCopy, judgedRecords } from "./set-aside-export.ts";

const plain = (value: string): Uint8Array => buildBatch([{ value, timestamp: 1 }]);
const inTransaction = (value: string, id = 1): Uint8Array =>
  buildBatch([{ value, timestamp: 1 }], { producer: { id, epoch: 0, baseSequence: 0 }, isTransactional: true });
const marker = (end: "commit" | "abort"): Uint8Array =>
  endMarker({ producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, isCommit: end === "commit" }, 1);

/** Each batch takes one offset. Null stands for a damaged batch. */
const copyOf = (
  batches: readonly (Uint8Array | null)[],
  { from = 0, epoch = 1, epochBefore = 1 } = {},
): ExportedCopy => ({
  topic: "t",
  partition: 0,
  from,
  to: from + batches.length,
  epochBefore,
  lastEpoch: epoch,
  async *batches() {
    for (const [index, batch] of batches.entries()) {
      if (batch === null) continue;
      stampPosition(batch, 0, { baseOffset: offset(from + index), leaderEpoch: leaderEpoch(epoch) });
      yield batch;
    }
  },
});

async function judged(copies: readonly ExportedCopy[], survivingEnd = 0, skipped = -1): Promise<string[]> {
  const lines: string[] = [];
  const chunks = judgedRecords(copies, {
    survivingEnd: async () => survivingEnd,
    isSkipped: async (at) => at === skipped,
    onUnreadable: (_, { from }) => lines.push(`${from} unreadable`),
  });
  for await (const { verdict, records } of chunks)
    lines.push(...records.map(({ value }) => `${String(value)} ${verdict}`));
  return lines;
}

test("each transaction has the outcome of its own marker", async () => {
  const copy = copyOf([
    inTransaction("a"),
    inTransaction("b", 2),
    plain("c"),
    marker("abort"),
    inTransaction("d"),
    marker("commit"),
  ]);
  expect(await judged([copy])).toEqual(["a aborted", "b undecided", "c committed", "d committed"]);
});

test("a marker after damage does not commit the records before the damage", async () => {
  const copy = copyOf([inTransaction("a"), null, inTransaction("b"), marker("commit"), null]);
  expect(await judged([copy])).toEqual(["a undecided", "1 unreadable", "b committed", "4 unreadable"]);
});

test.each([
  [1, "a committed"],
  [2, "a undecided"],
])("a marker in a copy that continues epoch %i leaves %s", async (epochBefore, line) => {
  expect(
    await judged([copyOf([inTransaction("a")]), copyOf([marker("commit")], { from: 1, epoch: 3, epochBefore })]),
  ).toEqual([line]);
});

test("a record in several copies appears once, with the outcome that any copy knows", async () => {
  const copies = [
    copyOf([plain("later")], { epoch: 2 }),
    copyOf([plain("a"), inTransaction("b")]),
    copyOf([inTransaction("b"), marker("abort")], { from: 1 }),
  ];
  expect(await judged(copies)).toEqual(["a committed", "b aborted", "later committed"]);
});

test("deleted records are omitted, and those that the leader has are marked", async () => {
  expect(await judged([{ ...copyOf(["a", "b", "c"].map(plain)), from: 1 }], 2)).toEqual(["b present", "c committed"]);
});

test("a skipped record is lost, although the partition has its leader epoch and offset", async () => {
  expect(await judged([copyOf([plain("a"), plain("b")])], 2, 1)).toEqual(["a present", "b committed"]);
});
