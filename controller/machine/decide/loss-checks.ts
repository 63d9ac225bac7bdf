import { type LossCheck, lossResultOf, possibleLoss } from "#contract/loss-check.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { checkAfterReport, checkAfterTakeover } from "../log-comparison/loss-check.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { hasLeader, partitionOf, partitionsWhere, type State } from "../state.ts";

type LossCheckEvent = Extract<Event, { kind: `lossChecks${string}` }>;

/** Changes only the `lossCheck` of rows. */
export function decideLossChecks(state: State, event: LossCheckEvent): Decision {
  const changes: Change[] = [];
  for (const [row, lossCheck] of checksAfter(state, event)) {
    if (lossCheck !== row.lossCheck) changes.push(...rowChanges(state, row, { draft: { ...row, lossCheck } }));
  }
  return decided(changes);
}

function* checksAfter(state: State, event: LossCheckEvent): Generator<[PartitionRow, LossCheck | undefined]> {
  switch (event.kind) {
    case "lossChecksInherited":
      for (const { row } of partitionsWhere(state, ({ lossCheck }) => lossCheck !== undefined)) {
        yield [row, checkAfterTakeover(state, row)];
      }
      return;
    case "lossChecksAnswered": {
      const { broker, brokerEpoch, logs } = event;
      if (state.brokers.get(broker)?.epoch !== brokerEpoch) return;
      for (const { returned, ...name } of logs) {
        const row = partitionOf(state, name);
        // The election that an offline partition waits for may be lossy too.
        if (row === null || !hasLeader(row)) continue;
        yield [row, checkAfterReport(state, row, { broker, brokerEpoch, returned })];
      }
      return;
    }
    case "lossChecksDisproved": {
      const row = partitionOf(state, event.partition);
      if (row?.lossCheck === undefined || !row.replicas.includes(event.broker)) return;
      if (lossResultOf(row) !== "possible") yield [row, possibleLoss(row.lossCheck.leaderEpoch)];
      return;
    }
    case "lossChecksExpired":
      for (const { leaderEpoch, ...name } of event.checks) {
        const row = partitionOf(state, name);
        if (row?.lossCheck?.leaderEpoch === leaderEpoch && lossResultOf(row) !== "pending") yield [row, undefined];
      }
  }
}
