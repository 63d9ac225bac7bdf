import type { ElectionWait, WaitReason } from "./election-wait.ts";

/* How status, conditions and the console explain an offline partition. */

const EXPLANATIONS: Readonly<Record<WaitReason, string>> = {
  EligibleReplicaDown: "no running replica is known to have every committed record",
  UncleanShutdown:
    "the running replicas did not stop cleanly, so logs must be compared; log.comparison.timeout.ms limits the wait",
  PossibleLoss: "the running replicas may have lost records, so the logs of the last in-sync replicas must be compared",
  OutOfSyncReplicaDown:
    "the last in-sync replicas may have lost records that another replica has; log.comparison.loss.timeout.ms " +
    "limits the wait",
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

export const END_WAIT_ADVICE = "To elect the best running replica now and risk losing acknowledged records, run";

/** The arguments of the `tidemark` command that ends the waits of one topic, or of all. */
export const endWaitArguments = (topic?: string): string[] => [
  ...["reassign", "elect", "--unclean"],
  ...(topic === undefined ? [] : ["--topic", topic]),
];
