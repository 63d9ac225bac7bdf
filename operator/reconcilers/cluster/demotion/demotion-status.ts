import { progressLines } from "#contract/degraded-advice.ts";
import { type DemotionProgress, evidenceText, obstacleText, type Suspect } from "#contract/demotion.ts";
import { type DemotedBroker, demotedBrokers, listNames } from "../../../ports/cluster-overview.ts";
import { timestamp } from "../../../resources/timestamp.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { type ConditionState, condition, conditionOf } from "../../conditions.ts";
import type { Status } from "../../status-writer.ts";
import { activeControllerStatus, type ClusterObserved } from "../observation/cluster-observed.ts";

interface BrokerEntry {
  readonly id: number;
  readonly node?: string;
  readonly reason: string;
  readonly message: string;
}

type DemotedEntry = BrokerEntry & {
  readonly since: string;
  readonly affectedPartitions: number;
  readonly progress?: string;
};
type SuspectEntry = BrokerEntry & { readonly obstacle: string };

/** Fields of a Cluster's status. An empty list is omitted. */
export interface DemotionFields {
  readonly demotedBrokers?: readonly DemotedEntry[];
  readonly suspectBrokers?: readonly SuspectEntry[];
}

interface DemotionEvent {
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly message: string;
}

/** Reasons of Degraded with which the Cluster matches its spec, so that GitOps tools must not wait for their end. */
export const RECONCILED_DEGRADATIONS: ReadonlySet<string> = new Set(["DemotionRequested", "BrokerSlow"]);

/** @param predicate  completes "Broker 1 on node a ". */
function entryOf({ pods }: ClusterObserved, id: number, predicate: string): Omit<BrokerEntry, "reason"> {
  const node = pods.find(({ broker }) => broker === id)?.node ?? "";
  if (node === "") return { id, message: `Broker ${id} ${predicate}` };
  return { id, node, message: `Broker ${id} on node ${node} ${predicate}` };
}

function demotedEntryOf(
  observed: ClusterObserved,
  { id, demotion, affected }: DemotedBroker,
  shown: readonly DemotionProgress[],
): DemotedEntry {
  const progress = shown
    .filter(({ broker }) => broker === id)
    .flatMap(progressLines)
    .join(" ");
  const remaining =
    affected.count === 0 ? "It is in no ISR." : `It is still the leader or in the ISR of ${listNames(affected)}.`;
  return {
    ...entryOf(observed, id, `is demoted, because ${evidenceText(demotion)}. ${remaining}`),
    reason: demotion.reason,
    since: timestamp(demotion.sinceMs),
    affectedPartitions: affected.count,
    ...(progress !== "" && { progress }),
  };
}

function suspectEntryOf(observed: ClusterObserved, suspect: Suspect): SuspectEntry {
  const { broker, reason, obstacle } = suspect;
  const predicate = `delays commits: ${evidenceText(suspect)}. It is not demoted, because ${obstacleText(obstacle)}.`;
  return { ...entryOf(observed, broker, predicate), reason, obstacle };
}

/** `suspects` and `progress` may be older than the observation; see `ShownSuspects` and `ShownProgress`. */
export function demotionFieldsOf(
  observed: ClusterObserved,
  { suspects, progress }: { suspects: readonly Suspect[]; progress: readonly DemotionProgress[] },
): DemotionFields {
  const demoted = demotedBrokers(activeControllerStatus(observed));
  const undemoted = suspects.filter(({ broker }) => !demoted.some(({ id }) => id === broker));
  return {
    ...(demoted.length > 0 && { demotedBrokers: demoted.map((broker) => demotedEntryOf(observed, broker, progress)) }),
    ...(undemoted.length > 0 && { suspectBrokers: undemoted.map((suspect) => suspectEntryOf(observed, suspect)) }),
  };
}

/** Adds demoted and suspect brokers to the condition Degraded. A more serious problem keeps its reason. */
export function withDemotions(degraded: ConditionState, fields: DemotionFields): ConditionState {
  const { demotedBrokers: demoted = [], suspectBrokers: suspects = [] } = fields;
  const text = [...demoted, ...suspects].map(({ message }) => message).join(" ");
  if (text === "" || degraded.status === "Unknown") return degraded;
  const hasFault = demoted.some(({ reason }) => reason !== "Requested");
  if (degraded.status === "False") {
    if (hasFault) return condition("True", "BrokerDemoted", text);
    return condition("True", suspects.length > 0 ? "BrokerSlow" : "DemotionRequested", text);
  }
  // A faulty leader removes healthy followers from the ISR, so the demotion is the better explanation.
  const explainsLag = hasFault && degraded.reason === "UnderReplicated";
  if (explainsLag) return condition("True", "BrokerDemoted", `${text} ${degraded.message}`);
  return { ...degraded, message: `${degraded.message} ${text}` };
}

const demotedIn = (status: Readonly<Record<string, unknown>> | undefined): readonly DemotedEntry[] =>
  (status?.["demotedBrokers"] as DemotionFields["demotedBrokers"]) ?? [];

/** The Events about demotions that have started, changed or ended since the Cluster's stored status. */
export function demotionEvents(cluster: ClusterResource, status: Status): DemotionEvent[] {
  const [before, after] = [demotedIn(cluster.status), demotedIn(status)];
  const events: DemotionEvent[] = [];
  // A new reason of Degraded has an Event of its own, which includes these messages.
  const isReported = conditionOf(cluster, "Degraded")?.reason !== conditionOf({ status }, "Degraded")?.reason;
  for (const { reason, message } of after) {
    if (isReported || before.some((old) => old.message === message)) continue;
    if (reason === "Requested") events.push({ type: "Normal", reason: "DemotionRequested", message });
    else events.push({ type: "Warning", reason: "BrokerDemoted", message });
  }
  for (const { id } of before) {
    if (after.some((current) => current.id === id)) continue;
    events.push({ type: "Normal", reason: "DemotionEnded", message: `The demotion of broker ${id} has ended.` });
  }
  return events;
}
