import type { V1PodSpec } from "@kubernetes/client-node";
import type { BackupStatusField } from "../../operator/resources/backup.ts";
import { millisecondsOf } from "../../operator/resources/duration.ts";
import { DEFAULT_TOPIC_DELETION_DELAY } from "../../operator/resources/topic-deletion.ts";
import { CONTROLLER_OUTAGE_EFFECT } from "../terminal/controller-outage.ts";
import { counted, namesText, spanText } from "../terminal/units.ts";
import {
  BACKUP_COST,
  BACKUP_FAILS,
  CERTIFICATE_FAILS,
  disk,
  LOWER_RETENTION,
  minIsr,
  NO_BACKUP,
  REDUCED_REDUNDANCY,
} from "./broker-checks.ts";
import { type Checks, type Findings, failed, ifKnown, known, Unknown, warning } from "./check.ts";
import { currentCondition, expectTrue, findingOf, followMessage, isReported, rejectStatus } from "./conditions.ts";
import { type ClientEffect, DEPENDS_ON_CAUSE, type Fix, fixOf, NO_EFFECT, ROLLING_RESTART } from "./fix.ts";
import type { KubernetesFacts } from "./kubernetes-facts.ts";
import { awaited, patchCluster, patchTopic, setChartValues, topicConfigOn, topicsStep } from "./kubernetes-steps.ts";
import { followerFetching, spareBroker, zones } from "./placement-checks.ts";
import { withRollPrecondition } from "./roll-precondition.ts";
import { securityFix } from "./security-fix.ts";
import { kubernetesSyncing } from "./syncing-checks.ts";

const WITHOUT_OPERATOR = `Without an active operator, ${CONTROLLER_OUTAGE_EFFECT}.`;

const OPERATOR_RESTART: ClientEffect = {
  kind: "none",
  text: "No effect: only the operator's pods restart, and failovers wait a few seconds for the handover.",
};
const NEW_CERTIFICATE: ClientEffect = {
  kind: "none",
  text: "No effect with the same CA: brokers reload the certificate. Clients must trust a new CA first.",
};
const AUTO_RESTORE = { backup: { autoRestore: true } };
const CHECK_OPERATOR = fixOf(DEPENDS_ON_CAUSE, "Check the operator's pods, with their Events and logs.");

/** A LimitRange or an admission webhook can add a limit that the Cluster does not have. */
const hasCpuLimit = (pod: V1PodSpec | undefined): boolean =>
  pod?.containers[0]?.resources?.limits?.["cpu"] !== undefined;

function* health(facts: KubernetesFacts): Findings {
  if (!isReported(facts)) {
    yield failed("The Cluster's status is missing or stale.", WITHOUT_OPERATOR, CHECK_OPERATOR);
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
    yield findingOf(condition, { consequence, fix: followMessage(DEPENDS_ON_CAUSE) });
    break;
  }
  return "The Cluster is Ready and Reconciled, and not Degraded.";
}

function* security(facts: KubernetesFacts): Findings {
  const secured = yield* expectTrue(facts, "Secured", {
    consequence: "Other pods may be able to read or delete topics, or to intercept records.",
    fix: () => securityFix(facts),
  });
  return secured.message;
}

function* certificates(facts: KubernetesFacts): Findings {
  const fix = followMessage(NEW_CERTIFICATE, "To change the CA, see docs/how-to/tls.md#replacing-your-ca.");
  return (yield* expectTrue(facts, "CertificatesValid", { consequence: CERTIFICATE_FAILS, fix })).message;
}

function backupFix(facts: KubernetesFacts): Fix {
  const enable = `spec.backup with autoRestore: true. ${BACKUP_COST}`;
  if (facts.cluster.spec.objectStore !== undefined) {
    return fixOf(NO_EFFECT, patchCluster(facts, `Set ${enable}`, AUTO_RESTORE));
  }
  const bucket = "Create a bucket, and credentials for the brokers (docs/how-to/backup.md#turn-backup-on).";
  return fixOf(ROLLING_RESTART, bucket, `Set spec.objectStore, and ${enable}`);
}

