import type { V1PodDisruptionBudget, V1StatefulSet } from "@kubernetes/client-node";
import { type Failed, fieldsOf } from "../../operator/ports/kubernetes.ts";
import type { OwnedKind } from "../../operator/reconcilers/caches.ts";
import { amount } from "../../operator/reconcilers/cluster/plans/storage-plan.ts";
import { SimulatedAdmission } from "../../operator/reconcilers/cluster/volumes/testing/simulated-admission.ts";
import { SimulatedAutoscaler } from "../../operator/reconcilers/cluster/volumes/testing/simulated-autoscaler.ts";
import { ZONE_KEY } from "../../operator/reconcilers/cluster/volumes/testing/simulated-nodes.ts";
import { VolumeWorld } from "../../operator/reconcilers/cluster/volumes/testing/volume-world.ts";
import type { ClusterSpec } from "../../operator/resources/cluster.ts";
import { Administrator } from "./administrator.ts";
import { followAdvice } from "./advice.ts";
import { deleteClaimAndPod, failDisk } from "./lost-disks.ts";
import { differencesOf, type State, type Violation } from "./properties.ts";
import { type Event, LAGGING_KINDS, MAX_SIZE, MISTYPED, type Scenario, type Setup, ZONES } from "./scenario.ts";
import { checkAdvice, checkStall, checkWarnings, isExpanding } from "./status-checks.ts";
import { checkWrites } from "./write-checks.ts";

const PVC = "PersistentVolumeClaim";
const UNREACHABLE: Failed = { kind: "unreachable", status: 0, message: "connection refused" };
/** Longer than the operator's resync interval, and than the delay before replicas move back. */
const QUIET_SECONDS = 35;
/** Ends a run in which the operator repeats its steps forever. */
const SETTLE_SECONDS_MAX = 900;
/** A Cluster must stay at its spec for this long. */
const STABLE_SECONDS = 5;
/** The operator may take this long to report an expansion that makes no progress. */
const RESIZE_REPORT_SECONDS = 630;
const SHORT_PROBATION = { "broker.demotion.probation.ms": "10000" };
const SLOW_DISK_MS = 2000;

