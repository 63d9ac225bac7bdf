import { isAutomatic } from "#contract/demotion.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import { demotesAutomatically, demotionChange } from "../demotion/demoted-brokers.ts";
import {
  eligibleSuccessor,
  isSpareFollower,
  withEligibleSuccessor,
  withoutFollower,
  withSuccessor,
} from "../demotion/demoted-rows.ts";
import type { DemotionEvent } from "../events.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { isAlive, isAvailable, partitionOf, partitionsWhere, type State } from "../state.ts";
import { successorsOf } from "../successors.ts";

/** The controller's own steps of a demotion. Each step is safe for any broker at any time: a verdict may be wrong. */
export function decideDemotionStep(state: State, event: DemotionEvent): Decision {
  const { broker } = event;
  const record = state.brokers.get(broker);
  if (record === undefined) return decided([]);
  const { demotion } = record;
  if (event.kind === "brokerDegraded") {
    const mayDemote = demotion === undefined && isAlive(state, broker) && demotesAutomatically(state);
    return decided(mayDemote ? [demotionChange(record, event.demotion)] : []);
  }
  if (demotion === undefined) return decided([]);
  switch (event.kind) {
    case "demotionEnded":
      // An administrator may have taken over the demotion since the event was submitted.
      return decided(isAutomatic(demotion) ? [demotionChange(record, undefined)] : []);
    case "demotedFollowersFound": {
      const spared = partitionsWhere(state, (row) => isSpareFollower(state, row, broker));
      return decided(spared.flatMap(({ row }) => rowChanges(state, row, withoutFollower(row, broker))));
    }
    case "demotedLeadersStuck":
      return decided(forcedElections(state, event));
  }
}

function forcedElections(
  state: State,
  { broker, partitions }: Extract<DemotionEvent, { kind: "demotedLeadersStuck" }>,
): Change[] {
  const successors = successorsOf(state, new Set([broker]));
  return partitions.flatMap((stuck) => {
    const row = partitionOf(state, stuck);
    if (row?.leader !== broker || row.leaderEpoch !== stuck.leaderEpoch) return [];
    const inSync = successors.get(row);
    if (inSync !== undefined && isAvailable(state, inSync)) return rowChanges(state, row, withSuccessor(inSync));
    const eligible = eligibleSuccessor(state, row);
    return eligible === undefined ? [] : rowChanges(state, row, withEligibleSuccessor(eligible));
  });
}
