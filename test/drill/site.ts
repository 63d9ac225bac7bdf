import { assert } from "#base/assert.ts";
import type { Clock } from "#base/clock.ts";
import { type Logger, silent } from "#base/logging.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import type { ControllerStatus } from "#contract/controller-status.ts";
import { podOptions } from "../../broker/process/pod-options.ts";
import { statusReport } from "../../cli/status.ts";
import { dataOf, type KubernetesObject } from "../../operator/ports/kubernetes.ts";
import { brokerPodOf } from "../../operator/reconcilers/cluster/observation/pods.ts";
import { FakePlatform } from "../../operator/reconcilers/testing/fake-platform.ts";
import type { ClusterSpec } from "../../operator/resources/cluster.ts";
import { configKeyOf } from "../../operator/specs/broker-json.ts";
import { namesOf } from "../../operator/specs/naming.ts";
import { SimulatedNetwork } from "../simulation/world/network.ts";
import { Machine, SimulatedProcess } from "../simulation/world/process.ts";
import { SeededRandom } from "../harness/random.ts";
import { Scheduler } from "../simulation/world/scheduler.ts";
import { SimulatedStore } from "../simulation/world/store.ts";
import { BrokerPod, ClaimedVolume } from "./broker-pod.ts";
import { OPERATOR_NAMESPACE, OperatorPod, SimulatedLease } from "./operator-pod.ts";
import { Prometheus, SCRAPE_INTERVAL_MS, type Target } from "./prometheus.ts";

const CLUSTER = { namespace: "apps", name: "shop" };
const KUBELET_INTERVAL_MS = 1000;
/** An image whose pull fails. */
export const MISSING_IMAGE = "tidemark:missing";
const API_VERBS = ["get", "apply", "release", "status", "create", "patch", "delete"];

/**
 * The operator, one Cluster with its brokers, and Prometheus, in simulated time. Time passes only inside `pass` and
 * `wait`, which must not be called from a promise callback (see `Scheduler`).
 */
export class Site extends FakePlatform {
  readonly clock: Clock;
  readonly network: SimulatedNetwork;
  readonly prometheus = new Prometheus();
  /** The process of the Kafka client. */
  readonly client: SimulatedProcess;
  /** Running containers, by broker id. */
  readonly brokers = new Map<number, BrokerPod>();
  /** Called once a second. */
  onTick: () => void = () => {};
  readonly #random: SeededRandom;
  readonly #scheduler: Scheduler;
  readonly #store: SimulatedStore;
  readonly #lease = new SimulatedLease();
  readonly #isTraced: boolean;
  /** By the uid of the claim. */
  readonly #volumes = new Map<string, ClaimedVolume>();
  readonly #crashing = new Set<number>();
  /** By the uid of the pod: the state in its status. */
  readonly #podStates = new Map<string, string>();
  #operator: OperatorPod | null = null;
  #starts = 0;
  #ticks = 0;

