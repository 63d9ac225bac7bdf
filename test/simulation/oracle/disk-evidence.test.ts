import { expect, test } from "@jest/globals";
import type { PartitionRow } from "#contract/rows.ts";
import { DAMAGE_NAME } from "../../../broker/storage/files/file-names.ts";
import { ElectionPermits } from "./election-permits.ts";
import { endFailedFsyncs } from "./failed-fsyncs.ts";
import { Facts } from "./facts.ts";
import { noteRecoveryTruncation } from "./recovery-truncations.ts";

const rowWith = (fields: object): PartitionRow =>
  ({ replicas: [0, 1], isr: [], elr: [], lost: [], ...fields }) as never;

test.each([
  ["reaches", 10, "expiredWait"],
  ["ends below", 5, null],
])("the disk decides the permit of a log that %s its checkpointed high watermark", (_, end, permit) => {
  let nowMs = 0;
  const facts = new Facts(() => nowMs);
  const [permits, partition] = [new ElectionPermits(facts), facts.partition("orders", 0)];
  const before = rowWith({ leader: -1, leaderEpoch: 1, lost: [0] });
  partition.row = before;
  partition.mirrors.set(0, { end } as never);
  partition.provenEnds.set(0, 10);
  const ends = [{ topicId: "orders", partition: 0, lastEpoch: 0, logEnd: end }];
  permits.brokerSaid(0, { type: "logEnds", query: 1, ends } as never);
  nowMs = 300_000;
  const after = rowWith({ leader: 0, leaderEpoch: 2, lossyEpoch: 2 });
  expect(permits.rowCommitted({ partition, before, after, controllerEpoch: 1 })).toBe(permit);
});

test.each<[string, { end: number; leaderEpoch: number; epochAtLeader?: number }, boolean]>([
  ["with all its records is checked", { end: 10, leaderEpoch: 1 }, false],
  ["in a later leader epoch is checked", { end: 5, leaderEpoch: 2 }, false],
  ["by an earlier ack is not checked yet", { end: 5, leaderEpoch: 1 }, true],
  ["without its divergent tail is checked", { end: 5, leaderEpoch: 1, epochAtLeader: 1 }, false],
])("after a failed fsync, a replica that joins the ISR %s", (_, state, isSuspended) => {
  const facts = new Facts(() => 0);
  const partition = facts.partition("orders", 0);
  partition.failed.set(1, { leaderEpoch: 1, logEnd: 10, lastEpoch: 0 });
  partition.mirrors.set(0, { epochAt: () => state.epochAtLeader ?? 0 } as never);
  partition.mirrors.set(1, { end: state.end, files: [] } as never);
  const before = rowWith({ leader: 0, leaderEpoch: state.leaderEpoch, isr: [0] });
  endFailedFsyncs(facts, { partition, before, after: rowWith({ ...before, isr: [0, 1] }) });
  expect(facts.isUnsettled(partition, 1)).toBe(isSuspended);
});

test.each([
  ["before its broker registers suspends", false],
  ["after its broker has registered does not suspend", true],
])("a damaged log that becomes shorter %s the checks", (_, isRegistered) => {
  const facts = new Facts(() => 0);
  const partition = facts.partition("orders", 0);
  partition.row = rowWith({ isr: [0, 1] });
  partition.damageOf(1).add({ baseOffset: 0, count: 1 } as never, [7], { isMissing: true });
  partition.damageOf(1).isTailDoubtful = true;
  if (isRegistered) facts.registered.add(1);
  const folder = { entries: new Map([[DAMAGE_NAME, {}]]) };
  const mirror = { broker: 1, start: 0, end: 0, folder, before: { batches: [] } } as never;
  noteRecoveryTruncation(facts, partition, { mirror, fromOffset: 0 });
  expect(facts.isUnsettled(partition, 1)).toBe(!isRegistered);
});
