import type { V1PodDisruptionBudget, V1StatefulSet } from "@kubernetes/client-node";
import { type Failed, fieldsOf } from "../../operator/ports/kubernetes.ts";
import { amount, claimOf } from "../../operator/reconcilers/cluster/plans/storage-plan.ts";
import { SimulatedAutoscaler } from "../../operator/reconcilers/cluster/volumes/testing/simulated-autoscaler.ts";
import { ZONE_KEY } from "../../operator/reconcilers/cluster/volumes/testing/simulated-nodes.ts";
import { forbidden, VolumeWorld } from "../../operator/reconcilers/cluster/volumes/testing/volume-world.ts";
import type { ClusterSpec } from "../../operator/resources/cluster.ts";
import { ordinalOf } from "../../operator/specs/naming.ts";
import { Administrator } from "./administrator.ts";
import {
  checkDeletion,
  checkReplicas,
  checkStall,
  differencesOf,
  fullZonesOf,
  type State,
  shutOutNodesOf,
  statusOf,
  unusedClaimsOf,
  type Violation,
} from "./properties.ts";
import { type Event, MISTYPED, type Scenario, type Setup, ZONES } from "./scenario.ts";

const PVC = "PersistentVolumeClaim";
const UNREACHABLE: Failed = { kind: "unreachable", status: 0, message: "connection refused" };
/** Longer than the operator's resync interval, and than the delay before replicas move back. */
const QUIET_SECONDS = 35;
/** Ends a run in which the operator repeats its steps forever. */
const SETTLE_SECONDS_MAX = 900;
/** A Cluster must stay at its spec for this long. */
const STABLE_SECONDS = 5;

function specOf({ storageClass, nodes, brokersPerNode, hasRacks, grows }: Setup): ClusterSpec {
  return {
    image: "tidemark:1",
    replicas: nodes * (brokersPerNode ?? 1),
    storage: { storageClass, size: "2Gi", ...(grows && { maxSize: "200Gi" }) },
    ...(brokersPerNode && { brokersPerNode }),
    ...(hasRacks && { rack: { topologyKey: ZONE_KEY } }),
  };
}

/** Plays one scenario on the real reconcilers and controller. The result depends only on the scenario. */
export class Run {
  /** Events, and every change of the pods, the PVCs, the replicas and the status. */
  readonly trace: string[] = [];
  readonly #scenario: Scenario;
  readonly #world: VolumeWorld;
  readonly #administrator: Administrator;
  readonly #autoscaler: SimulatedAutoscaler | null;
  #violation: Violation | null = null;
  #seconds = 0;
  #outageEndSeconds = 0;
  #lastChange = { seconds: 0, summary: "" };

  constructor(scenario: Scenario) {
    this.#scenario = scenario;
    this.#world = VolumeWorld.empty(scenario.setup.healsLate ? 600_000 : 5000);
    this.#administrator = new Administrator(this.#world, specOf(scenario.setup));
    this.#autoscaler = scenario.setup.hasAutoscaler ? new SimulatedAutoscaler(this.#world) : null;
  }

  get #state(): State {
    return { world: this.#world, setup: this.#scenario.setup, manifest: this.#administrator.manifest };
  }

