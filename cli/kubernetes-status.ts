import { printable } from "#base/printable.ts";
import type { KubeconfigOptions } from "./client/kubernetes/kubeconfig.ts";
import { withCluster } from "./client/kubernetes/kubernetes-access.ts";
import { CONTROLLER_OUTAGE_EFFECT } from "./terminal/controller-outage.ts";
import { jsonText, type Output, table } from "./terminal/table.ts";
import { withCompleteAdvice } from "./terminal/exit.ts";

/** The operator renews its heartbeat once a minute. */
const STALE_AFTER_MS = 120_000;

/** The fields of a Cluster's status that the report shows. */
interface ClusterStatus {
  readonly lastHeartbeatTime?: string;
  readonly conditions?: readonly { type: string; status: string; reason: string; message: string }[];
  readonly demotedBrokers?: readonly { id: number; since: string; message: string; progress?: string }[];
  readonly suspectBrokers?: readonly { id: number; message: string }[];
  readonly pendingTopicDeletions?: {
    readonly count: number;
    readonly topics: readonly { name: string; resource: string; deleteAt: string }[];
    readonly message: string;
  };
}

export const isStale = ({ lastHeartbeatTime }: ClusterStatus, nowMs: number): boolean =>
  lastHeartbeatTime !== undefined && nowMs - Date.parse(lastHeartbeatTime) > STALE_AFTER_MS;

/** `tidemark status --cluster`: prints the status that the operator wrote last. */
export function kubernetesStatus(cluster: string, options: KubeconfigOptions & { output: Output }): Promise<void> {
  return withCluster(cluster, options, async ({ place, resource: { status = {} } }) => {
    const name = `${place.namespace}/${place.name}`;
    process.stdout.write(`${options.output === "json" ? jsonText(status) : clusterReport(name, status, Date.now())}\n`);
  });
}

export function clusterReport(name: string, reported: ClusterStatus, nowMs: number): string {
  const { conditions = [], lastHeartbeatTime, pendingTopicDeletions } = reported;
  if (conditions.length === 0) return `Cluster ${name} has no status; is the operator running?`;
  const rows = conditions.map(({ type, status, reason, message }) => [type, status, reason, message]);
  const lines = [
    `Cluster ${name}, as the operator last reported it`,
    ...(isStale(reported, nowMs)
      ? [
          `this status is stale: it was last confirmed at ${lastHeartbeatTime}; is the operator running?`,
          `without the operator, ${CONTROLLER_OUTAGE_EFFECT}`,
        ]
      : []),
    "",
    ...table([["CONDITION", "STATUS", "REASON", "MESSAGE"], ...rows]),
    ...degradedBrokerLines(reported),
    ...deletionLines(pendingTopicDeletions),
  ];
  return lines.map(withCompleteAdvice).map(printable).join("\n");
}

function degradedBrokerLines({ demotedBrokers = [], suspectBrokers = [] }: ClusterStatus): string[] {
  const rows = [
    ...demotedBrokers.map(({ id, since, message, progress = "" }) => [
      String(id),
      "demoted",
      since,
      `${message} ${progress}`.trim(),
    ]),
    ...suspectBrokers.map(({ id, message }) => [String(id), "suspect", "-", message]),
  ];
  return rows.length === 0 ? [] : ["", ...table([["BROKER", "STATE", "SINCE", "MESSAGE"], ...rows])];
}

function deletionLines(pending: ClusterStatus["pendingTopicDeletions"]): string[] {
  if (pending === undefined) return [];
  const { count, topics, message } = pending;
  const rows = topics.map(({ name, deleteAt, resource }) => [name, deleteAt, resource]);
  const more = count > topics.length ? [`and ${count - topics.length} more`] : [];
  return ["", ...table([["TOPIC", "WILL BE DELETED AT", "DELETED RESOURCE"], ...rows]), ...more, message];
}
