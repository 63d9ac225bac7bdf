import { Registry } from "prom-client";
import { assert } from "#base/assert.ts";
import type { Logger } from "#base/logging.ts";
import type { ControllerStatus } from "#contract/controller-status.ts";
import {
  LeaseElection,
  type LeaseObject,
  type LeaseRead,
  type LeaseWatch,
  type LeaseWrite,
  type ReadLease,
} from "../../operator/adapters/kubernetes/lease-election.ts";
import { DEFAULT_LEASE_TIMING, type LeaseRecord } from "../../operator/adapters/kubernetes/lease-state.ts";
import type { ControllerHost } from "../../operator/hosting/controller-host.ts";
import { hostInOneThread, storesWith } from "../../operator/hosting/testing/host.ts";
import { OperatorMetrics } from "../../operator/metrics.ts";
import type { Kubernetes, ObjectName } from "../../operator/ports/kubernetes.ts";
import { Caches } from "../../operator/reconcilers/caches.ts";
import { protectionStates } from "../../operator/reconcilers/cluster/security/protection-states.ts";
import { CONTROLLERS, type Reconcilers, startReconcilers } from "../../operator/reconcilers/start.ts";
import { fakeIssuer } from "../../operator/reconcilers/testing/fake-issuer.ts";
import { OPERATOR_SERVICE } from "../../operator/specs/broker-json.ts";
import type { SimulatedNetwork } from "../simulation/world/network.ts";
import type { SimulatedProcess } from "../simulation/world/process.ts";
import type { SeededRandom } from "../harness/random.ts";
import type { SimulatedStore } from "../simulation/world/store.ts";
import type { Sample } from "./prometheus.ts";

export const OPERATOR_NAMESPACE = "system";
const PORT = 8080;
const SETTINGS = {
  image: "operator:1",
  brokerImage: "tidemark:1",
  namespace: OPERATOR_NAMESPACE,
  brokerUser: "fixed",
  version: "1.2.3",
  security: "Open",
  domain: "cluster.local",
  clientDnsCacheMs: 35_000,
} as const;

interface OperatorPorts {
  readonly process: SimulatedProcess;
  readonly network: SimulatedNetwork;
  readonly store: SimulatedStore;
  readonly kubernetes: Kubernetes;
  readonly lease: LeaseObject;
  readonly random: SeededRandom;
  readonly logger: Logger;
}

/** The only operator pod: real election, controllers, reconcilers and metrics on simulated ports. */
export class OperatorPod {
  readonly process: SimulatedProcess;
  readonly host: ControllerHost;
  readonly #registry = new Registry();
  readonly #metrics: OperatorMetrics;
  #reconcilers: Reconcilers | null = null;

  constructor({ process, network, store, kubernetes, lease, random, logger }: OperatorPorts) {
    const { clock } = process;
    const address = { host: process.name, port: PORT };
    const stores = storesWith(() => ({ ...store.portOf(process), uid: store.identity }));
    const networkOf = () => network.portOf(process);
    const host = hostInOneThread({ clock, random, logger, networkOf, storesFor: () => stores }, { address });
    const caches = new Caches(kubernetes, []);
    this.process = process;
    this.host = host;
    this.#metrics = new OperatorMetrics(
      {
        isLeader: () => election.isCertain,
        clusters: () => host.measured(),
        resources: (kind) => caches.resources(kind),
        protections: () => protectionStates(caches),
        memoryShare: () => 0.5,
        watchStalenessMs: () => caches.stalenessMs(),
        queueDepths: () => this.#reconcilers?.queueDepths() ?? [],
      },
      { registry: this.#registry, controllers: CONTROLLERS },
    );
    const service = { host: `${OPERATOR_SERVICE}.${OPERATOR_NAMESPACE}.svc`, port: PORT };
    network.alias(service.host, process.host);
    for (const one of [address, service]) network.listen(one, { kind: "http", process, server: host.exchangeServer });
    process.onEnd = () => {
      network.processEnded(process);
      caches.stop();
    };
    const onElected = (): void => {
      host.activate();
      this.#reconcilers = startReconcilers(
        { clock, random, logger, kubernetes, controls: host, meter: this.#metrics, issuer: fakeIssuer(clock) },
        { caches, namespaces: [], settings: SETTINGS },
      );
    };
    const handlers = { onElected, onLost: () => assert(false, "the only operator keeps the Lease") };
    const election: LeaseElection = new LeaseElection(
      { clock, logger, lease, isListening: async () => false },
      { identity: process.name, address: `${address.host}:${PORT}`, timing: DEFAULT_LEASE_TIMING, handlers },
    );
    election.start();
  }

  /** What the controller sends to `tidemark status`. */
  async status({ namespace, name }: ObjectName): Promise<ControllerStatus | null> {
    const page = this.host.pageAt(`/clusters/${namespace}/${name}/v1/status`);
    return "pieces" in page ? (JSON.parse((await Array.fromAsync(page.pieces)).join("")) as ControllerStatus) : null;
  }

  async scrape(): Promise<Sample[]> {
    // This call refreshes the values. Its text is not read, because formatting yields to the real event loop.
    await this.#metrics.pieces();
    const families = await this.#registry.getMetricsAsJSON();
    return families.flatMap(({ name, values }) =>
      values.map((one) => ({ ...one, name: "metricName" in one ? String(one.metricName) : name })),
    );
  }
}

/** The operator's Lease. One operator runs at a time, so writes never conflict. */
export class SimulatedLease implements LeaseObject {
  isReachable = true;
  #lease: ReadLease | null = null;

  async read(): Promise<LeaseRead> {
    return this.isReachable ? { kind: "read", lease: this.#lease } : { kind: "unreachable", reason: "no API server" };
  }

  async write(record: LeaseRecord): Promise<LeaseWrite> {
    this.#lease = { record, token: null };
    return { kind: "written" };
  }

  watch(): LeaseWatch {
    return { isFree: Promise.resolve(false), close() {} };
  }
}
