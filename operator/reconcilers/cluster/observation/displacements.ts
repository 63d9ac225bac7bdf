import { namesOf } from "../../../specs/naming.ts";
import { acceptsBroker, isVolumeOn } from "../../../specs/node-matching.ts";
import { limitPerNode } from "../../../specs/scheduling.ts";
import type { ReconcilerPorts } from "../../ports.ts";
import type { Claim } from "../plans/storage-plan.ts";
import { type VolumeSources, volumeOf } from "./broker-volume.ts";

/** Nodes are not watched. */
const READ_INTERVAL_MS = 10_000;

/** A broker that cannot be scheduled, because other brokers of its Cluster fill the node of its local volume. */
export interface Displacement {
  readonly broker: number;
  readonly node: string;
  /** False if the PersistentVolume or the Nodes cannot be read. `node` is then where the broker last registered. */
  readonly isProven: boolean;
  /** The node is cordoned, or excluded by a taint or by `spec.affinity`. */
  readonly isNodeClosed: boolean;
}

interface Candidate {
  readonly broker: number;
  readonly claim: Claim;
  readonly volumeName: string;
}

/** Finds the displaced brokers of one Cluster. It reads nothing unless a broker with a bound PVC is unschedulable. */
export class Displacements {
  readonly #ports: ReconcilerPorts;
  #last: { readonly key: string; readonly atMs: number; readonly found: readonly Displacement[] } | null = null;

  constructor(ports: ReconcilerPorts) {
    this.#ports = ports;
  }

  async observe(sources: VolumeSources): Promise<readonly Displacement[]> {
    const fullNodes = fullNodesOf(sources);
    const candidates = fullNodes.length === 0 ? [] : candidatesOf(sources);
    if (candidates.length === 0) {
      this.#last = null;
      return [];
    }
    const key = [...fullNodes, ...candidates.map(({ claim }) => claim.uid)].join();
    const atMs = this.#ports.clock.monotonic();
    if (this.#last?.key !== key || atMs - this.#last.atMs >= READ_INTERVAL_MS) {
      this.#last = { key, atMs, found: await this.#read(sources, candidates, fullNodes) };
    }
    return this.#last.found;
  }

  async #read(
    sources: VolumeSources,
    candidates: readonly Candidate[],
    fullNodes: readonly string[],
  ): Promise<Displacement[]> {
    const { kubernetes } = this.#ports;
    const nodes = await kubernetes.list("Node", { namespace: "" });
    const found: Displacement[] = [];
    for (const { broker, claim, volumeName } of candidates) {
      const object = await kubernetes.get({ kind: "PersistentVolume", namespace: "", name: volumeName });
      if (nodes.kind !== "done" || object.kind !== "done") {
        const node = sources.status?.brokers.find(({ id }) => id === broker)?.node ?? "";
        if (fullNodes.includes(node)) found.push({ broker, node, isProven: false, isNodeClosed: false });
        continue;
      }
      const volume = volumeOf(sources, claim, object.value);
      const node = nodes.value.find((one) => fullNodes.includes(one.metadata.name) && isVolumeOn(volume, [one]));
      if (node === undefined) continue;
      const isNodeClosed = !acceptsBroker(node, sources.cluster.spec);
      found.push({ broker, node: node.metadata.name, isProven: true, isNodeClosed });
    }
    return found;
  }
}

/** A terminating pod is about to make room, so it does not count. */
function fullNodesOf({ cluster, pods }: VolumeSources): string[] {
  const limit = limitPerNode(cluster);
  if (limit === null) return [];
  const staying = pods.filter(({ node, isTerminating }) => node !== "" && !isTerminating);
  return [...Map.groupBy(staying, ({ node }) => node)].flatMap(([node, { length }]) => (length >= limit ? node : []));
}

const candidatesOf = ({ cluster, claims, pods }: VolumeSources): Candidate[] =>
  pods.flatMap(({ broker, waitsFor }) => {
    if (waitsFor !== "Unschedulable") return [];
    const claimName = namesOf(cluster.metadata.name).claim(broker);
    const claim = claims.find(({ name }) => name === claimName);
    if (claim?.volume === undefined || claim.isPending || claim.isTerminating === true) return [];
    return { broker, claim, volumeName: claim.volume };
  });
