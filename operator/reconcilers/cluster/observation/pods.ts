import type { V1ContainerStatus, V1Pod, V1PodCondition, V1PodStatus } from "@kubernetes/client-node";
import { fieldsOf, type Json, type KubernetesObject } from "../../../ports/kubernetes.ts";
import { CERTIFICATES_ANNOTATION, KUBECTL_RESTART_ANNOTATION, ordinalOf } from "../../../specs/naming.ts";
import { hasCertificateVolume } from "../../../specs/pod.ts";
import { momentOf } from "../../../resources/timestamp.ts";

/** What a reconciler reads of a broker's pod. */
export interface BrokerPod {
  readonly broker: number;
  readonly name: string;
  readonly uid: string;
  readonly revision: string;
  readonly isReady: boolean;
  readonly isTerminating: boolean;
  /** Uid of the StatefulSet that has it; null while none has. */
  readonly owner: string | null;
  /** Its container runs. It may recover for hours: that is no failure. */
  readonly isRunning: boolean;
  /** Kubernetes' word for why it does not run, such as ImagePullBackOff or Unschedulable. */
  readonly waitsFor: string | null;
  readonly waitsMessage: string;
  /** Since when it has not been ready, or has not been scheduled; by Kubernetes' clock, milliseconds since 1970. */
  readonly waitsSinceMs: number;
  /** How often its container was started anew. */
  readonly restarts: number;
  /** Id of the container that was last seen to end: proof that this process is dead. */
  readonly ended: string | null;
  /** "" until it is scheduled. */
  readonly node: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Addresses of its node and of itself; "" until it has them. */
  readonly hostIp: string;
  readonly podIp: string;
  readonly image: string | null;
  /** Hash of the settings that it was started with. */
  readonly configHash: string | undefined;
  readonly hasBrokerLabel: boolean;
  /** Version of the listeners' certificates that it was told of last; null: none. */
  readonly certificates: string | null;
  /** When `kubectl rollout restart` had been said last as it was made; null: never. */
  readonly kubectlRestart: string | null;
  /** Set if it has no internal certificate, and so uses plaintext with the other processes. */
  readonly lacksCertificate?: true;
  /** Set if the broker container is ready and another container is not, which makes the pod not ready. */
  readonly unreadySidecar?: Sidecar;
}

type Sidecar = Pick<BrokerPod, "name" | "isRunning" | "waitsFor" | "waitsMessage" | "restarts">;

/** Words that alternate while an image cannot be had. */
const PULLING = new Set(["ErrImagePull", "ImagePullBackOff"]);

/** Its image is pulled only when its volumes are there and its network is up: what came before is no failure of it. */
function waitsSince({ metadata }: KubernetesObject, conditions: Json<V1PodCondition[]>): number {
  const since = (type: string, status: string): number =>
    momentOf(conditions.find((one) => one.type === type && one.status === status)?.lastTransitionTime) ?? 0;
  const turned = [
    since("PodScheduled", "False"),
    since("PodReadyToStartContainers", "True"),
    since("Ready", "False"),
    momentOf(metadata.creationTimestamp) ?? 0,
  ];
  return Math.max(...turned);
}

/** In words that stay the same while nothing changes: statuses are written for every other word. */
function waitOf(
  container: Partial<Json<V1ContainerStatus>> | undefined,
  unscheduled: Json<V1PodCondition> | undefined,
): { waitsFor: string | null; waitsMessage: string } {
  const waiting = container?.state?.waiting;
  const reason = waiting?.reason;
  if (reason === undefined) {
    return { waitsFor: unscheduled?.reason ?? null, waitsMessage: unscheduled?.message ?? "" };
  }
  if (PULLING.has(reason)) return { waitsFor: "ImagePullBackOff", waitsMessage: `image ${container?.image ?? ""}` };
  if (reason === "CrashLoopBackOff") {
    const { exitCode, reason: why } = container?.lastState?.terminated ?? {};
    return {
      waitsFor: reason,
      waitsMessage: `exit code ${exitCode ?? "unknown"}${why === undefined ? "" : `, ${why}`}`,
    };
  }
  return { waitsFor: reason, waitsMessage: waiting?.message ?? "" };
}

/** Includes the sidecars that a webhook has injected, which may be init containers. */
function unreadySidecarOf({
  containerStatuses = [],
  initContainerStatuses = [],
}: Json<V1PodStatus>): Sidecar | undefined {
  const sidecar = [...containerStatuses, ...initContainerStatuses].find(({ ready }) => ready === false);
  if (sidecar === undefined) return undefined;
  const { name, state, restartCount } = sidecar;
  // The kubelet reports a container that keeps exiting alternately as terminated and as waiting.
  const backingOff = state?.terminated && {
    name,
    state: { waiting: { reason: "CrashLoopBackOff" } },
    lastState: state,
  };
  const isRunning = state?.running !== undefined;
  return { name, isRunning, restarts: restartCount, ...waitOf(backingOff ?? sidecar, undefined) };
}