  constructor({ seed, isTraced }: { seed: number; isTraced: boolean }) {
    super();
    this.#random = new SeededRandom(seed, "drill");
    this.#isTraced = isTraced;
    this.#scheduler = new Scheduler(this.#random.split("scheduler"));
    this.network = new SimulatedNetwork(this.#scheduler, this.#random.split("network"));
    this.#store = new SimulatedStore(this.#scheduler, this.#random.split("store"));
    this.client = this.#newProcess("client");
    this.clock = this.client.clock;
    this.podFate = () => "starting";
    this.nodeOf = (pod) => `node-of-${pod}`;
  }

  /** Lets whole seconds pass. */
  pass(ms: number): void {
    for (let passedMs = 0; passedMs < ms; passedMs += KUBELET_INTERVAL_MS) {
      this.wait(new Promise<void>((resolve) => this.clock.after(KUBELET_INTERVAL_MS, resolve)));
      this.#runKubelets();
      if (++this.#ticks % (SCRAPE_INTERVAL_MS / KUBELET_INTERVAL_MS) === 0) this.prometheus.record(this.#targets());
      this.onTick();
    }
  }

  /** Runs the simulation until the promise has settled. */
  wait<Value>(promise: Promise<Value>): Value {
    let results: PromiseSettledResult<Value>[] = [];
    void Promise.allSettled([promise]).then((settled) => (results = settled));
    // An event makes the scheduler run the promise callbacks that are due.
    this.clock.soon(() => {});
    const limitMs = this.clock.monotonic() + 60_000;
    while (results[0] === undefined) {
      assert(this.#scheduler.step() && this.clock.monotonic() < limitMs, "a call returns within a minute");
    }
    if (results[0].status === "rejected") throw results[0].reason;
    return results[0].value;
  }

  startOperator(): void {
    const process = this.#newProcess(`operator-${++this.#starts}`);
    const ports = { network: this.network, kubernetes: this.kubernetes, store: this.#store, lease: this.#lease };
    this.#operator = new OperatorPod({ ...this.#portsOf(process), ...ports });
  }

  /** Every operator pod is gone. */
  stopOperator(): void {
    this.#operator?.process.end();
    this.#operator = null;
  }

  /** The metadata store and the Lease are Kubernetes objects too. Watches are not affected. */
  setApiServer(state: "up" | "down"): void {
    this.#store.mood.unreachableUntilUs = state === "up" ? 0 : Number.POSITIVE_INFINITY;
    this.#lease.isReachable = state === "up";
    const { failures } = this.kubernetes;
    failures.clear();
    if (state === "up") return;
    for (const verb of API_VERBS) failures.set(verb, { kind: "unreachable", status: 0, message: "connection refused" });
  }

  /** The broker is killed, and its container does not start again until `repair`. */
  crash(broker: number): void {
    this.#crashing.add(broker);
    this.brokers.get(broker)?.process.end();
  }

  repair(broker: number): void {
    this.#crashing.delete(broker);
  }

  volumeOf(broker: number): ClaimedVolume {
    const uid = this.kubernetes.see("PersistentVolumeClaim", `data-${podNameOf(broker)}`)?.metadata.uid ?? "";
    return this.#volumes.getOrInsertComputed(uid, () => new ClaimedVolume(this.#random.split(uid)));
  }

  /** Changes the Cluster's spec. */
  edit(spec: Partial<ClusterSpec>): void {
    const cluster = this.kubernetes.see("Cluster", CLUSTER.name)!;
    this.kubernetes.put({ ...cluster, spec: { ...(cluster["spec"] as ClusterSpec), ...spec } });
  }

  /** Sends a request to the controller, as a broker does for an admin client. */
  admin(request: AdminRequest): AdminResponse {
    return this.wait(this.#operator!.host.get(CLUSTER)!.admin(request));
  }

  /** Null without a controller. */
  controllerStatus(): ControllerStatus | null {
    return this.#operator === null ? null : this.wait(this.#operator.status(CLUSTER));
  }

  /** The output of `tidemark status`; empty without a controller. */
  statusText(): string {
    const status = this.controllerStatus();
    if (status === null) return "";
    const process = { pid: null, incarnation: null };
    const brokers = status.brokers.map(({ id }) => ({ ...process, id, kafka: "-", http: "-" }));
    const controller = { ...process, url: "-" };
    const running = { clusterId: status.clusterId, bootstrap: "-", supervisor: { pid: 1 }, controller, brokers };
    return statusReport(running, status, { data: "DIR" });
  }

  #runKubelets(): void {
    for (const [id, container] of this.brokers) {
      if (!container.process.isAlive) this.brokers.delete(id);
      else if (this.kubernetes.see("Pod", podNameOf(id))?.metadata.uid !== container.podUid) container.stop();
    }
    // A StatefulSet replaces a pod only after its containers have exited.
    if (this.brokers.values().some(({ isStopping }) => isStopping)) return;
    this.runKubernetes();
    for (const pod of this.kubernetes.all("Pod")) {
      const { name, uid = "" } = pod.metadata;
      const state = this.#runPod(pod);
      if (state !== this.#podStates.get(uid)) this.setPod(name, state);
      this.#podStates.set(uid, state);
    }
  }

  /** Starts the pod's container if it can start. @returns the pod's state, as for `podFate`. */
  #runPod(pod: KubernetesObject): string {
    const { broker, name, uid, image, configHash = "" } = brokerPodOf(pod)!;
    if (image === MISSING_IMAGE) return "ImagePullBackOff";
    if (this.#crashing.has(broker)) return "CrashLoopBackOff";
    const container = this.brokers.getOrInsertComputed(broker, () => {
      const json = dataOf(this.kubernetes.see("ConfigMap", namesOf(CLUSTER.name).configMap))[configKeyOf(configHash)];
      const options = podOptions(json ?? "", { POD_NAME: name, POD_NAMESPACE: CLUSTER.namespace, POD_IP: name }, name);
      const ports = { ...this.#portsOf(this.#newProcess(name)), network: this.network, claimed: this.volumeOf(broker) };
      return new BrokerPod(ports, options, uid);
    });
    return container.isReady ? "ready" : "starting";
  }

  /** The labels are those of the chart's PodMonitors. */
  #targets(): Target[] {
    const brokers = this.kubernetes.all("Pod").map((pod): Target => {
      const { broker, name } = brokerPodOf(pod)!;
      const job = `${OPERATOR_NAMESPACE}/tidemark-brokers`;
      const labels = { job, namespace: CLUSTER.namespace, pod: name, tidemark_cluster: CLUSTER.name };
      return { labels, samples: this.brokers.get(broker)?.scrape() ?? null };
    });
    if (this.#operator === null) return brokers;
    const job = `${OPERATOR_NAMESPACE}/tidemark-operator`;
    const labels = { job, namespace: OPERATOR_NAMESPACE, pod: this.#operator.process.name };
    return [...brokers, { labels, samples: this.wait(this.#operator.scrape()) }];
  }

  #newProcess(name: string): SimulatedProcess {
    const machine = new Machine({ name, bootId: name, skewMs: 0 });
    const process = new SimulatedProcess(this.#scheduler, { name, host: this.network.addHost(name), machine });
    process.onThrow = (cause) => {
      throw new Error(`${name} failed`, { cause });
    };
    return process;
  }

  #portsOf(process: SimulatedProcess): { process: SimulatedProcess; random: SeededRandom; logger: Logger } {
    const log = (message: string, fields?: object): void =>
      console.log((this.clock.monotonic() / 1000).toFixed(3), process.name, message, JSON.stringify(fields ?? {}));
    const logger = this.#isTraced ? { ...silent, info: log, warn: log, error: log } : silent;
    return { process, logger, random: this.#random.split(`${process.name}-${this.#scheduler.executed}`) };
  }
}

const podNameOf = (broker: number): string => `${namesOf(CLUSTER.name).statefulSet}-${broker}`;
