import type { V1PodSpec } from "@kubernetes/client-node";
import type { BackupStatusField } from "../../operator/resources/backup.ts";
import { millisecondsOf } from "../../operator/resources/duration.ts";
import { DEFAULT_TOPIC_DELETION_DELAY } from "../../operator/resources/topic-deletion.ts";
import { CONTROLLER_OUTAGE_EFFECT } from "../terminal/controller-outage.ts";
import { counted, namesText, spanText } from "../terminal/units.ts";
import { BACKUP_FAILS, CERTIFICATE_FAILS, disk, minIsr, NO_BACKUP, REDUCED_REDUNDANCY } from "./broker-checks.ts";
import { type Checks, type Findings, failed, known, Unknown, warning } from "./check.ts";
import { currentCondition, expectTrue, findingOf, isReported, rejectStatus } from "./conditions.ts";
import type { KubernetesFacts } from "./kubernetes-facts.ts";
import { followerFetching, spareBroker, zones } from "./placement-checks.ts";
import { kubernetesSyncing } from "./syncing-checks.ts";

const WITHOUT_OPERATOR = `Without an active operator, ${CONTROLLER_OUTAGE_EFFECT}.`;

/** A LimitRange or an admission webhook can add a limit that the Cluster does not have. */
const hasCpuLimit = (pod: V1PodSpec | undefined): boolean =>
  pod?.containers[0]?.resources?.limits?.["cpu"] !== undefined;

function* health(facts: KubernetesFacts): Findings {
  if (!isReported(facts)) {
    yield failed("The Cluster's status is missing or stale.", WITHOUT_OPERATOR, "Check the operator's pods and logs.");
    return "";
  }
  // The later conditions repeat the cause of the earlier ones.
  const expected = [
    ["Ready", "True", "Some partitions or all brokers may be unavailable to clients."],
    ["Degraded", "False", REDUCED_REDUNDANCY],
    ["Reconciled", "True", "A part of the spec is not in effect."],
  ] as const;
  for (const [type, status, consequence] of expected) {
    const condition = currentCondition(facts, type);
    if (condition === undefined) throw new Unknown(`the Cluster has no condition ${type}`);
    if (condition.status === status) continue;
    yield findingOf(condition, consequence);
    break;
  }
  return "The Cluster is Ready and Reconciled, and not Degraded.";
}

function* security(facts: KubernetesFacts): Findings {
  const secured = yield* expectTrue(facts, "Secured", {
    consequence: "Other pods may be able to read or delete topics, or to intercept records.",
    fix: "Set spec.security: Secure, and remove the exceptions that the message names (docs/how-to/security.md).",
  });
  return secured.message;
}

function* certificates(facts: KubernetesFacts): Findings {
  return (yield* expectTrue(facts, "CertificatesValid", { consequence: CERTIFICATE_FAILS })).message;
}

function* backup(facts: KubernetesFacts): Findings {
  const { spec, status } = facts.cluster;
  if (spec.backup === undefined) {
    yield failed("Backup is off.", NO_BACKUP, "Set spec.objectStore, and spec.backup with autoRestore: true.");
    return "";
  }
  if (spec.backup.autoRestore !== true) {
    yield warning(
      "The backup is not restored automatically.",
      "After a disaster, a Cluster that is applied again does not serve until you request the restore.",
      "Set spec.backup.autoRestore: true.",
    );
  }
  const consequence = "The cluster may lack records that the backup has.";
  yield* rejectStatus(facts, "NewerBackupExists", { status: "True", consequence });
  yield* expectTrue(facts, "BackupReady", { consequence: BACKUP_FAILS });
  const { ageSeconds } = (status?.["backup"] ?? {}) as BackupStatusField;
  return ageSeconds === undefined ? "Changes are backed up." : `The backup's age is ${spanText(ageSeconds)}.`;
}

