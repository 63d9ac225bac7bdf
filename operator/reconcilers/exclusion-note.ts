import type { PartitionHealth } from "../ports/cluster-overview.ts";

/** Completes the message of FullyReplicated, which would otherwise suggest that the replicas are catching up. */
export const exclusionNote = ({ excludedBrokers }: PartitionHealth): string =>
  excludedBrokers.length === 0 ? "" : ` Broker ${excludedBrokers.join(", ")} stays out of the ISR while it is demoted.`;
