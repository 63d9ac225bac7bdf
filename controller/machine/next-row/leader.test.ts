import { expect, test } from "@jest/globals";
import { brokerId, NO_BROKER } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { retargeted } from "../retargeting.ts";
import { stateWith } from "../testing/partition-state.ts";
import { ids, rowWith } from "../testing/rows.ts";
import type { Intent } from "./intent.ts";
import { nextRow } from "./next-row.ts";

const election = { kind: "members" } as const;

const elect = (row: PartitionRow, brokers: Parameters<typeof stateWith>[1], intent: Intent = {}): PartitionRow =>
  nextRow(stateWith(row, brokers), row, { election, ...intent });

const isr = (...members: number[]): Intent => ({ membership: { isr: ids(...members) } });

test("a leader that is alive and in sync stays, in its epoch", () => {
  const row = elect(rowWith(), { alive: [1, 2] }, isr(1, 2));
  expect(row).toMatchObject({ leader: 1, leaderEpoch: 5, partitionEpoch: 10, isr: [1, 2] });
});

test("the same row object is returned when nothing changes", () => {
  const row = rowWith();
  expect(elect(row, { alive: [1, 2, 3] })).toBe(row);
});

test("a draft sets neither the leader nor an epoch", () => {
  const row = rowWith();
  const draft = { ...row, leader: 2, leaderEpoch: 50, partitionEpoch: 90 } as PartitionRow;
  expect(nextRow(stateWith(row), row, { draft })).toBe(row);
});

test("the first replica in assignment order that is alive and in sync leads, in the next epoch", () => {
  const row = elect(rowWith({ replicas: ids(3, 1, 2) }), { alive: [2, 3] }, isr(2, 3));
  expect(row).toMatchObject({ leader: 3, leaderEpoch: 6, partitionEpoch: 10 });
});

test("a deposed leader stays in the ISR, and its successor leads", () => {
  const row = elect(rowWith(), {}, { deposesLeader: true, election: { ...election, successor: brokerId(3) } });
  expect(row).toMatchObject({ leader: 3, leaderEpoch: 6, isr: [1, 2, 3] });
});

test("a broker that is shutting down leads only when no other replica can", () => {
  const brokers = { alive: [2, 3], shuttingDown: [2] };
  expect(elect(rowWith(), brokers, isr(2, 3)).leader).toBe(3);
  expect(elect(rowWith(), brokers, isr(2)).leader).toBe(2);
});

test("with an empty ISR an ELR member leads as the only in-sync replica, and the others stay eligible", () => {
  const offline = rowWith({ leader: NO_BROKER, isr: [], elr: ids(2, 3) });
  expect(elect(offline, { alive: [3] })).toMatchObject({ leader: 3, leaderEpoch: 6, isr: [3], elr: [2] });
  expect(elect({ ...offline, minIsr: 1 }, { alive: [3] })).toMatchObject({ isr: [3], elr: [] });
});

test("while the ISR has members, the ELR is not considered", () => {
  expect(elect(rowWith({ isr: ids(1), elr: ids(2) }), { alive: [2] }).leader).toBe(NO_BROKER);
});

test("when no replica may lead, the partition is offline and the old leader's epoch ends", () => {
  const row = elect(rowWith({ isr: ids(1) }), { alive: [2, 3] }, isr());
  expect(row).toMatchObject({ leader: NO_BROKER, leaderEpoch: 6, isr: [], elr: [1] });
  expect(elect(row, { alive: [2, 3] })).toBe(row);
});

test("an election and a removal in one change start one leader epoch", () => {
  const moving = rowWith({ replicas: ids(1, 2, 3), removing: ids(1) });
  const row = elect(moving, { alive: [2, 3] }, { ...isr(2, 3), removal: "targetSynced" });
  expect(row).toMatchObject({ leader: 2, leaderEpoch: 6, partitionEpoch: 10, replicas: [2, 3], removed: [1] });
});

test("a removal starts a leader epoch, also if another replica is added in the same change", () => {
  const row = rowWith({ replicas: ids(1, 2, 3), adding: ids(3), isr: ids(1, 2) });
  const next = retargeted(row, ids(1, 2, 4), stateWith(row));
  expect(next).toMatchObject({ leader: 1, leaderEpoch: 6, replicas: [1, 2, 4], removed: [3] });
});
