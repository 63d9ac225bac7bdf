import { expect, test } from "@jest/globals";
import { hangingOf, type KnownTransaction, type OpenTransaction } from "./hanging-transactions.ts";

const open = (producerId: bigint, startOffset = 5n): OpenTransaction => ({
  topic: "orders",
  partition: 0,
  producerId,
  producerEpoch: 1,
  coordinatorEpoch: 0,
  startOffset,
  lastWriteMs: 0,
});

const known = (producerId: bigint, state = "Ongoing", partition = 0): KnownTransaction => ({
  transactionalId: "shop",
  state,
  producerId,
  partitions: [{ topic: "orders", partition }],
});

test("a transaction hangs when it stays open and no coordinator knows it", () => {
  const stays = open(7n);
  expect(hangingOf({ before: [stays], known: [], after: [stays] })).toEqual([stays]);
  // Its coordinator knows the producer, but not that it wrote here.
  expect(hangingOf({ before: [stays], known: [known(7n, "Ongoing", 1)], after: [stays] })).toEqual([stays]);
});

test.each([
  ["its coordinator will end it", { before: [open(7n)], known: [known(7n)], after: [open(7n)] }],
  [
    "it is ending, and its producer has the next id",
    { before: [open(7n)], known: [known(8n, "PrepareCommit")], after: [open(7n)] },
  ],
  ["it ended meanwhile", { before: [open(7n)], known: [], after: [] }],
  ["it began meanwhile", { before: [], known: [], after: [open(7n)] }],
  ["the producer's next one began meanwhile", { before: [open(7n, 5n)], known: [], after: [open(7n, 9n)] }],
])("none hangs when %s", (_why, seen) => {
  expect(hangingOf(seen)).toEqual([]);
});