function* backup(facts: KubernetesFacts): Findings {
  const { spec, status } = facts.cluster;
  if (spec.backup === undefined) {
    yield failed("Backup is off.", NO_BACKUP, backupFix(facts));
    return "";
  }
  if (spec.backup.autoRestore !== true) {
    yield warning(
      "The backup is not restored automatically.",
      "After a disaster, a Cluster that is applied again does not serve until you request the restore.",
      fixOf(NO_EFFECT, patchCluster(facts, "Set spec.backup.autoRestore: true.", AUTO_RESTORE)),
    );
  }
  yield* rejectStatus(facts, "NewerBackupExists", {
    status: "True",
    consequence: "The cluster may lack records that the backup has.",
    fix: () =>
      fixOf(
        { kind: "disconnect", text: "A restore disconnects all clients. Keeping this cluster has no effect." },
        "Decide which records to keep before you change anything: docs/runbooks/tidemark-newer-backup-exists.md.",
      ),
  });
  const effect = { ...DEPENDS_ON_CAUSE, text: "No effect, but a change of spec.objectStore causes a rolling restart." };
  yield* expectTrue(facts, "BackupReady", { consequence: BACKUP_FAILS, fix: followMessage(effect) });
  const { ageSeconds } = (status?.["backup"] ?? {}) as BackupStatusField;
  return ageSeconds === undefined ? "Changes are backed up." : `The backup's age is ${spanText(ageSeconds)}.`;
}

