import { expect, test } from "@jest/globals";
import type { PartitionFacts } from "./facts.ts";
import { noteDeletion } from "./ledger-evidence.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

test.each([
  { isAtGap: true, pendingOn: [0], deletedBy: [] },
  { isAtGap: true, pendingOn: [1], deletedBy: [0] },
  { isAtGap: false, pendingOn: [0], deletedBy: [0] },
])("a truncation deletes a record unless it starts at a gap and the broker has a pending copy: %j", (one) => {
  const record = { deletedBy: [], strandedOn: new Set(one.pendingOn) };
  const batches = [!one.isAtGap, true].map((isIntact, baseOffset) => ({
    baseOffset,
    count: 1,
    leaderEpoch: 1,
    isIntact,
  }));
  const mirror = { broker: 0, before: { start: 0, ids: [1, 2], batches }, epochAt: () => undefined };
  const ledger = { find: ({ offset }: { offset: number }) => (offset === 1 ? record : undefined) };
  const partition = { mirrors: new Map([[0, mirror]]), ledger };
  noteDeletion(partition as unknown as PartitionFacts, mirror as unknown as ReplicaMirror, 0);
  expect(record.deletedBy).toEqual(one.deletedBy);
});
