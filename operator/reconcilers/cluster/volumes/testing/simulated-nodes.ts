import type { V1Pod } from "@kubernetes/client-node";
import { fieldsOf, type KubernetesObject } from "../../../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../../../resources/cluster.ts";
import { timestamp } from "../../../../resources/timestamp.ts";
import { canonical } from "../../../../specs/hash.ts";
import { CLUSTER_LABEL, ordinalOf } from "../../../../specs/naming.ts";
import type { FakeKubernetes } from "../../../testing/fake-kubernetes.ts";
import type { FakePlatform } from "../../../testing/fake-platform.ts";
import { type BrokerPod, brokerPodOf } from "../../observation/pods.ts";
import { amount, type Claim, claimOf } from "../../plans/storage-plan.ts";

export const ZONE_KEY = "topology.kubernetes.io/zone";
const NODE_KEY = "kubernetes.io/hostname";
const PVC = "PersistentVolumeClaim";

const INFEASIBLE_ERROR = "rpc error: code = OutOfRange desc = the size exceeds the maximum";
const RATE_LIMIT_ERROR = "rpc error: code = Internal desc = too many modifications of the volume";

export interface RunningPod {
  readonly broker: number;
  readonly uid: string;
  readonly volume: string;
  readonly capacityBytes: number;
}

/**
 * Adds Nodes, a scheduler, a provisioner with WaitForFirstConsumer and PVC protection to a platform. A node's zone is
 * the first letter of its name. The StorageClass `local` has local volumes, and `missing` does not exist. No image with
 * the tag `typo` exists.
 */
export class SimulatedNodes {
  /** Overrides the scheduler. */
  forcedNode: (broker: number) => string | undefined = () => undefined;
  /** Called when a bound PVC disappears. */
  onVolumeLost: (broker: number) => void = () => {};
  /** Whether a deleted PVC disappears once no scheduled pod uses it. */
  releasesClaims = true;
  expands = true;
  /** The provider postpones every expansion. `silent`: the CSI resizer sets no condition on the PVC. */
  rateLimit: "reported" | "silent" | null = null;
  /** How long a deleted StatefulSet, or a deleted pod with a node, remains. Its broker runs for half of that time. */
  terminationMs = 0;
  /** The volumes on which a broker crashes. */
  readonly failedVolumes = new Set<string | undefined>();
  /** The provisioner neither creates a larger volume, nor expands one beyond this size. */
  volumeBytesMax = Number.POSITIVE_INFINITY;
  /** Whether the CSI resizer marks an expansion beyond `volumeBytesMax` as infeasible. */
  reportsInfeasibleSizes = false;
  /** The pods that the last run could have scheduled with one more node. */
  podsWithoutRoom: KubernetesObject[] = [];
  /** Whether a node was cordoned or removed while a regular broker's PVC was terminating or unbound. */
  wasNodeWithdrawnLate = false;
  /** Whether a scale-up made a temporary broker regular while a broker was drained for its new volume. */
  wasBrokerAdoptedLate = false;
  /** The nodes that the operator has ever listed. */
  readonly listedNames = new Set<string>();
  #addedNodes = 0;
  readonly #platform: FakePlatform;
  readonly #kubernetes: FakeKubernetes;
  /** Bypasses PVC protection. */
  readonly #remove: FakeKubernetes["remove"];
  readonly #schedulable = new Set<string>();
  readonly #nodeOfVolume = new Map<string | undefined, string>();
  /** When each terminating pod or StatefulSet was deleted, by uid. */
  readonly #deletedAtMs = new Map<string | undefined, number>();

