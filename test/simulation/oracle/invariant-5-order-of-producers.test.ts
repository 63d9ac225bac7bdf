import { expect, test } from "@jest/globals";
import { Facts } from "./facts.ts";
import { orderOfProducers } from "./invariant-5-order-of-producers.ts";

/** The sequences of one producer id in a log that starts at offset 70. */
interface PromotedLog {
  readonly source: readonly number[];
  readonly local: readonly number[];
}

/** Reads the log. Without batches of the source, the closing marker is deleted too. */
function brokenInvariant({ source, local }: PromotedLog): number | undefined {
  const facts = new Facts(() => 0);
  facts.topics.set("mirrored", { name: "mirrored" } as never);
  const partition = facts.partition("mirrored", 0);
  partition.sourceGaps = new Set();
  const batches = [...source, ...(source.length > 0 ? [-1] : []), ...local].map((baseSequence, at) => {
    const [offset, isControl] = [70 + at, baseSequence < 0];
    if (at < source.length) partition.sourceIds[offset] = offset;
    partition.ledger.write({ offset, leaderEpoch: 0, id: offset, loss: null } as never);
    const producer = { producerId: 7, producerEpoch: 0, baseSequence };
    return { baseOffset: offset, count: 1, leaderEpoch: 0, isControl, forgetsProducers: isControl, ...producer };
  });
  orderOfProducers(facts).read?.(partition, {} as never, batches as never);
  return facts.violation?.invariant;
}

test.each<[string, PromotedLog, number | undefined]>([
  ["may have gaps in the source's sequences, and restart them", { source: [3, 9], local: [0, 1] }, undefined],
  ["must not continue a sequence of the source", { source: [0], local: [1] }, 5],
  ["must not have a local duplicate", { source: [0], local: [0, 0] }, 5],
  ["must not have a local gap", { source: [0], local: [0, 2] }, 5],
  ["may start at any sequence after a deletion", { source: [], local: [4, 5] }, undefined],
  ["must not have a duplicate after a deletion", { source: [], local: [4, 4] }, 5],
])("a promoted log %s", (_, log, invariant) => {
  expect(brokenInvariant(log)).toBe(invariant);
});
