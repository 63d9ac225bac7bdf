import { assert } from "#base/assert.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import type { ExchangeServer } from "#ports/network.ts";
import { MemoryMetadata, MemoryStore } from "../../controller/testing/memory-store.ts";
import type { ControllerHost } from "../../operator/hosting/controller-host.ts";
import { hostInOneThread, storesWith } from "../../operator/hosting/testing/host.ts";
import type { ClusterSpec } from "../../operator/resources/cluster.ts";
import type { startReconcilers } from "../../operator/reconcilers/start.ts";
import { clusterObject, World } from "../../operator/reconcilers/testing/world.ts";
import { type BrokerProcess, SimulatedBrokers } from "./simulated-brokers.ts";

const SHOP = { namespace: "apps", name: "shop" };

/** The code of an operator. A released checkout has its own. */
export interface OperatorCode {
  readonly hostInOneThread: typeof hostInOneThread;
  readonly startReconcilers: typeof startReconcilers;
}

type HostParts = Pick<HostedWorld, "clock" | "metadata" | "brokers">;

function activeHost({ clock, metadata, brokers }: HostParts, create: OperatorCode["hostInOneThread"]): ControllerHost {
  let ids = 0;
  const host = create({
    clock,
    random: { next: () => 0, id: () => (++ids).toString(16).padStart(32, "0") },
    logger: silent,
    networkOf: () => brokers.network,
    storesFor: () => storesWith(() => new MemoryStore({ clock }, { metadata })),
  });
  host.activate();
  return host;
}

/**
 * The operator with the real controller of Cluster `shop`, on a simulated Kubernetes. Every ready pod runs a simulated
 * broker; `setPod` with any other fate kills it.
 */
export class HostedWorld extends World {
  /** What the controller has committed. */
  readonly metadata: MemoryMetadata;
  readonly brokers: SimulatedBrokers;
  host: ControllerHost;

  constructor() {
    const clock = new FakeClock();
    const metadata = new MemoryMetadata();
    const brokers = new SimulatedBrokers(clock, metadata);
    const host = activeHost({ clock, metadata, brokers }, hostInOneThread);
    super([], undefined, { clock, controls: host });
    this.metadata = metadata;
    this.brokers = brokers;
    this.host = host;
    this.nodeOf = (pod) => `node-of-${pod}`;
  }

  override async start(spec: Partial<ClusterSpec> = {}): Promise<void> {
    this.kubernetes.put(clusterObject(spec));
    await this.pass();
  }

  override async takeOver(): Promise<void> {
    await this.stop();
    this.host.activate();
    await super.takeOver();
  }

  /** An upgrade or a rollback of the operator. `takeOver` must not follow, because it starts the first operator. */
  async replaceOperator(code: OperatorCode): Promise<void> {
    await this.stop();
    this.host = activeHost(this, code.hostInOneThread);
    const { clock, kubernetes, issuer, caches, settings, host: controls } = this;
    const random = { next: () => 0.5, id: () => "f".repeat(32) };
    const ports = { clock, kubernetes, controls, meter: { reconciled() {} }, random, issuer, logger: silent };
    this.reconcilers = code.startReconcilers(ports, { caches, namespaces: [], settings });
  }

  /** The operator loses the Lease. */
  async stop(): Promise<void> {
    await Promise.all([this.reconcilers.stop(), this.host.deactivate()]);
  }

  /** A request of a client, such as `tidemark reassign`. */
  admin(request: AdminRequest): Promise<AdminResponse> {
    const control = this.host.get(SHOP);
    assert(control !== null, "the Cluster has a controller");
    return control.admin(request);
  }

  override runKubernetes(): void {
    super.runKubernetes();
    this.brokers.run(this.#processes());
    const { exchangeServer } = this.host;
    // A broker that is rejected dials again in the next round.
    const onExchange: ExchangeServer["onExchange"] = (path, accept) =>
      exchangeServer.onExchange(`/clusters/${SHOP.namespace}/${SHOP.name}${path}`, accept, () => {});
    this.brokers.act({ ...exchangeServer, onExchange });
  }

  #processes(): Map<number, BrokerProcess> {
    const processes = new Map<number, BrokerProcess>();
    for (const { metadata, status } of this.kubernetes.all("Pod")) {
      const [ready] = (status as { conditions: { status: string; lastTransitionTime: string }[] }).conditions;
      const ordinal = /^shop-broker-(\d+)$/.exec(metadata.name)?.[1];
      const claim = this.kubernetes.see("PersistentVolumeClaim", `data-${metadata.name}`);
      if (ordinal === undefined || claim === null || ready?.status !== "True") continue;
      const incarnation = `${metadata.uid} ${ready.lastTransitionTime}`;
      processes.set(Number(ordinal), { incarnation, storageId: `disk-${claim.metadata.uid}` });
    }
    return processes;
  }
}