  constructor(platform: FakePlatform) {
    const { kubernetes, clock } = platform;
    [this.#platform, this.#kubernetes] = [platform, kubernetes];
    Object.assign(platform, { nodeOf: () => "", podFate: () => "Unschedulable", hasVolumes: false });
    const list = kubernetes.list.bind(kubernetes);
    kubernetes.list = async (kind, options) => {
      const outcome = await list(kind, options);
      const nodes = kind === "Node" && outcome.kind === "done" ? outcome.value : [];
      for (const { metadata } of nodes) this.listedNames.add(metadata.name);
      return outcome;
    };
    kubernetes.admit = (object) => {
      if (object.kind === PVC) return { status: { phase: "Pending" }, ...object };
      // An update does not cancel a deletion.
      const old = object.kind === "StatefulSet" ? kubernetes.see("StatefulSet", object.metadata.name) : null;
      const deletionTimestamp = old?.metadata.deletionTimestamp;
      return deletionTimestamp ? { ...object, metadata: { ...object.metadata, deletionTimestamp } } : object;
    };
    const remove = kubernetes.remove.bind(kubernetes);
    kubernetes.remove = (reference) => {
      const object = kubernetes.see(reference.kind, reference.name, reference.namespace);
      if (object === null || !this.#remainsAfterDeletion(object)) return remove(reference);
      const { metadata } = object;
      if (metadata.deletionTimestamp !== undefined) return;
      if (object.kind !== PVC) this.#deletedAtMs.set(metadata.uid, clock.now());
      kubernetes.put({ ...object, metadata: { ...metadata, deletionTimestamp: timestamp(clock.now()) } });
    };
    this.#remove = remove;
  }

  get pods(): BrokerPod[] {
    return this.#kubernetes
      .all("Pod")
      .filter(isBrokerPod)
      .flatMap((pod) => brokerPodOf(pod) ?? [])
      .sort((a, b) => a.broker - b.broker);
  }

  get claims(): Claim[] {
    return this.#kubernetes.all(PVC).map(claimOf);
  }

  get names(): string[] {
    return this.#kubernetes.all("Node").map(({ metadata }) => metadata.name);
  }

  get schedulable(): string[] {
    return [...this.#schedulable];
  }

  /** Undefined unless the PVC has a local volume. */
  nodeOf({ volume }: Claim): string | undefined {
    return this.#nodeOfVolume.get(volume);
  }

  /** Adds a node with a new name. */
  addIn(zone: string): void {
    this.add([`${zone}${10 + this.#addedNodes++}`]);
  }

  claim(broker: number): Claim | undefined {
    const claim = this.#kubernetes.see(PVC, `data-shop-broker-${broker}`);
    return claim === null ? undefined : claimOf(claim);
  }

  /** Adds or uncordons nodes. */
  add(names: readonly string[], { unschedulable = false } = {}): void {
    for (const name of names) {
      const metadata = { name, labels: { [NODE_KEY]: name, [ZONE_KEY]: name[0]! } };
      this.#kubernetes.put({ apiVersion: "v1", kind: "Node", metadata, spec: { unschedulable } });
      if (unschedulable) this.#withdraw(name);
      else this.#schedulable.add(name);
    }
  }

  cordon(names: readonly string[]): void {
    this.add(names, { unschedulable: true });
  }

  lose(name: string): void {
    this.#withdraw(name);
    this.#remove({ kind: "Node", namespace: "", name });
    for (const { broker, node } of this.pods) if (node === name) this.deletePod(broker);
  }

  deletePod(broker: number): void {
    this.#remove({ kind: "Pod", namespace: "apps", name: `shop-broker-${broker}` });
  }

  /** Adds ten minutes to the wait of each pod that has waited for ten seconds, without simulating that time. */
  ageWaitingPods(): void {
    const nowMs = this.#platform.clock.now();
    const since = timestamp(nowMs - 600_000);
    for (const { name, isReady, waitsSinceMs } of this.pods) {
      if (isReady || nowMs - waitsSinceMs < 10_000) continue;
      const pod = this.#kubernetes.see("Pod", name)!;
      const status = { ...fieldsOf<V1Pod>(pod).status, conditions: [] };
      this.#kubernetes.put({ ...pod, metadata: { ...pod.metadata, creationTimestamp: since }, status });
    }
  }

  deleteClaim(broker: number): void {
    this.#kubernetes.remove({ kind: PVC, namespace: "apps", name: `data-shop-broker-${broker}` });
  }

  run(): RunningPod[] {
    if (this.#deletedAtMs.size > 0) this.#terminate();
    const { pods } = this;
    for (const { name, isTerminating, isPending } of this.claims) {
      const isUsed = pods.some((pod) => name === `data-${pod.name}` && pod.node !== "");
      if (isTerminating !== true || isUsed || !this.releasesClaims) continue;
      this.#remove({ kind: PVC, namespace: "apps", name });
      if (!isPending) this.onVolumeLost(ordinalOf(name)!);
    }
    if (this.expands) for (const claim of this.#kubernetes.all(PVC)) this.#expand(claim);
    this.podsWithoutRoom = [];
    for (const pod of this.#placeholders) if (nodeNameOf(pod) === "") this.#schedulePlaceholder(pod);
    for (const pod of pods) if (pod.node === "") this.#schedule(pod);
    return pods
      .filter(({ isReady }) => isReady)
      .map(({ broker, uid }) => {
        const { volume = "", capacity } = this.claim(broker)!;
        return { broker, uid, volume, capacityBytes: amount(capacity) };
      });
  }

  #withdraw(node: string): void {
    if (!this.#schedulable.delete(node)) return;
    this.wasNodeWithdrawnLate ||= this.claims.some(
      ({ isTerminating, isPending, temporaryFor }) => (isTerminating === true || isPending) && !temporaryFor,
    );
  }

  #remainsAfterDeletion(object: KubernetesObject): boolean {
    const isGraceful = object.kind === "StatefulSet" || (object.kind === "Pod" && nodeNameOf(object) !== "");
    return object.kind === PVC || (isGraceful && this.terminationMs > 0);
  }

  #terminate(): void {
    const nowMs = this.#platform.clock.now();
    for (const kind of ["Pod", "StatefulSet"] as const) {
      for (const object of this.#kubernetes.all(kind)) {
        const { uid, name } = object.metadata;
        const elapsedMs = nowMs - (this.#deletedAtMs.get(uid) ?? Number.POSITIVE_INFINITY);
        if (elapsedMs >= this.terminationMs) {
          this.#deletedAtMs.delete(uid);
          this.#remove({ kind, namespace: "apps", name });
        } else if (kind === "Pod" && 2 * elapsedMs >= this.terminationMs && brokerPodOf(object)?.isReady === true) {
          this.#platform.setPod(name, "starting");
        }
      }
    }
  }

  #expand(claim: KubernetesObject): void {
    const { isPending, requested, capacity } = claimOf(claim);
    const isInfeasible = amount(requested) > this.volumeBytesMax;
    if (isPending || requested === capacity || (isInfeasible && !this.reportsInfeasibleSizes)) return;
    const message = isInfeasible ? INFEASIBLE_ERROR : RATE_LIMIT_ERROR;
    const hasError = isInfeasible || this.rateLimit === "reported";
    const unfinished = {
      capacity: { storage: capacity },
      allocatedResourceStatuses: { storage: `ControllerResize${isInfeasible ? "Infeasible" : "InProgress"}` },
      conditions: hasError ? [{ type: "ControllerResizeError", status: "True", message }] : [],
    };
    const isDone = !isInfeasible && this.rateLimit === null;
    const status = { phase: "Bound", ...(isDone ? { capacity: { storage: requested } } : unfinished) };
    if (canonical(status) !== canonical(claim["status"])) this.#kubernetes.put({ ...claim, status });
  }

  /** Pods that share no node with a broker. */
  get #placeholders(): KubernetesObject[] {
    return this.#kubernetes.all("Pod").filter((pod) => !isBrokerPod(pod));
  }

  #schedulePlaceholder(pod: KubernetesObject): void {
    const zone = fieldsOf<V1Pod>(pod).spec?.nodeSelector?.[ZONE_KEY] ?? "";
    const used = this.pods.map(({ node }) => node);
    const nodeName = this.schedulable.find((node) => node.startsWith(zone) && !used.includes(node));
    if (nodeName === undefined) this.podsWithoutRoom.push(pod);
    else this.#kubernetes.put(withSpec(pod, { nodeName }));
  }

  #schedule({ broker, name, image }: BrokerPod): void {
    const claim = this.claim(broker);
    if (claim === undefined || claim.isTerminating === true || claim.storageClass === "missing") return;
    if (claim.isPending && amount(claim.requested) > this.volumeBytesMax) return;
    const pod = this.#kubernetes.see("Pod", name)!;
    const nodeName = this.forcedNode(broker) ?? this.#bestNode(claim);
    if ((nodeName ?? this.nodeOf(claim)) === undefined) this.podsWithoutRoom.push(pod);
    if (nodeName === undefined) return;
    if (claim.isPending) this.#provision(claim, nodeName);
    this.#kubernetes.put(withSpec(pod, { nodeName }));
    const fate = this.failedVolumes.has(claim.volume) ? "CrashLoopBackOff" : "ready";
    this.#platform.setPod(name, image?.endsWith(":typo") === true ? "ImagePullBackOff" : fate);
  }

  /** Follows the constraints of specs/scheduling.ts. */
  #bestNode({ volume }: Claim): string | undefined {
    const { brokersPerNode, rack } = this.#kubernetes.see("Cluster", "shop")!["spec"] as ClusterSpec;
    const used = this.pods.map(({ node }) => node);
    const onNode = (node: string): number => used.filter((one) => one === node).length;
    const inZone = (node: string): number => (rack === undefined ? 0 : used.filter((one) => one[0] === node[0]).length);
    const cost = (node: string): number => inZone(node) + onNode(node) * (brokersPerNode === undefined ? 1 : -100);
    const reserved = this.#placeholders.map(nodeNameOf);
    return this.schedulable
      .filter((node) => !reserved.includes(node))
      .filter((node) => (this.#nodeOfVolume.get(volume) ?? node) === node && onNode(node) !== brokersPerNode)
      .sort((a, b) => cost(a) - cost(b))[0];
  }

  #provision({ name, uid, requested, storageClass }: Claim, node: string): void {
    const volumeName = `pv-${uid}`;
    const nodeSelectorTerms = [{ matchExpressions: [{ key: NODE_KEY, operator: "In", values: [node] }] }];
    const spec = storageClass === "local" ? { nodeAffinity: { required: { nodeSelectorTerms } } } : {};
    if (storageClass === "local") this.#nodeOfVolume.set(volumeName, node);
    this.#kubernetes.put({ apiVersion: "v1", kind: "PersistentVolume", metadata: { name: volumeName }, spec });
    const status = { phase: "Bound", capacity: { storage: requested } };
    this.#kubernetes.put({ ...withSpec(this.#kubernetes.see(PVC, name)!, { volumeName }), status });
  }
}

const isBrokerPod = ({ metadata }: KubernetesObject): boolean => metadata.labels?.[CLUSTER_LABEL] !== undefined;

const nodeNameOf = (pod: KubernetesObject): string => fieldsOf<V1Pod>(pod).spec?.nodeName ?? "";

const withSpec = (object: KubernetesObject, fields: object): KubernetesObject => ({
  ...object,
  spec: { ...(object["spec"] as object), ...fields },
});
