import { nodeRandom } from "#adapters/node-random.ts";
import { VERSION } from "#adapters/version.ts";
import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import { certificateIssuer } from "./adapters/certificate-issuer.ts";
import type { ApiClient } from "./adapters/kubernetes/api-client.ts";
import { KubernetesObjects } from "./adapters/kubernetes/objects.ts";
import { clusterDomain } from "#adapters/cluster-domain.ts";
import type { ClusterControls } from "./ports/cluster-control.ts";
import { type Kubernetes, objectNameOf } from "./ports/kubernetes.ts";
import { Caches } from "./reconcilers/caches.ts";
import { blockEvictions } from "./reconcilers/cluster/block-evictions.ts";
import { brokerPodOf } from "./reconcilers/cluster/observation/pods.ts";
import type { ReconcileMeter } from "./reconcilers/ports.ts";
import type { SecurityLevel } from "./resources/cluster-security.ts";
import { BROKER_HTTP_PORT } from "./resources/listeners.ts";
import { type Reconcilers, startReconcilers as start } from "./reconcilers/start.ts";

export { CONTROLLERS, type Reconcilers } from "./reconcilers/start.ts";

/** All that reconcilers are composed from. */
export interface Composition {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly client: ApiClient;
  readonly controls: ClusterControls;
  /** What the metadata store does not fence is written only while this is certain. */
  readonly election: { readonly isCertain: boolean };
  readonly options: {
    readonly podNamespace: string;
    readonly watchNamespaces: readonly string[];
    readonly image: string;
    readonly brokerImage: string;
    readonly brokerUser: "fixed" | "platform";
    readonly clusterSecurity: SecurityLevel;
    readonly clientDnsCacheMs: number;
  };
  /** Told of every look at an object. */
  readonly meter: ReconcileMeter;
}

/** Watches from the start of the process on, and reconciles while asked to. */
export class ReconcilerHost {
  readonly caches: Caches;
  readonly #composition: Composition;
  readonly #kubernetes: Kubernetes;
  #running: Reconcilers | null = null;

  constructor(composition: Composition) {
    const { clock, logger, client, election, options } = composition;
    this.#composition = composition;
    const mayWrite = (): boolean => election.isCertain;
    this.#kubernetes = new KubernetesObjects({ clock, random: nodeRandom, logger, client, mayWrite });
    this.caches = new Caches(this.#kubernetes, options.watchNamespaces);
  }

  queueDepths(): Iterable<readonly [controller: string, depth: number]> {
    return this.#running?.queueDepths() ?? [];
  }

  /** `host:port` of every broker's HTTP port, from the caches. */
  brokerAddresses(): string[] {
    const pods = this.caches.clusters.list().flatMap((cluster) => this.caches.of("Pod", objectNameOf(cluster)));
    const hosts = pods.map((pod) => brokerPodOf(pod)?.podIp ?? "");
    return hosts.filter((host) => host !== "").map((host) => `${host}:${BROKER_HTTP_PORT}`);
  }

  /** Keeps Kubernetes as its Clusters and Topics ask for, until stopped. Only for the holder of the Lease. */
  start(): void {
    const { clock, logger, controls, options, meter } = this.#composition;
    this.#running = start(
      { clock, random: nodeRandom, logger, meter, kubernetes: this.#kubernetes, controls, issuer: certificateIssuer },
      {
        caches: this.caches,
        namespaces: options.watchNamespaces,
        settings: {
          image: options.image,
          brokerImage: options.brokerImage,
          brokerUser: options.brokerUser,
          namespace: options.podNamespace,
          version: VERSION,
          security: options.clusterSecurity,
          clientDnsCacheMs: options.clientDnsCacheMs,
          domain: clusterDomain(),
        },
      },
    );
  }

  /** For the shutdown of the process, after `stop`. A standby does nothing. */
  async blockEvictions(): Promise<void> {
    const { election, logger } = this.#composition;
    if (election.isCertain) await blockEvictions({ kubernetes: this.#kubernetes, logger }, this.caches);
  }

  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = null;
    await running?.stop();
  }
}
