import type { BrokerId } from "../base/ids.ts";
import type { ElectionWait, WaitReason } from "./election-wait.ts";
import { hasFailed } from "./partition-damage.ts";
import { isDeclaredLost } from "./replica-standing.ts";
import type { BrokerRow, PartitionRow } from "./rows.ts";

/* How status, conditions and the console explain an offline partition. */

const EXPLANATIONS: Readonly<Record<WaitReason, string>> = {
  EligibleReplicaDown: "no running replica is known to have every committed record",
  UncleanShutdown:
    "the running replicas did not stop cleanly, so logs must be compared; log.comparison.timeout.ms limits the wait",
  PossibleLoss: "the running replicas may have lost records, so the logs of the last in-sync replicas must be compared",
  OutOfSyncReplicaDown: "the last in-sync replicas may have lost records that another replica has",
  ProvenLoss: "a checkpoint shows that the running replicas have lost committed records",
};

/** One sentence. A later version may report a reason that this version can only name. */
export function describeWait({ reason, brokers }: { reason: string; brokers: readonly number[] }): string {
  const why = Object.hasOwn(EXPLANATIONS, reason) ? EXPLANATIONS[reason as WaitReason] : reason;
  return `Waiting for broker ${brokers.join(", ")} to return: ${why}.`;
}

/** One wait for each reason, in a stable order. Waits without an absent broker are about to end, and are omitted. */
export function mergedWaits(waits: readonly ElectionWait[]): ElectionWait[] {
  return (Object.keys(EXPLANATIONS) as WaitReason[]).flatMap((reason) => {
    const brokers = new Set(waits.flatMap((wait) => (wait.reason === reason ? wait.brokers : [])));
    return brokers.size === 0 ? [] : [{ reason, brokers: [...brokers].sort((a, b) => a - b) }];
  });
}

export const END_WAIT_ADVICE =
  "Start the awaited brokers. If they cannot return, this command elects a running replica of one partition, and can " +
  "lose acknowledged records";

/** Whether an unclean election has a candidate. A running broker is `awaited` if it cannot read its log. */
export const hasRunningReplica = (
  row: PartitionRow,
  isUp: (broker: BrokerId) => boolean,
  awaited: readonly BrokerId[] = [],
): boolean =>
  row.replicas.some((id) => isUp(id) && !awaited.includes(id) && !hasFailed(row, id) && !isDeclaredLost(row, id));

type BrokerLookup = (broker: BrokerId) => Pick<BrokerRow, "isFenced" | "isShuttingDown"> | null | undefined;

/** Whether the wait ends without loss once a broker returns from a controlled shutdown, as in a roll or a drain. */
export const awaitsRestart = (row: PartitionRow, { reason, brokers }: ElectionWait, brokerOf: BrokerLookup): boolean =>
  reason === "EligibleReplicaDown" &&
  brokers.some((id) => brokerOf(id)?.isShuttingDown === true && !hasFailed(row, id));

/** Whether to advise an unclean election: it has a candidate, and the wait is not expected to end without it. */
export const isElectionAdvised = (row: PartitionRow, wait: ElectionWait, brokerOf: BrokerLookup): boolean =>
  wait.brokers.length > 0 &&
  !awaitsRestart(row, wait, brokerOf) &&
  hasRunningReplica(row, (id) => brokerOf(id)?.isFenced === false, wait.brokers);

export interface NamedPartition {
  readonly topic: string;
  readonly partition: number;
}

/**
 * The partition that the advice names; null if an unclean election has no candidate in any. The advice names only one,
 * so that a copied command risks no others. It is the first by name, so that a condition's message is stable.
 */
export function advisedPartitionOf(
  offline: readonly (NamedPartition & { readonly isElectable: boolean })[],
): NamedPartition | null {
  const electable = offline.filter(({ isElectable }) => isElectable);
  if (electable.length === 0) return null;
  const { topic, partition } = electable.reduce((first, one) =>
    (one.topic === first.topic ? one.partition < first.partition : one.topic < first.topic) ? one : first,
  );
  return { topic, partition };
}

/** The arguments of the `tidemark` command that ends a partition's wait. */
export const endWaitArguments = ({ topic, partition }: NamedPartition): string[] => [
  ...["reassign", "elect", "--unclean"],
  ...["--topic", topic, "--partition", String(partition)],
];
