import type { V1Pod } from "@kubernetes/client-node";
import { fieldsOf, type KubernetesObject } from "../../../ports/kubernetes.ts";
import {
  acceptsBroker,
  hasNodeAffinity,
  isNodeUnknown,
  isVolumeLost,
  isVolumeOn,
  type Volume,
} from "../../../specs/node-matching.ts";
import type { ReconcilerPorts } from "../../ports.ts";
import { type VolumeSources, volumeOf } from "../observation/broker-volume.ts";
import type { Claim } from "../plans/storage-plan.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import type { NodesObserved } from "./nodes-observed.ts";
import { brokerOfClaim, requestOf, retiredNodesOf, temporaryClaims } from "./outdated-volumes.ts";

/** Nodes are not watched. */
const READ_INTERVAL_MS = 10_000;

const NOT_READ: NodesObserved = { all: null, retiredClaims: new Set(), failure: null };

/** Reads Nodes and PersistentVolumes for one Cluster, only while it replaces volumes or lists nodes to retire. */
export class NodeObserver {
  readonly #ports: ReconcilerPorts;
  #last: { readonly key: string; readonly atMs: number; readonly observed: NodesObserved } | null = null;
  /** By the uid of the PVC. Only volumes with a node affinity are cached, because the others can change their node. */
  #volumes = new Map<string, KubernetesObject>();
  #seenRetiredNodes: readonly string[] = [];

  constructor(ports: ReconcilerPorts) {
    this.#ports = ports;
  }

  async observe(sources: VolumeSources & Pick<ClusterObserved, "placeholder">): Promise<NodesObserved> {
    const { cluster, claims, pods, status } = sources;
    if (retiredNodesOf(cluster).length === 0 && temporaryClaims(sources).length === 0) {
      this.#last = null;
      this.#volumes.clear();
      this.#seenRetiredNodes = [];
      return NOT_READ;
    }
    // The key changes when a drain completes, so that a new reading precedes the deletion of a volume.
    const empty = status?.brokers.filter(({ assigned, unconfirmed }) => assigned + unconfirmed === 0).length;
    const bindings = claims.map(({ uid, volume }) => `${uid} ${volume}`).sort();
    const podNodes = [...pods.map(({ node }) => node), fieldsOf<V1Pod>(sources.placeholder.pod).spec?.nodeName];
    const key = [requestOf(cluster), cluster.spec.storage?.localStorageClasses, empty, bindings, podNodes].join();
    const atMs = this.#ports.clock.monotonic();
    if (this.#last?.key === key && atMs - this.#last.atMs < READ_INTERVAL_MS) {
      return { ...this.#last.observed, isCached: this.#last.observed.all !== null };
    }
    this.#last = { key, atMs, observed: await this.#read(sources) };
    return this.#last.observed;
  }

  async #read(sources: VolumeSources): Promise<NodesObserved> {
    const { cluster, claims } = sources;
    const { kubernetes } = this.#ports;
    const nodes = await kubernetes.list("Node", { namespace: "" });
    if (nodes.kind !== "done") return { ...NOT_READ, failure: nodes };
    const names = retiredNodesOf(cluster);
    const retired = nodes.value.filter(({ metadata }) => names.includes(metadata.name));
    const seen = [...this.#seenRetiredNodes, ...retired.map(({ metadata }) => metadata.name)];
    this.#seenRetiredNodes = names.filter((name) => seen.includes(name));
    const volumes = new Map<Claim, Volume>();
    const cached = new Map<string, KubernetesObject>();
    for (const claim of names.length === 0 ? [] : claims) {
      const { uid, volume: name } = claim;
      if (name === undefined) continue;
      const known = this.#volumes.get(uid);
      const volume =
        known === undefined
          ? await kubernetes.get({ kind: "PersistentVolume", namespace: "", name })
          : ({ kind: "done", value: known } as const);
      if (volume.kind !== "done") return { ...NOT_READ, failure: volume };
      volumes.set(claim, volumeOf(sources, claim, volume.value));
      if (hasNodeAffinity(volume.value)) cached.set(uid, volume.value);
    }
    this.#volumes = cached;
    const claimsWhere = (matches: (volume: Volume) => boolean): Claim[] =>
      [...volumes].flatMap(([claim, volume]) => (matches(volume) ? [claim] : []));
    const lost = claimsWhere((volume) => isVolumeLost(volume, nodes.value, { isNodeDeleted: true }));
    const unlocated = claimsWhere(isNodeUnknown).filter((claim) => {
      const broker = brokerOfClaim(cluster, claim);
      return broker >= 0 && broker < cluster.spec.replicas;
    });
    const rackKey = cluster.spec.rack?.topologyKey;
    return {
      all: nodes.value.map((node) => ({
        name: node.metadata.name,
        rack: rackKey === undefined ? null : (node.metadata.labels?.[rackKey] ?? null),
        acceptsBrokers: acceptsBroker(node, cluster.spec),
      })),
      retiredClaims: new Set(claimsWhere((volume) => isVolumeOn(volume, retired)).map(({ uid }) => uid)),
      seenRetiredNodes: this.#seenRetiredNodes,
      lostClaims: lost.map(({ name }) => name),
      unlocatedClaims: unlocated.map(({ name }) => name),
      failure: null,
    };
  }
}
