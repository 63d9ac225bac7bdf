import type { AdminRequest } from "#contract/admin-calls.ts";
import type { ClusterControl } from "../ports/cluster-control.ts";
import { type ClusterOverview, isVacated } from "../ports/cluster-overview.ts";
import { problemOf } from "./admin-outcome.ts";

/** What the controller is asked to move. */
export type MoveRequest = Extract<
  AdminRequest,
  { kind: "setReplicationFactor" | "drainBroker" | "rebalance" | "removeBroker" }
>;

/** Partitions that still count a broker in, or whose data it has yet to delete. */
export function heldBy({ brokers }: ClusterOverview, broker: number): number {
  const found = brokers.find(({ id }) => id === broker);
  if (found === undefined) return 0;
  // A vacated broker may never return to confirm a deletion.
  return isVacated(found) ? found.retained : found.assigned + found.unconfirmed;
}

export interface MoveAnswer {
  /** One line of why not; null when it was done. */
  readonly problem: string | null;
  /** Partitions that have yet to move. */
  readonly remaining: number | null;
}

export async function askToMove(control: ClusterControl, request: MoveRequest): Promise<MoveAnswer> {
  const response = await control.admin(request);
  return { problem: problemOf(response), remaining: "remaining" in response ? response.remaining : null };
}