export function brokerPodOf(pod: KubernetesObject): BrokerPod | null {
  const broker = ordinalOf(pod.metadata.name);
  if (broker === null) return null;
  const { spec, status = {} } = fieldsOf<V1Pod>(pod);
  const { conditions = [] } = status;
  const container = status.containerStatuses?.find(({ name }) => name === "broker");
  const isReady = conditions.some(({ type, status: is }) => type === "Ready" && is === "True");
  const unscheduled = conditions.find(({ type, status: is }) => type === "PodScheduled" && is === "False");
  // Sidecars of a terminating pod exit before the broker does.
  const isTerminating = pod.metadata.deletionTimestamp !== undefined;
  const unreadySidecar = !isReady && !isTerminating && container?.ready === true ? unreadySidecarOf(status) : undefined;
  return {
    broker,
    name: pod.metadata.name,
    uid: pod.metadata.uid ?? "",
    revision: pod.metadata.labels?.["controller-revision-hash"] ?? "",
    isReady,
    isTerminating,
    owner: pod.metadata.ownerReferences?.find(({ kind }) => kind === "StatefulSet")?.uid ?? null,
    isRunning: container?.state?.running !== undefined,
    ...waitOf(container, unscheduled),
    waitsSinceMs: waitsSince(pod, conditions),
    restarts: container?.restartCount ?? 0,
    ended: container?.state?.terminated?.containerID ?? container?.lastState?.terminated?.containerID ?? null,
    node: spec?.nodeName ?? "",
    labels: pod.metadata.labels ?? {},
    hostIp: status.hostIP ?? "",
    podIp: status.podIP ?? "",
    image: spec?.containers?.find(({ name }) => name === "broker")?.image ?? null,
    configHash: pod.metadata.annotations?.["tidemark.dev/config-hash"],
    kubectlRestart: pod.metadata.annotations?.[KUBECTL_RESTART_ANNOTATION] ?? null,
    certificates: pod.metadata.annotations?.[CERTIFICATES_ANNOTATION] ?? null,
    hasBrokerLabel: pod.metadata.labels?.["tidemark.dev/broker-id"] !== undefined,
    ...(!hasCertificateVolume({ ...(spec && { spec }) }) && { lacksCertificate: true }),
    ...(unreadySidecar && { unreadySidecar }),
  };
}

/** Words of the moments in which every pod starts. */
const STARTS: ReadonlySet<string> = new Set(["ContainerCreating", "PodInitializing"]);

/** Something keeps it from starting; that may pass. */
export const cannotStart = ({ isRunning, waitsFor }: BrokerPod | Sidecar): boolean =>
  !isRunning && waitsFor !== null && !STARTS.has(waitsFor);

/** One sentence about a sidecar that cannot start or keeps exiting; null if the pod has none. */
export function sidecarProblemOf({ name, unreadySidecar: sidecar }: BrokerPod): string | null {
  if (sidecar === undefined || !cannotStart(sidecar)) return null;
  const detail = sidecar.waitsMessage === "" ? "" : ` (${sidecar.waitsMessage})`;
  return `Sidecar ${sidecar.name} of pod ${name} is not running: ${sidecar.waitsFor}${detail}.`;
}

const VOLUME_BINDING_MS = 60_000;

/** The scheduler retries a new pod until its PVC is bound, and after a conflict with the provisioner. */
export const isBindingVolume = ({ waitsFor, waitsMessage, waitsSinceMs }: BrokerPod, nowMs: number): boolean =>
  (waitsFor === "SchedulerError" || waitsMessage.includes("unbound immediate PersistentVolumeClaims")) &&
  nowMs - waitsSinceMs < VOLUME_BINDING_MS;

/**
 * How long each trouble is waited for: Kubernetes tries again for ever, and a registry, a node or a volume may be away
 * for a moment. Those at once are mistakes of the template; an autoscaler needs minutes to bring a node.
 */
const GRACE_PERIODS_MS: ReadonlyMap<string, number> = new Map([
  ["InvalidImageName", 0],
  ["ErrImageNeverPull", 0],
  ["CreateContainerConfigError", 0],
  ["ImagePullBackOff", 60_000],
  ["CreateContainerError", 60_000],
  ["RunContainerError", 60_000],
  ["Unschedulable", 300_000],
]);
/** A crash may follow hours of recovery, so that crashes are counted; with Kubernetes' pauses these take a minute. */
const CRASHES_MAX = 3;

/** Nothing will come of it until somebody changes something. */
export function isPermanentlyStuck(pod: BrokerPod, nowMs: number): boolean {
  const { isRunning, waitsFor, restarts } = pod.unreadySidecar ?? pod;
  if (pod.isReady || isRunning || waitsFor === null) return false;
  if (waitsFor === "CrashLoopBackOff") return restarts >= CRASHES_MAX;
  return nowMs - pod.waitsSinceMs >= (GRACE_PERIODS_MS.get(waitsFor) ?? Number.POSITIVE_INFINITY);
}
