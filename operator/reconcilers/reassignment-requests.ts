import type { AdminRequest } from "#contract/control.ts";
import type { ClusterControl } from "../ports/cluster-control.ts";
import type { ClusterOverview } from "../ports/cluster-overview.ts";
import { problemOf } from "./admin-outcome.ts";

/** What the controller is asked to move. */
export type MoveRequest = Extract<
  AdminRequest,
  { kind: "setReplicationFactor" | "drainBroker" | "rebalance" | "removeBroker" }
>;

/** Partitions that still count a broker in, or whose data it has yet to delete. */
export function heldBy({ brokers }: ClusterOverview, broker: number): number {
  const { assigned = 0, unconfirmed = 0 } = brokers.find(({ id }) => id === broker) ?? {};
  return assigned + unconfirmed;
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
