import type { V1Deployment, V1Pod } from "@kubernetes/client-node";
import { instantMs } from "#base/parse-instant.ts";
import { fieldsOf, type KubernetesObject, objectNameOf } from "../../../ports/kubernetes.ts";
import { kubectlSelectorOf } from "../../../specs/component.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { SOURCE_DIRECTORY } from "../../../specs/mirror.ts";
import { type ConditionState, condition } from "../../conditions.ts";

export const STARTING: ConditionState = condition("False", "Starting", "The mirror is starting.");

/** States of a container that needs no help. */
const CREATING = ["ContainerCreating", "PodInitializing", "CrashLoopBackOff"];

/** The state of the mirror's processes. */
export interface Processes {
  /** Why a shard does not run; null if all do. */
  readonly problem: ConditionState | null;
  /** The error with which a running shard exited before its restart. It may be about to exit again. */
  readonly lastExit: ConditionState | null;
  /** For how long all shards have been running. */
  readonly runningMs: number;
}

export const notRunning = (problem: ConditionState): Processes => ({ problem, lastExit: null, runningMs: 0 });

export const logsCommandOf = (cluster: ClusterResource): string =>
  `kubectl logs ${kubectlSelectorOf("mirror", objectNameOf(cluster))}`;

interface Termination {
  readonly exitCode: number;
  readonly reason?: string;
  readonly message?: string;
}

/** Only the command's own error is quoted, which never has a credential. The rest of the message is its log. */
function exitOf(cluster: ClusterResource, { exitCode, reason, message = "" }: Termination): ConditionState {
  const last = message.trimEnd().split("\n").at(-1) ?? "";
  const error = /^tidemark: (?!warning)(.*)$/.exec(last)?.[1];
  if (reason === "OOMKilled" || error === undefined) {
    const next = reason === "OOMKilled" ? "raise spec.mirror.resources" : `see ${logsCommandOf(cluster)} --previous`;
    return condition("False", "MirrorFailed", `The mirror exited with code ${exitCode} (${reason}); ${next}`);
  }
  const name = cluster.spec.mirror?.source.secretName;
  const properties = `client.properties in ${name ? `Secret ${name}` : "the Secret of spec.mirror.source.secretName"}`;
  const quoted = error.replaceAll(`${SOURCE_DIRECTORY}/`, "").replaceAll("--from-config", "client.properties");
  const says = (next: string): string => `The mirror exited: ${quoted}. ${next}`;
  if (error.startsWith("cannot connect to the source at ")) {
    const isIssuerDown = error.includes(": cannot get a token ");
    const next = isIssuerDown ? "Kubernetes restarts it." : "The address is in spec.mirror.source.bootstrapServers.";
    return condition("False", "SourceUnreachable", says(next));
  }
  if (/for Amazon MSK|the IAM policy/.test(error)) {
    const next = "The pod's role comes from spec.mirror.serviceAccountAnnotations, or from EKS Pod Identity.";
    return condition("False", "SourceConfigInvalid", says(next));
  }
  // Errors about a file that client.properties names start with that file's path.
  if (error.startsWith("cannot connect to the source") || error.startsWith(SOURCE_DIRECTORY)) {
    return condition("False", "SourceConfigInvalid", says(`Correct ${properties}.`));
  }
  return condition("False", "MirrorFailed", says("Kubernetes restarts it."));
}

function processOf(cluster: ClusterResource, pod: KubernetesObject, nowMs: number): Processes {
  const { containerStatuses = [], conditions = [] } = fieldsOf<V1Pod>(pod).status ?? {};
  const { state = {}, lastState = {} } = containerStatuses.find(({ name }) => name === "mirror") ?? {};
  const exit = state.terminated ?? lastState.terminated;
  const lastExit = exit === undefined || exit.exitCode === 0 ? null : exitOf(cluster, exit);
  if (state.running !== undefined) {
    const startedMs = instantMs(state.running.startedAt ?? "") ?? nowMs;
    return { problem: null, lastExit, runningMs: Math.max(0, nowMs - startedMs) };
  }
  const unscheduled = conditions.find(({ type, status }) => type === "PodScheduled" && status === "False");
  const obstacle = unscheduled ?? state.waiting;
  if (obstacle === undefined || CREATING.includes(obstacle.reason ?? "")) return notRunning(lastExit ?? STARTING);
  const next = `kubectl describe pod --namespace ${pod.metadata.namespace} ${pod.metadata.name}`;
  return notRunning(condition("False", "MirrorFailed", `A mirror pod cannot start (${obstacle.reason}); see ${next}`));
}

function rejectionOf(deployment: KubernetesObject): ConditionState[] {
  const { conditions = [] } = fieldsOf<V1Deployment>(deployment).status ?? {};
  return conditions
    .filter(({ type, status }) => type === "ReplicaFailure" && status === "True")
    .map(({ message = "" }) => condition("False", "ObjectRefused", `A mirror pod cannot be created: ${message}`));
}

/** @param pods  those with the current settings. */
export function processesOf(
  cluster: ClusterResource,
  { deployments, pods }: Record<"deployments" | "pods", readonly KubernetesObject[]>,
  nowMs: number,
): Processes {
  const all = pods.map((pod) => processOf(cluster, pod, nowMs));
  const problems = [...deployments.flatMap(rejectionOf), ...all.flatMap(({ problem }) => problem ?? [])];
  if (pods.length < (cluster.spec.mirror?.shards ?? 1)) problems.push(STARTING);
  const problem = problems.find((one) => one !== STARTING) ?? problems[0];
  if (problem !== undefined) return notRunning(problem);
  return all.reduce((a, b) => (b.runningMs < a.runningMs ? b : a));
}
