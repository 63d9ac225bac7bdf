import { brokerId } from "#base/ids.ts";
import type { ClusterControl } from "../../../ports/cluster-control.ts";
import { type Kind, type KubernetesObject, type ObjectName, objectNameOf } from "../../../ports/kubernetes.ts";
import { type ClusterResource, clusterIn, partitionCountOf } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import type { Caches } from "../../caches.ts";
import type { ReconcilerPorts } from "../../ports.ts";
import type { ClusterMemory, ClusterObserved, OperatorSettings } from "./cluster-observed.ts";
import { type Brokers, waitsForTurn } from "../plans/default-image.ts";
import { Displacements } from "./displacements.ts";
import { ExpansionProbe } from "./expansion-probe.ts";
import { LostVolumes } from "./lost-volumes.ts";
import { NO_RACKS, type NodeRacks } from "./node-racks.ts";
import type { HostObserved } from "../status/operator-conditions.ts";
import { brokerPodOf } from "./pods.ts";
import { ProgressDeadlines } from "./progress-deadlines.ts";
import { observeReplicaBytes } from "./replica-bytes.ts";
import { RouteObserver } from "./route-observer.ts";
import { observeSharing } from "./shared-nodes.ts";
import { replicasOf } from "../plans/stateful-set-plan.ts";
import { claimOf } from "../plans/storage-plan.ts";
import { NodeObserver } from "../volumes/node-observer.ts";

/** Gathers everything that the plans of one Cluster look at. */
export class ClusterObserver {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #nodeRacks: NodeRacks;
  readonly #lostVolumes: LostVolumes;
  readonly #nodes: NodeObserver;
  readonly #displacements: Displacements;
  readonly #routes: RouteObserver;
  readonly #expansion: ExpansionProbe;
  readonly #deadlines = new ProgressDeadlines();
  readonly #settings: OperatorSettings;
  /** By broker: the last container whose exit was reported to the controller. */
  readonly #ended = new Map<number, string>();
  /** False once the API server has said that there is no PodMonitor of an earlier spec. */
  #mayHaveMonitor = true;

  constructor(
    ports: ReconcilerPorts,
    caches: Caches,
    { nodeRacks, settings }: { nodeRacks: NodeRacks; settings: OperatorSettings },
  ) {
    this.#ports = ports;
    this.#caches = caches;
    this.#nodeRacks = nodeRacks;
    this.#lostVolumes = new LostVolumes(ports);
    this.#nodes = new NodeObserver(ports);
    this.#displacements = new Displacements(ports);
    this.#routes = new RouteObserver(ports.kubernetes);
    this.#expansion = new ExpansionProbe(ports);
    this.#settings = settings;
  }

  async look(
    cluster: ClusterResource,
    at: {
      unread: ReadonlySet<Kind>;
      control: ClusterControl | null;
      memory: ClusterMemory;
      hasCertificate: boolean;
    },
  ): Promise<Omit<ClusterObserved, "certificates" | "hold">> {
    const name = objectNameOf(cluster);
    const names = namesOf(name.name);
    const routes = await this.#routes.observe(cluster);
    const { statefulSet, pods } = this.#brokersOf(name);
    for (const { ended, broker } of pods) {
      if (ended === null || this.#ended.get(broker) === ended) continue;
      this.#ended.set(broker, ended);
      at.control?.suspect(brokerId(broker));
    }
    const rackKey = cluster.spec.rack?.topologyKey;
    const budget = this.#caches.get("PodDisruptionBudget", { ...name, name: names.disruptionBudget });
    const seen = {
      settings: this.#settings,
      cluster,
      statefulSet,
      configMap: this.#caches.get("ConfigMap", { ...name, name: names.configMap }),
      lastingSecrets: [
        names.secret,
        names.authority,
        names.certificate,
        names.listenerAuthority,
        names.listenerCertificates,
        names.clientAuthority,
      ].flatMap((secret) => this.#caches.get("Secret", { ...name, name: secret }) ?? []),
      hasCertificate: at.hasCertificate,
      services: this.#caches.of("Service", name),
      routes,
      others: [
        ...routes.objects,
        ...this.#caches.of("PodDisruptionBudget", name),
        ...this.#caches.of("NetworkPolicy", name),
        ...(await this.#podMonitor(cluster)),
      ],
      pods,
      placeholder: {
        statefulSet: this.#caches.get("StatefulSet", { ...name, name: names.placeholder }),
        pod: this.#caches.get("Pod", { ...name, name: `${names.placeholder}-0` }),
      },
      unread: at.unread,
      claims: this.#caches.of("PersistentVolumeClaim", name).map(claimOf),
      racks: rackKey === undefined ? NO_RACKS : await this.#nodeRacks.of(rackKey, pods),
      status: (await at.control?.overview()) ?? null,
      host: this.hostOf(at.control),
      memory: at.memory,
      waitsFor: this.#waitsFor(cluster),
      nowMs: this.#ports.clock.now(),
    };
    const sources = { brokers: replicasOf(statefulSet) ?? 0, pods, budget, status: seen.status };
    return {
      ...seen,
      expansionRefusal: await this.#expansion.observe(seen),
      replicaBytes: await observeReplicaBytes(seen, at.control),
      overdue: this.#deadlines.observe(seen, this.#ports.clock.monotonic()),
      volumes: await this.#lostVolumes.observe(seen),
      nodes: await this.#nodes.observe(seen),
      displacements: await this.#displacements.observe(seen),
      sharing: await observeSharing(sources, at.control),
    };
  }

  #brokersOf(name: ObjectName): Brokers {
    const pods = this.#caches.of("Pod", name).flatMap((pod) => brokerPodOf(pod) ?? []);
    return {
      statefulSet: this.#caches.get("StatefulSet", { ...name, name: namesOf(name.name).statefulSet }),
      pods: pods.sort((a, b) => a.broker - b.broker),
    };
  }

  #clusters(): readonly ClusterResource[] {
    return this.#caches.clusters.list().flatMap((one) => clusterIn(one) ?? []);
  }

  hostOf(control: ClusterControl | null): HostObserved {
    const breakdown = control?.breakdown ?? null;
    if (!this.#ports.controls.isMemoryShort && breakdown?.kind !== "outOfMemory") return { breakdown, shortOf: null };
    const { clusters, topics, users } = this.#caches;
    const partitions = this.#clusters().reduce((sum, cluster) => sum + partitionCountOf(cluster), 0);
    return { breakdown, shortOf: { clusters: clusters.size, partitions, topics: topics.size + users.size } };
  }

  #waitsFor(cluster: ClusterResource): string | null {
    return waitsForTurn(cluster, {
      clusters: () => this.#clusters(),
      brokerImage: this.#settings.brokerImage,
      brokersOf: (one) => this.#brokersOf(objectNameOf(one)),
    });
  }

  /** Asked of the API server: without the Prometheus operator there is no such kind, and it cannot be watched. */
  async #podMonitor(cluster: ClusterResource): Promise<readonly KubernetesObject[]> {
    const { namespace, name } = objectNameOf(cluster);
    const isWanted = cluster.spec.monitoring?.podMonitor?.enabled === true;
    if (!isWanted && !this.#mayHaveMonitor) return [];
    const outcome = await this.#ports.kubernetes.get({ kind: "PodMonitor", namespace, name: namesOf(name).podMonitor });
    this.#mayHaveMonitor = isWanted || outcome.kind === "done" || outcome.kind === "unreachable";
    return outcome.kind === "done" ? [outcome.value] : [];
  }
}