function* deletion({ cluster: { spec }, topicResources }: KubernetesFacts): Findings {
  if (spec.storage?.ephemeral === true) {
    const fix = "Create a Cluster with spec.storage.size, and copy the topics.";
    yield failed("The storage is ephemeral.", "A broker's data is deleted with its pod.", fix);
  } else if (spec.storage?.deletionPolicy === "Delete") {
    const fix = "Set spec.storage.deletionPolicy: Retain.";
    yield failed("The volumes are not retained.", "Deleting the Cluster deletes all records.", fix);
  }
  const { topicDeletionDelay: delay = DEFAULT_TOPIC_DELETION_DELAY } = spec;
  const isDelayed = millisecondsOf(delay) > 0;
  if (!isDelayed) {
    const consequence = "The deletion of a Topic without deletionPolicy: Retain cannot be undone.";
    yield warning(
      "Topic deletions are not delayed.",
      consequence,
      `Remove spec.topicDeletionDelay, which defaults to ${DEFAULT_TOPIC_DELETION_DELAY}.`,
    );
  }
  const deletable = known(topicResources).filter((topic) => topic.spec.deletionPolicy !== "Retain");
  if (deletable.length > 0) {
    const names = namesText(deletable.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
    yield (isDelayed ? warning : failed)(
      `These Topics have deletionPolicy: Delete: ${names}.`,
      `Deleting such a Topic, or its namespace, deletes its records ${isDelayed ? `after ${delay}` : "at once"}.`,
      "Set spec.deletionPolicy: Retain on the Topics.",
    );
  }
  return "The volumes and the topics outlive their resources.";
}

function* resources(facts: KubernetesFacts): Findings {
  const isInSpec = facts.cluster.spec.resources?.limits?.cpu !== undefined;
  const throttled = (fix: string) =>
    failed("The brokers have a CPU limit.", "A broker serves no requests while it is throttled.", fix);
  if (isInSpec) yield throttled("Remove spec.resources.limits.cpu.");
  const consequence = "A broker can be starved of CPU, or use up the memory of its node.";
  yield* rejectStatus(facts, "ResourcesComplete", { status: "False", consequence });
  if (isInSpec) return "";
  const pods = known(facts.brokerPods);
  if (pods.length === 0) throw new Unknown("the Cluster has no broker pods");
  if (pods.some(({ spec }) => hasCpuLimit(spec))) {
    yield throttled("Remove the default CPU limit from the namespace's LimitRange or admission policy.");
  }
  return "The brokers have a CPU request, a memory limit, and no CPU limit.";
}

function* operator(facts: KubernetesFacts): Findings {
  if (isReported(facts)) {
    yield* rejectStatus(facts, "OperatorMemorySufficient", { status: "False", consequence: WITHOUT_OPERATOR });
  }
  const { spec, status } = known(facts.operator);
  const [desired, ready] = [spec?.replicas ?? 1, status?.readyReplicas ?? 0];
  if (Math.min(desired, ready) < 2) {
    const fix = desired < 2 ? "Set replicas: 2 in the chart's values." : "Check the operator's pods.";
    yield failed(`The operator has no standby: ${ready} of ${counted(desired, "pod")} ready.`, WITHOUT_OPERATOR, fix);
  }
  const pod = spec?.template.spec;
  if (!pod?.priorityClassName) {
    yield warning(
      "The operator has no PriorityClass.",
      "Other pods can preempt it, or keep it from being scheduled after the loss of a node.",
      "Set priorityClassName in the chart's values, for example to system-cluster-critical.",
    );
  }
  if (hasCpuLimit(pod)) {
    const fix = "Remove resources.limits.cpu from the chart's values.";
    yield warning("The operator has a CPU limit.", "Failovers take longer while it is throttled.", fix);
  }
  return `${ready} pods are ready, with the PriorityClass ${pod?.priorityClassName}.`;
}

function* flowSchema({ hasFlowSchema }: KubernetesFacts): Findings {
  if (!known(hasFlowSchema)) {
    const fix = "Set flowSchema.enabled: true in the chart's values.";
    yield warning("The operator has no FlowSchema.", "A busy API server delays failovers.", fix);
  }
  return "The API server reserves capacity for failovers.";
}

function* alerts({ hasAlertRules }: KubernetesFacts): Findings {
  if (!known(hasAlertRules)) {
    yield warning(
      "The chart's PrometheusRule is not installed.",
      "Unless you load the alert rules in another way, faults stay unnoticed.",
      "Set monitoring.podMonitor.enabled and monitoring.prometheusRule.enabled in the chart's values.",
    );
  }
  return "The chart's PrometheusRule is installed.";
}

export const KUBERNETES_CHECKS: Checks<KubernetesFacts> = {
  health,
  "spare-broker": spareBroker,
  zones,
  "follower-fetching": followerFetching,
  "min-isr": (facts) => minIsr(facts, facts.cluster.spec.replicas),
  syncing: kubernetesSyncing,
  security,
  certificates,
  backup,
  deletion,
  resources,
  disk: (facts) =>
    disk(facts, {
      brokerCount: facts.cluster.spec.replicas,
      fix: "Raise spec.storage.size or spec.storage.maxSize, or lower retention.ms or retention.bytes.",
    }),
  operator,
  "flow-schema": flowSchema,
  alerts,
};