  async execute(): Promise<Violation | null> {
    await this.#start();
    for (const event of this.#scenario.events) {
      if (this.#violation !== null) return this.#violation;
      this.#log(JSON.stringify(event));
      await this.#play(event);
    }
    if (!(await this.#settle())) this.#violation ??= checkStall(this.#state);
    if (this.#violation !== null) return this.#violation;
    this.#log("the administrator corrects the spec, and provides nodes");
    this.#administrator.correct();
    if (await this.#settle(() => this.#assist())) return this.#violation;
    return this.#violation ?? { property: "converges", text: differencesOf(this.#state).join("; ") };
  }

  async #start(): Promise<void> {
    const { world, setup } = this.#state;
    const spec = specOf(setup);
    // Rolls and evictions take brokers out of ISRs.
    for (let broker = 0; broker < 100; broker++) world.stopped.add(broker);
    world.nodes.volumeBytesMax = amount(MISTYPED.hugeSize) / 2;
    world.onViolation = (text) => (this.#violation ??= { property: "kept", text });
    this.#interceptWrites();
    if (setup.isRestored) for (let broker = 0; broker < spec.replicas; broker++) this.#restoreClaim(broker);
    const zones = ZONES.slice(0, setup.nodes);
    const perNode = setup.brokersPerNode ?? 1;
    const firsts = zones.map((_, index) => index * perNode);
    const lasts = firsts.map((broker) => broker + perNode - 1).reverse();
    const assignments = [firsts, lasts, firsts.slice(-2), lasts.slice(0, 1)];
    await world.create({ spec, nodes: zones.map((zone) => `${zone}1`), assignments });
    if (setup.hasSpareNodes) for (const zone of [...zones, ...zones]) world.nodes.addIn(zone);
    // Brokers report the sizes of the new partitions.
    await this.#pass(6);
  }

  #restoreClaim(broker: number): void {
    this.#world.kubernetes.put({
      apiVersion: "v1",
      kind: PVC,
      metadata: { name: `data-shop-broker-${broker}`, namespace: "apps" },
      spec: {
        dataSource: { kind: "VolumeSnapshot", name: `snapshot-${broker}` },
        resources: { requests: { storage: "2Gi" } },
        storageClassName: "default",
      },
    });
  }

  /** Checks each deletion of a PVC and each write of the StatefulSet, and rejects the expansion of local volumes. */
  #interceptWrites(): void {
    const { kubernetes } = this.#world;
    const [remove, patch] = [kubernetes.remove.bind(kubernetes), kubernetes.patch.bind(kubernetes)];
    const { admit } = kubernetes;
    kubernetes.admit = (object) => {
      const replicas =
        object.metadata.name === "shop-broker" ? fieldsOf<V1StatefulSet>(object).spec?.replicas : undefined;
      if (replicas !== undefined) this.#violation ??= checkReplicas(this.#state, replicas);
      return admit(object);
    };
    kubernetes.remove = (reference) => {
      const claim = reference.kind === PVC ? kubernetes.see(PVC, reference.name) : null;
      if (claim !== null) this.#violation ??= checkDeletion(this.#state, claimOf(claim));
      remove(reference);
    };
    kubernetes.patch = async (reference, change, options) => {
      const claim = reference.kind === PVC && "spec" in change ? kubernetes.see(PVC, reference.name) : null;
      if (claim === null || claimOf(claim).storageClass !== "local") return patch(reference, change, options);
      return forbidden("the storageclass that provisions the pvc must support resize");
    };
  }

  async #play(event: Event): Promise<void> {
    const { world, setup } = this.#state;
    switch (event.kind) {
      case "image":
        return this.#administrator.edit({ image: event.image });
      case "storage":
        return this.#administrator.edit({ storage: event.storage });
      case "scale":
        return this.#administrator.edit({ replicas: (setup.nodes + event.extraNodes) * (setup.brokersPerNode ?? 1) });
      case "retire": {
        const pods = world.nodes.pods.filter(({ broker, node }) => event.brokers.includes(broker) && node !== "");
        const retired = [...new Set(pods.map(({ node }) => node)), ...(event.isMistyped ? [MISTYPED.node] : [])];
        return this.#administrator.edit({ retired });
      }
      case "revert":
        return this.#administrator.revert();
      case "fill": {
        const smallest = Math.min(...world.nodes.claims.flatMap(({ capacity }) => amount(capacity) || []));
        world.brokers.partitionBytes = Math.floor((0.8 * smallest) / world.brokers.rows.length);
        return;
      }
      case "evict":
        return this.#evict(event.broker);
      case "restartOperator":
        return world.takeOver();
      case "outage":
        for (const call of event.calls) world.kubernetes.failures.set(call, UNREACHABLE);
        this.#outageEndSeconds = this.#seconds + event.seconds;
        return;
      case "agePods":
        return world.nodes.ageWaitingPods();
      case "wait":
        return this.#pass(event.seconds);
    }
  }

