import type { BrokerId } from "#base/ids.ts";
import { changesAssignment } from "#contract/assignments.ts";
import type { MoveOptions } from "#contract/balancing.ts";
import { isAvailable, isDemoted, type State } from "../machine/state.ts";

/* When continuous balancing starts no move. Each function returns the reason for administrators, or null. */

export interface Circumstances {
  readonly options: MoveOptions;
  readonly hasOtherMoves: boolean;
  hasSession(broker: BrokerId): boolean;
}

export function clusterPause(state: State, { options, hasOtherMoves, hasSession }: Circumstances): string | null {
  if (options.isPaused) return "the Cluster is paused";
  if (options.isRolling) return "a rolling restart or a volume replacement is in progress";
  if (state.restore !== null && state.restore.phase !== "done") return "a restore is in progress";
  // A broker whose replicas were all re-created elsewhere may stay down for good.
  const down = state.holdings.replicas.keys().find((broker) => !isAvailable(state, broker) || !hasSession(broker));
  if (down !== undefined) return `broker ${down} is ${hasSession(down) && isDemoted(state, down) ? "demoted" : "down"}`;
  if (hasOtherMoves) return "healing, a drain or a rebalance is in progress";
  return null;
}

/** Reads all rows. The reasons name no topic, because a client may see the status but not the topic. */
export function partitionPause(state: State): string | null {
  for (const topic of state.topics.values()) {
    if (topic.restore !== undefined) return "a topic is being restored";
    for (const row of state.partitions.get(topic.topicId) ?? []) {
      if (row.damaged !== undefined) return "a damaged replica is being repaired";
      if (row.isr.length < row.replicas.length - row.adding.length) return "a partition is under-replicated";
      if (changesAssignment(row) && row.moveCause === undefined) return "a requested reassignment is in progress";
    }
  }
  return null;
}
