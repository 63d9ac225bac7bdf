import type { BackupOptions } from "#contract/backup-options.ts";
import type { ClusterControl } from "../../ports/cluster-control.ts";
import type { ClusterUpdate } from "../../ports/cluster-overview.ts";
import { type KubernetesObject, type ObjectName, objectNameOf } from "../../ports/kubernetes.ts";
import { secretText } from "../../specs/certificates.ts";
import { controllerConfig } from "../../specs/broker-json.ts";
import { type ClusterResource, isPaused, partitionCountOf } from "../../specs/custom-resources.ts";
import { balancingOptionsOf } from "../../resources/balancing.ts";
import type { SecurityLevel } from "../../resources/cluster-security.ts";
import { namesOf, ownerOf, RESTART_CONTROLLER_ANNOTATION, SECURITY_ANNOTATION } from "../../specs/naming.ts";
import { secretOf } from "../../specs/policies.ts";
import { securedCluster } from "../../specs/secured-cluster.ts";
import { securityRecordIn } from "../../specs/security-record.ts";
import { isDeletedWithCluster } from "../../specs/stateful-set.ts";
import type { Caches } from "../caches.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { withRecordedLimits } from "../recorded-security.ts";
import { tenancyOf } from "../tenant-limits.ts";
import { backupOptionsOf } from "./backup-options.ts";
import { acceptConfig } from "./cluster-config.ts";
import { foreignBrokersOf, type Images } from "./observation/foreign-brokers.ts";
import { type Leftovers, leftoversOf } from "./observation/leftovers.ts";
import { type BrokerPod, brokerPodOf } from "./observation/pods.ts";
import { wasRolling } from "./plans/cluster-plan.ts";
import { type DefaultSecurity, defaultSecurityOf, securityIn } from "./security/default-security.ts";
import { wasReplacing } from "./volumes/replacement-status.ts";

export interface ControlLinkOptions {
  /** What the API server refused, by what was asked. */
  readonly refusals: Map<string, string>;
  /** The cluster's controller has committed something. */
  readonly onClusterUpdate: (clusterUpdate: ClusterUpdate) => void;
  /** `spec.security` of new Clusters that do not say it. */
  readonly security: SecurityLevel;
  readonly clientDnsCacheMs: number;
  readonly images: Images;
}

/** Starts the controller of one Cluster, and tells it when its token, configuration or owner has changed. */
export class ControlLink {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #options: ControlLinkOptions;
  /** Null until the API server has answered. */
  #leftovers: Leftovers | null = null;
  #control: ClusterControl | null = null;
  #unsubscribe: () => void = () => {};
  #tokenSecret: KubernetesObject | null = null;
  #security: DefaultSecurity | null = null;
  #hasForeignBrokers = false;

  constructor(ports: ReconcilerPorts, caches: Caches, options: ControlLinkOptions) {
    this.#ports = ports;
    this.#caches = caches;
    this.#options = options;
  }

  /** Null before the controller was started. */
  get control(): ClusterControl | null {
    return this.#control;
  }

  /** Brokers may run another release than the operator. See `foreignBrokersOf`. */
  get hasForeignBrokers(): boolean {
    return this.#hasForeignBrokers;
  }

  /** The level that applies while the spec omits `security`; null: not known yet. */
  get security(): DefaultSecurity | null {
    return this.#security;
  }

  /** As it was last read; null before that. */
  get tokenSecret(): KubernetesObject | null {
    return this.#tokenSecret;
  }

  /** What a deleted Cluster of the same name had is still being removed. This one starts after that. */
  get isPreceded(): boolean {
    return this.#leftovers?.isLeaving === true;
  }

  /** @returns false when the controller could not be started or told. */
  async update(cluster: ClusterResource): Promise<boolean> {
    const leftovers = await this.#lookForLeftovers(cluster);
    if (leftovers === null || leftovers.isLeaving) return false;
    const tokens = await this.#tokens(cluster, leftovers);
    if (tokens === null) return false;
    this.#security = this.#securityOf(cluster, leftovers);
    const { namespace, name } = objectNameOf(cluster);
    const configMap = await this.#read("ConfigMap", { namespace, name: namesOf(name).configMap });
    this.#ensure(cluster, { leftovers, tokens, configMap });
    return true;
  }

  close(): void {
    this.#unsubscribe();
  }

