import { brokerId } from "#base/ids.ts";
import { cancellationOf } from "../../../controller/healing/due-replicas.ts";
import type { Event } from "../../../controller/machine/events.ts";
import { canTakeOver, movesFromDamaged } from "../../../controller/machine/leader-moves.ts";
import { moveOf } from "../../../controller/machine/planned-moves.ts";
import { isReassigning, mustHandOver, targetOf } from "../../../controller/machine/reassignment.ts";
import { isAlive, isDemoted } from "../../../controller/machine/state.ts";
import { PARTITION, TOPIC } from "../controller.ts";
import { endOf } from "../log.ts";
import { submit } from "../metadata.ts";
import { isConnected, type Step, type World } from "../world.ts";
import { ackedEndOf } from "./leader.ts";

export const submitting = (event: Event) => (world: World) => void submit(world, event);

/** Reassignments, healing and leadership transfers. */
export function* moveSteps(world: World): Generator<Step> {
  const { row, state } = world;
  if ((world.budget.moves ?? 0) > 0) yield* requestSteps(world);
  if (isReassigning(row)) {
    const label = (): string => "the controller reviews the reassignment";
    yield { label, isAutomatic: true, run: submitting({ kind: "circumstancesChanged" }) };
  }
  const cancellation = cancellationOf(state, row);
  if (cancellation !== null) {
    const label = (): string => "the controller cancels healing";
    yield { label, isAutomatic: true, run: submitting({ kind: "movesPlanned", moves: [cancellation] }) };
  }
  const fromDamaged = movesFromDamaged(state, row);
  for (const move of fromDamaged) {
    const label = (): string => `the controller replaces the damaged leader with broker ${move.target}`;
    yield { label, isAutomatic: true, run: submitting({ kind: "damagedLeaderStuck", move }) };
  }
  const leader = world.leaderOf(row);
  if (leader === null || !isConnected(leader)) return;
  const successors = isDemoted(state, leader.id)
    ? row.replicas.filter((id) => canTakeOver(state, row, id))
    : fromDamaged.map((move) => move.target);
  for (const target of mustHandOver(row) ? targetOf(row) : successors) {
    if (ackedEndOf(leader, target) !== endOf(leader.log)) continue;
    const transfer = { broker: leader.id, partition: PARTITION, leaderEpoch: row.leaderEpoch, target };
    const label = (): string => `broker ${leader.id} transfers leadership to broker ${target}`;
    yield {
      label,
      isAutomatic: true,
      run: submitting({ kind: "handOverAnswered", ...transfer, cause: "reassignment" }),
    };
  }
}

function* requestSteps({ row, state, bounds, brokers }: World): Generator<Step> {
  for (const target of [...(bounds.targets ?? []), null]) {
    const partitions = [{ topic: TOPIC, partition: 0, replicas: target?.map(brokerId) ?? null }];
    const request = { kind: "alterReassignments", partitions, mayChangeReplicationFactor: true } as const;
    const action = target === null ? "cancels the reassignment" : `reassigns the partition to ${target.join()}`;
    const label = (): string => `an administrator ${action}`;
    yield { label, uses: "moves", run: submitting({ kind: "reassignmentRequested", request }) };
  }
  if (bounds.heals !== true) return;
  const target = targetOf(row);
  for (const absent of target.filter((id) => !isAlive(state, id))) {
    for (const { id } of brokers.filter((broker) => !target.includes(broker.id))) {
      const moves = [moveOf(row, target.with(target.indexOf(absent), id), "healing")];
      const label = (): string => `healing replaces broker ${absent} with broker ${id}`;
      yield { label, uses: "moves", run: submitting({ kind: "movesPlanned", moves }) };
    }
  }
}