  /** The Eviction API rejects an eviction unless every PodDisruptionBudget that selects the pod allows it. */
  #evict(broker: number): void {
    const { kubernetes, nodes } = this.#world;
    const replicas = fieldsOf<V1StatefulSet>(kubernetes.see("StatefulSet", "shop-broker")).spec?.replicas ?? Infinity;
    const budgets = kubernetes.all("PodDisruptionBudget").map((one) => fieldsOf<V1PodDisruptionBudget>(one).spec);
    const isAllowed = budgets.every(({ maxUnavailable, selector } = {}) => {
      const selected = nodes.pods.filter(({ name }) =>
        (selector?.matchExpressions ?? []).every(
          ({ operator, values }) => values?.includes(name) === (operator === "In"),
        ),
      );
      const unavailable = replicas - selected.filter(({ isReady }) => isReady).length;
      return unavailable < Number(maxUnavailable) || !selected.some((pod) => pod.broker === broker);
    });
    if (isAllowed) nodes.deletePod(broker);
  }

  /** Keeps a node free in each zone, and follows the advice to uncordon a node or to delete an unused PVC. */
  #assist(): void {
    const { world, manifest } = this.#state;
    if (this.#autoscaler === null) for (const zone of fullZonesOf(world)) world.nodes.addIn(zone);
    world.nodes.cordon(world.nodes.schedulable.filter((node) => manifest.retired.includes(node)));
    if (statusOf(world).includes("uncordon")) world.nodes.add(shutOutNodesOf(world));
    for (const { name } of unusedClaimsOf(this.#state)) {
      if (statusOf(world).includes(`${name} belongs to no broker`)) world.nodes.deleteClaim(ordinalOf(name)!);
    }
  }

  /** @returns whether the Cluster has reached its spec. Otherwise it has stalled. */
  async #settle(everySecond?: () => void): Promise<boolean> {
    const startSeconds = this.#seconds;
    while (this.#violation === null && this.#seconds - startSeconds < SETTLE_SECONDS_MAX) {
      everySecond?.();
      await this.#pass(1);
      const quietSeconds = this.#seconds - Math.max(startSeconds, this.#lastChange.seconds, this.#outageEndSeconds);
      const isCheckDue = quietSeconds >= STABLE_SECONDS && quietSeconds % STABLE_SECONDS < 1;
      if (isCheckDue && differencesOf(this.#state).length === 0) return true;
      if (Math.floor(quietSeconds) === QUIET_SECONDS) this.#world.nodes.ageWaitingPods();
      if (quietSeconds >= 2 * QUIET_SECONDS) return false;
    }
    this.#violation ??= { property: "converges", text: "the Cluster never stops changing" };
    return false;
  }

  async #pass(seconds: number): Promise<void> {
    const world = this.#world;
    for (const end = this.#seconds + seconds; this.#seconds < end; this.#seconds += 0.5) {
      if (this.#seconds >= this.#outageEndSeconds) world.kubernetes.failures.clear();
      this.#autoscaler?.run();
      await world.pass(500);
      const pods = world.nodes.pods.map(({ broker, node, image }) => `${broker}@${node}${image?.replace(/^\w+/, "")}`);
      const summary = `${pods.join(" ")}; ${world.volumes}; ${world.assignments.join(" ")}`;
      if (summary !== this.#lastChange.summary) this.#lastChange = { seconds: this.#seconds, summary };
      this.#log(`${summary}; ${world.state()}`);
    }
  }

  #log(line: string): void {
    if (this.trace.at(-1)?.endsWith(line) !== true) this.trace.push(`${this.#seconds} s: ${line}`);
  }
}