  async #lookForLeftovers(cluster: ClusterResource): Promise<Leftovers | null> {
    if (this.#leftovers?.isLeaving === false && this.#leftovers.isComplete) return this.#leftovers;
    const clusterId = cluster.status?.["clusterId"];
    // A Cluster with an id has had a controller: what is there is its own.
    this.#leftovers =
      typeof clusterId === "string"
        ? { isLeaving: false, clusterId, hasData: true, isComplete: true }
        : await leftoversOf(cluster, this.#ports.kubernetes);
    if (this.isPreceded) await this.#ports.controls.release(objectNameOf(cluster));
    return this.#leftovers;
  }

  /** From the watch. While the watch has not read everything, from the API server. */
  async #read(kind: "ConfigMap" | "Secret", name: ObjectName): Promise<KubernetesObject | null> {
    const known = this.#caches.get(kind, name);
    if (known !== null || !this.#caches.unsyncedIn(name.namespace).includes(kind)) return known;
    const outcome = await this.#ports.kubernetes.get({ kind, ...name });
    return outcome.kind === "done" ? outcome.value : null;
  }

  /** The cluster's internal token, created once. Null when it could not be created. */
  async #tokens(cluster: ClusterResource, leftovers: Leftovers): Promise<readonly string[] | null> {
    const { kubernetes, random } = this.#ports;
    const { refusals } = this.#options;
    const { namespace } = objectNameOf(cluster);
    const name = namesOf(cluster.metadata.name).secret;
    const secret = await this.#read("Secret", { namespace, name });
    const known = tokensIn(secret);
    if (known !== null) {
      this.#tokenSecret = secret;
      return known;
    }
    if (isPaused(cluster)) return null;
    const security = this.#securityOf(cluster, leftovers);
    const annotations = security === null ? {} : { [SECURITY_ANNOTATION]: security.level };
    const bare = secretOf(cluster, random.id() + random.id(), isDeletedWithCluster(cluster));
    const wanted = { ...bare, metadata: { ...bare.metadata, annotations } };
    const outcome = await kubernetes.create(wanted);
    // A conflict: the Secret is there, and the watch has not shown it yet.
    const made = outcome.kind === "conflict" ? await kubernetes.get({ kind: "Secret", namespace, name }) : outcome;
    if (made.kind !== "done") {
      refusals.set(`Secret ${name}`, made.message);
      return null;
    }
    refusals.delete(`Secret ${name}`);
    this.#tokenSecret = made.value;
    if (outcome.kind === "done") this.#security = security;
    return tokensIn(made.value);
  }

  #securityOf(cluster: ClusterResource, { hasData, isComplete }: Leftovers): DefaultSecurity | null {
    const level = securityIn(this.#tokenSecret);
    if (level !== null && level !== this.#security?.level) return { level, isAssumed: false };
    if (this.#security !== null) return this.#security;
    const name = objectNameOf(cluster);
    const pods = this.#podsOf(cluster);
    const configMap = this.#caches.get("ConfigMap", { ...name, name: namesOf(name.name).configMap });
    const isRead = pods !== null && !this.#caches.unsyncedIn(name.namespace).includes("ConfigMap");
    return defaultSecurityOf({
      cluster,
      brokers: isRead ? { pods, configMap } : null,
      mayHaveData: hasData || !isComplete,
      ofNewClusters: this.#options.security,
    });
  }

  /** Null while the pods have not been read. */
  #podsOf(cluster: ClusterResource): readonly BrokerPod[] | null {
    const name = objectNameOf(cluster);
    if (this.#caches.unsyncedIn(name.namespace).includes("Pod")) return null;
    return this.#caches.of("Pod", name).flatMap((pod) => brokerPodOf(pod) ?? []);
  }

  #backupOptions(cluster: ClusterResource, configMap: KubernetesObject | null): BackupOptions {
    const name = objectNameOf(cluster);
    const unsynced = this.#caches.unsyncedIn(name.namespace);
    const pods = this.#podsOf(cluster);
    return backupOptionsOf(securedCluster(cluster, this.#security?.level), {
      configMap,
      statefulSet: this.#caches.get("StatefulSet", { ...name, name: namesOf(name.name).statefulSet }),
      pods: pods ?? [],
      areBrokersKnown: pods !== null && !unsynced.includes("StatefulSet"),
    });
  }

  #ensure(
    cluster: ClusterResource,
    at: { leftovers: Leftovers; tokens: readonly string[]; configMap: KubernetesObject | null },
  ): void {
    const clusterId = cluster.status?.["clusterId"];
    const { controller: _, ...owner } = ownerOf(cluster);
    const foreignBrokers = foreignBrokersOf(cluster, this.#caches, this.#options.images);
    this.#hasForeignBrokers = foreignBrokers === "unknown" || foreignBrokers.length > 0;
    const control = this.#ports.controls.ensure(objectNameOf(cluster), {
      clusterId: typeof clusterId === "string" ? clusterId : at.leftovers.clusterId,
      config: controllerConfig(acceptConfig(cluster, at.configMap).config, cluster.spec.replicas),
      backup: this.#backupOptions(cluster, at.configMap),
      moves: {
        balancing: balancingOptionsOf(cluster.spec.balancing),
        isPaused: isPaused(cluster),
        isRolling: wasRolling(cluster) || wasReplacing(cluster),
        regularBrokers: cluster.spec.replicas,
      },
      tenancy: tenancyOf(withRecordedLimits(cluster, securityRecordIn(this.#tokenSecret))),
      generation: cluster.metadata.generation,
      countsByNode: cluster.spec.brokersPerNode !== undefined,
      tokens: at.tokens,
      isTlsOnly: this.#podsOf(cluster)?.every((pod) => pod.lacksCertificate !== true) === true,
      metadataOwner: isDeletedWithCluster(cluster) ? owner : null,
      isPaused: isPaused(cluster),
      size: { partitions: partitionCountOf(cluster), brokers: cluster.spec.replicas },
      clientDnsCacheMs: this.#options.clientDnsCacheMs,
      foreignBrokers,
      restart: cluster.metadata.annotations?.[RESTART_CONTROLLER_ANNOTATION],
    });
    if (this.#control === control) return;
    this.#unsubscribe();
    this.#control = control;
    this.#unsubscribe = control.subscribe(this.#options.onClusterUpdate);
  }
}

/** The current token first, then the previous one, which brokers may still show. */
function tokensIn(secret: KubernetesObject | null): readonly string[] | null {
  const read = (key: string): string => secretText(secret, key)?.trim() ?? "";
  const tokens = [...new Set([read("current"), read("previous")])].filter((token) => token !== "");
  return tokens.length === 0 ? null : tokens;
}