function specOf({ storageClass, nodes, brokersPerNode, hasRacks, grows }: Setup): ClusterSpec {
  return {
    image: "tidemark:1",
    replicas: nodes * (brokersPerNode ?? 1),
    storage: { storageClass, size: "2Gi", ...(grows && { maxSize: MAX_SIZE }) },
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
  readonly #admission: SimulatedAdmission;
  readonly #administrator: Administrator;
  readonly #autoscaler: SimulatedAutoscaler | null;
  #violation: Violation | null = null;
  #seconds = 0;
  #outageEndSeconds = 0;
  #slowDiskEndSeconds = 0;
  readonly #lagEndSeconds = new Map<OwnedKind, number>();
  #lastChange = { seconds: 0, summary: "" };

  constructor(scenario: Scenario) {
    this.#scenario = scenario;
    this.#world = VolumeWorld.empty(scenario.setup.healsLate ? 600_000 : 5000, SHORT_PROBATION);
    this.#administrator = new Administrator(this.#world, specOf(scenario.setup));
    checkWrites(
      this.#world,
      () => this.#state,
      (violation) => (this.#violation ??= violation),
    );
    this.#admission = new SimulatedAdmission(this.#world.kubernetes);
    this.#autoscaler = scenario.setup.hasAutoscaler ? new SimulatedAutoscaler(this.#world) : null;
  }

  get #state(): State {
    const { manifest } = this.#administrator;
    return { world: this.#world, admission: this.#admission, setup: this.#scenario.setup, manifest };
  }

  async execute(): Promise<Violation | null> {
    await this.#start();
    for (const event of this.#scenario.events) {
      if (this.#violation !== null) return this.#violation;
      this.#log(JSON.stringify(event));
      await this.#play(event);
      // No operator can foresee an event between its last read and its next write.
      await this.#world.clock.advance(0);
    }
    const violation = (await this.#settle()) ? checkWarnings(this.#state) : await this.#checkStall();
    this.#violation ??= violation ?? checkAdvice(this.#state);
    if (this.#violation !== null) return this.#violation;
    this.#log("the administrator corrects the spec, lifts the restrictions, and provides nodes");
    this.#administrator.correct();
    this.#lift();
    if (await this.#settle(() => followAdvice(this.#state, this.#administrator))) return this.#violation;
    return this.#violation ?? { property: "converges", text: differencesOf(this.#state).join("; ") };
  }

  async #checkStall(): Promise<Violation | null> {
    const violation = checkStall(this.#state);
    if (violation === null || this.#violation !== null || !isExpanding(this.#world)) return violation;
    await this.#pass(RESIZE_REPORT_SECONDS);
    return checkStall(this.#state);
  }

  async #start(): Promise<void> {
    const { world, setup } = this.#state;
    const spec = specOf(setup);
    // Rolls and evictions take brokers out of ISRs.
    for (let broker = 0; broker < 100; broker++) world.stopped.add(broker);
    world.nodes.volumeBytesMax = amount(MISTYPED.hugeSize) / 2;
    world.onViolation = (text) => (this.#violation ??= { property: "kept", text });
    world.nodes.reportsInfeasibleSizes = true;
    world.nodes.terminationMs = 1000 * (setup.terminationSeconds ?? 0);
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
      case "maxSize":
        if (!event.isSet) return this.#administrator.removeMaxSize();
        return this.#administrator.edit({ storage: { maxSize: MAX_SIZE } });
      case "demote":
        return this.#administrator.edit({ demotedBrokers: [...event.brokers] });
      case "revert":
        return this.#administrator.revert();
      case "fill":
        return this.#fill();
      case "loseDisk":
        if (!failDisk(world, event.broker)) return;
        if (event.remedy === "annotate") return this.#administrator.replaceVolume(event.broker);
        return deleteClaimAndPod(world, event.broker);
      case "slowDisk":
        world.brokers.diskWaitsMs.set(event.broker, SLOW_DISK_MS);
        this.#slowDiskEndSeconds = this.#seconds + event.seconds;
        return;
      case "quota": {
        const spare = event.resource === "requests.storage" ? event.spare * amount("1Gi") : event.spare;
        this.#admission.quota.set(event.resource, Math.max(0, this.#admission.usage(event.resource) + spare));
        return;
      }
      case "restrict":
        this.#admission.restrictions.add(event.restriction);
        return;
      case "rateLimit":
        world.nodes.rateLimit = event.mode;
        return;
      case "lift":
        return this.#lift();
      case "lag":
        for (const kind of event.kinds) this.#lagEndSeconds.set(kind, this.#seconds + event.seconds);
        for (const kind of event.kinds) world.kubernetes.pauseWatches(kind);
        return;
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

  #fill(): void {
    const { brokers, nodes } = this.#world;
    const capacities = nodes.claims.flatMap(({ capacity }) => amount(capacity) || []);
    if (capacities.length === 0) return;
    const partitionBytes = Math.floor((0.8 * Math.min(...capacities)) / brokers.rows.length);
    brokers.partitionBytes = Math.max(brokers.partitionBytes, partitionBytes);
  }

  #lift(): void {
    this.#admission.liftAll();
    this.#world.nodes.rateLimit = null;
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
    if (isAllowed) kubernetes.remove({ kind: "Pod", namespace: "apps", name: `shop-broker-${broker}` });
  }

  /** @returns whether the Cluster has reached its spec. Otherwise it has stalled. */
  async #settle(everySecond?: () => void): Promise<boolean> {
    const startSeconds = this.#seconds;
    while (this.#violation === null && this.#seconds - startSeconds < SETTLE_SECONDS_MAX) {
      everySecond?.();
      await this.#pass(1);
      const faultEnds = [this.#outageEndSeconds, this.#slowDiskEndSeconds, ...this.#lagEndSeconds.values()];
      const quietSeconds = this.#seconds - Math.max(startSeconds, this.#lastChange.seconds, ...faultEnds);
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
      this.#endFaults();
      this.#administrator.tidy();
      this.#autoscaler?.run();
      await world.pass(500);
      const pods = world.nodes.pods.map(({ broker, node, image }) => `${broker}@${node}${image?.replace(/^\w+/, "")}`);
      const demoted = [...world.brokers.cluster.metadata.state.brokers].flatMap(([id, { demotion }]) =>
        demotion === undefined ? [] : `; ${id} is demoted`,
      );
      const summary = `${pods.join(" ")}; ${world.volumes}; ${world.assignments.join(" ")}${demoted.join("")}`;
      if (summary !== this.#lastChange.summary) this.#lastChange = { seconds: this.#seconds, summary };
      this.#log(`${summary}; ${world.state()}`);
    }
  }

  #endFaults(): void {
    const { kubernetes, brokers } = this.#world;
    if (this.#seconds >= this.#outageEndSeconds) kubernetes.failures.clear();
    if (this.#seconds >= this.#slowDiskEndSeconds) {
      for (const broker of brokers.diskWaitsMs.keys()) brokers.diskWaitsMs.set(broker, 0);
    }
    for (const kind of LAGGING_KINDS) {
      if (this.#seconds < (this.#lagEndSeconds.get(kind) ?? 0)) continue;
      kubernetes.resumeWatches(kind);
      if (this.#scenario.setup.hasSlowWatches) kubernetes.pauseWatches(kind);
    }
  }

  #log(line: string): void {
    if (this.trace.at(-1)?.endsWith(line) !== true) this.trace.push(`${this.#seconds} s: ${line}`);
  }
}
