import type { BrokerId } from "../base/ids.ts";
import { isIntactHolder } from "./replica-standing.ts";
import type { BrokerRow, PartitionRow } from "./rows.ts";

type BrokerLookup = (id: BrokerId) => Pick<BrokerRow, "isFenced" | "isShuttingDown" | "demotion"> | undefined;

/** Whether the broker has a session, and is neither shutting down nor demoted. */
export const isAvailableBroker = (broker: ReturnType<BrokerLookup>): boolean =>
  broker?.isFenced === false && !broker.isShuttingDown && broker.demotion === undefined;

/** Even with min ISR 1, a demotion never leaves committed records on a single disk. */
export const healthyMembersMin = ({ minIsr }: PartitionRow): number => Math.max(minIsr, 2);

/**
 * Whether a partition's demoted replicas stay in the ISR, or may join it. The controller removes a replica by this
 * rule, and the leader readmits a replica by this rule, so they cannot undo each other's change.
 */
export function needsDemotedReplicas(row: PartitionRow, brokerOf: BrokerLookup): boolean {
  let healthyCount = 0;
  for (const id of row.isr) {
    if (isAvailableBroker(brokerOf(id)) && isIntactHolder(row, id)) healthyCount++;
  }
  return healthyCount < healthyMembersMin(row);
}

/** Whether a demotion keeps this replica out of the ISR. */
export const isExcludedByDemotion = (row: PartitionRow, broker: BrokerId, brokerOf: BrokerLookup): boolean =>
  brokerOf(broker)?.demotion !== undefined && !needsDemotedReplicas(row, brokerOf);