function* deletion(facts: KubernetesFacts): Findings {
  const { spec } = facts.cluster;
  if (spec.storage?.ephemeral === true) {
    const fix = fixOf(
      {
        kind: "disconnect",
        text: "Every client must be restarted with the address and credentials of the new Cluster.",
      },
      "Create a second Cluster with spec.storage.size: the storage of this one cannot be changed.",
      "Mirror the topics to it, and move the clients, before you delete this Cluster.",
    );
    yield failed("The storage is ephemeral.", "A broker's data is deleted with its pod.", fix);
  } else if (spec.storage?.deletionPolicy === "Delete") {
    const text =
      "Set spec.storage.deletionPolicy: Retain. You must then delete the PVCs of a deleted Cluster yourself.";
    const fix = fixOf(NO_EFFECT, patchCluster(facts, text, { storage: { deletionPolicy: "Retain" } }));
    yield failed("The volumes are not retained.", "Deleting the Cluster deletes all records.", fix);
  }
  const { topicDeletionDelay: delay = DEFAULT_TOPIC_DELETION_DELAY } = spec;
  const isDelayed = millisecondsOf(delay) > 0;
  if (!isDelayed) {
    const consequence = "The deletion of a Topic without deletionPolicy: Retain cannot be undone.";
    const text = `Remove spec.topicDeletionDelay, which defaults to ${DEFAULT_TOPIC_DELETION_DELAY}.`;
    const fix = fixOf(NO_EFFECT, patchCluster(facts, text, { topicDeletionDelay: null }));
    yield warning("Topic deletions are not delayed.", consequence, fix);
  }
  const deletable = known(facts.topicResources).filter((topic) => topic.spec.deletionPolicy !== "Retain");
  for (const [waits, topics] of Map.groupBy(deletable, (topic) => isDelayed && topic.spec.skipDeletionDelay !== true)) {
    const names = namesText(topics.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
    const commands = topics.map((topic) => patchTopic(topic, { deletionPolicy: "Retain" }));
    yield (waits ? warning : failed)(
      `These Topics have deletionPolicy: Delete: ${names}.`,
      `Deleting such a Topic, or its namespace, deletes its records ${waits ? `after ${delay}` : "at once"}.`,
      fixOf(NO_EFFECT, topicsStep("Set spec.deletionPolicy: Retain on the Topics.", commands)),
    );
  }
  return "The volumes and the topics outlive their resources.";
}

/** Without a request of its own, the limit is also the request, which must stay. */
function cpuLimitFix(facts: KubernetesFacts): Fix {
  const { requests, limits } = facts.cluster.spec.resources ?? {};
  const kept = requests?.cpu === undefined ? { requests: { cpu: limits?.cpu } } : {};
  const text = "Remove spec.resources.limits.cpu, and keep the CPU request.";
  return fixOf(
    ROLLING_RESTART,
    awaited(facts, patchCluster(facts, text, { resources: { ...kept, limits: { cpu: null } } })),
  );
}

function* resources(facts: KubernetesFacts): Findings {
  const isInSpec = facts.cluster.spec.resources?.limits?.cpu !== undefined;
  const throttled = (fix: Fix) =>
    failed("The brokers have a CPU limit.", "A broker serves no requests while it is throttled.", fix);
  if (isInSpec) yield throttled(cpuLimitFix(facts));
  const consequence = "A broker can be starved of CPU, or use up the memory of its node.";
  const sizing = "Choose a value above today's usage that fits on the nodes (docs/how-to/sizing.md).";
  const fix = followMessage(ROLLING_RESTART, sizing);
  yield* rejectStatus(facts, "ResourcesComplete", { status: "False", consequence, fix });
  if (isInSpec) return "";
  const pods = known(facts.brokerPods);
  if (pods.length === 0) throw new Unknown("the Cluster has no broker pods");
  if (pods.some(({ spec }) => hasCpuLimit(spec))) {
    const remove = "Remove the default CPU limit from the namespace's LimitRange or admission policy.";
    const quota = "A ResourceQuota on limits.cpu must go too, or it rejects the new pods.";
    const roll = "Pods keep their limit, so roll the brokers (docs/how-to/maintenance.md#rolling-restarts).";
    yield throttled(fixOf(ROLLING_RESTART, `${remove} ${quota}`, roll));
  }
  return "The brokers have a CPU request, a memory limit, and no CPU limit.";
}

function* operator(facts: KubernetesFacts): Findings {
  if (isReported(facts)) {
    const fix = followMessage(OPERATOR_RESTART, "Each of the operator's pods then needs more memory on its node.");
    yield* rejectStatus(facts, "OperatorMemorySufficient", { status: "False", consequence: WITHOUT_OPERATOR, fix });
  }
  const { spec, status } = known(facts.operator);
  const [desired, ready] = [spec?.replicas ?? 1, status?.readyReplicas ?? 0];
  if (Math.min(desired, ready) < 2) {
    const text = "Set the chart value replicas: 2. The second pod needs the CPU and memory of the first.";
    const fix = desired < 2 ? fixOf(NO_EFFECT, setChartValues(facts, text, "replicas=2")) : CHECK_OPERATOR;
    yield failed(`The operator has no standby: ${ready} of ${counted(desired, "pod")} ready.`, WITHOUT_OPERATOR, fix);
  }
  const pod = spec?.template.spec;
  if (!pod?.priorityClassName) {
    const text =
      "Set the chart value priorityClassName. The operator can then preempt other pods. On GKE, its namespace first " +
      "needs a ResourceQuota for this class.";
    yield warning(
      "The operator has no PriorityClass.",
      "Other pods can preempt it, or keep it from being scheduled after the loss of a node.",
      fixOf(OPERATOR_RESTART, setChartValues(facts, text, "priorityClassName=system-cluster-critical")),
    );
  }
  if (hasCpuLimit(pod)) {
    const fix = fixOf(
      OPERATOR_RESTART,
      "Remove resources.limits.cpu from the chart's values, and apply them with the same chart version.",
    );
    yield warning("The operator has a CPU limit.", "Failovers take longer while it is throttled.", fix);
  }
  return `${ready} pods are ready, with the PriorityClass ${pod?.priorityClassName}.`;
}

function* flowSchema(facts: KubernetesFacts): Findings {
  if (!known(facts.hasFlowSchema)) {
    const text = "Set the chart value flowSchema.enabled: true. You need permission to create FlowSchemas.";
    const fix = fixOf(NO_EFFECT, setChartValues(facts, text, "flowSchema.enabled=true"));
    yield warning("The operator has no FlowSchema.", "A busy API server delays failovers.", fix);
  }
  return "The API server reserves capacity for failovers.";
}

/** Without the CRDs, Helm rejects these values. */
function alertsFix(facts: KubernetesFacts): Fix {
  const values = ["monitoring.podMonitor.enabled", "monitoring.prometheusRule.enabled"];
  const text =
    `Set the chart values ${values.join(" and ")}, and any labels by which your Prometheus selects them ` +
    "(docs/how-to/monitoring.md).";
  if (ifKnown(facts.hasPrometheusCrds) !== true) return fixOf(NO_EFFECT, "Install the Prometheus operator.", text);
  return fixOf(NO_EFFECT, setChartValues(facts, text, ...values.map((value) => `${value}=true`)));
}

function* alerts(facts: KubernetesFacts): Findings {
  if (!known(facts.hasAlertRules)) {
    yield warning(
      "The chart's PrometheusRule is not installed.",
      "Unless you load the alert rules in another way, faults stay unnoticed.",
      alertsFix(facts),
    );
  }
  return "The chart's PrometheusRule is installed.";
}

const CHECKS: Checks<KubernetesFacts> = {
  health,
  "spare-broker": spareBroker,
  zones,
  "follower-fetching": followerFetching,
  "min-isr": (facts) =>
    minIsr(facts, {
      brokerCount: facts.cluster.spec.replicas,
      scaling: " or more with spec.replicas, once there are nodes for them",
      setTopicConfig: topicConfigOn(facts),
    }),
  syncing: kubernetesSyncing,
  security,
  certificates,
  backup,
  deletion,
  resources,
  disk: (facts) =>
    disk(facts, {
      brokerCount: facts.cluster.spec.replicas,
      fix: fixOf(
        NO_EFFECT,
        "If the StorageClass has allowVolumeExpansion, raise spec.storage.maxSize if it is set, or else " +
          `spec.storage.size; the volumes of all brokers grow. ${LOWER_RETENTION}`,
      ),
    }),
  operator,
  "flow-schema": flowSchema,
  alerts,
};

export const KUBERNETES_CHECKS: Checks<KubernetesFacts> = Object.fromEntries(
  Object.entries(CHECKS).map(([name, check]) => [name, withRollPrecondition(check)]),
);
