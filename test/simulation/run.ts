import { SimulatedBackup } from "./backup/simulated-backup.ts";
import type { SimulatedConsumer } from "./clients/consumer.ts";
import { SimulatedCopiers } from "./copiers.ts";
import { DamageFaults } from "./damage/damage-faults.ts";
import { degradedRunPlanOf } from "./demotion/degradation-plan.ts";
import { RequestedDemotions } from "./demotion/requested-demotions.ts";
import { runScenario } from "./demotion/simulated-degradation.ts";
import { type DegradationPlan, Trial } from "./demotion/trial.ts";
import { Faults } from "./faults.ts";
import { LateDelivery } from "./late-delivery.ts";
import { classicGroups, newGroups, SimulatedGroups } from "./groups.ts";
import { SimulatedHealing } from "./healing/simulated-healing.ts";
import { SimulatedMirror } from "./mirror/simulated-mirror.ts";
import { type Counters, Facts, type Violation } from "./oracle/facts.ts";
import { checkAtEnd, notHealed } from "./oracle/at-end.ts";
import { CoordinatorCommits } from "./oracle/coordinator-commits.ts";
import { WorkGoesOn } from "./oracle/invariant-18-work-goes-on.ts";
import type { LostRecords } from "./oracle/ledger.ts";
import { judgeLedgers } from "./oracle/ledger-verdict.ts";
import { Oracle } from "./oracle/oracle.ts";
import { checkHistoryRead } from "./oracle/tiering-at-end.ts";
import { Outages } from "./outages.ts";
import { planOf, type RunForm, type RunPlan } from "./plan.ts";
import { Reassignments } from "./reassignments.ts";
import { SimulatedSchemas } from "./schemas/simulated-schemas.ts";
import { seedsWithoutLateDelivery } from "./seeds.ts";
import { SimulatedSharers } from "./sharers.ts";
import { withSyncing } from "./syncing-plan.ts";
import { SimulatedTiering } from "./tiering/simulated-tiering.ts";
import { TopicChanges } from "./topic-changes.ts";
import { Upgrades } from "./upgrades.ts";
import { burstRunPlanOf } from "./wal/burst.ts";
import { PowerLosses } from "./wal/power-losses.ts";
import { setWalLimits } from "./wal/wal-plan.ts";
import { SimulatedClient, type TopicPlan } from "./workload.ts";
import { type Bug, SimulatedCluster } from "./world/cluster.ts";
import { SimulatedNetwork } from "./world/network.ts";
import { SeededRandom } from "../harness/random.ts";
import { Scheduler } from "./world/scheduler.ts";

const FAULTS_FROM_MS = 3_000;
/** Faults go on until there were enough, though not for ever. */
const FAULTS_UNTIL_MS_MAX = 90_000;

/** The minimum of a run: simulated time, time with faults, faults, and acknowledged records. */
const ORDINARY = { runMs: 60_000, faultsUntilMs: 44_000, faults: 10, acked: 2_000 };
/** A dense run is short, and has a disk fault about every second, or an outage every few seconds. */
const DENSE = { runMs: 0, faultsUntilMs: 16_000, faults: 0, acked: 0 };
/**
 * A tiered run is short too, because records move to the store within seconds. So is one with schemas, a mirror
 * or dead letters.
 */
const TIERED = { runMs: 0, faultsUntilMs: 22_000, faults: 0, acked: 0 };
/** Producers continue for this long after the last fault. */
const PRODUCE_AFTER_MS = 2_000;
/** After the last fault everything must be whole again within this time. */
const HEALED_WITHIN_MS = 40_000;
/** Share of the seeds with the ordinary faults that have late delivery. */
const LATE_DELIVERY_SHARE = 0.25;
/** What keeps a broken run from never ending. */
const EVENTS_MAX = 1_500_000;

export interface RunOptions extends RunForm {
  readonly trace: ((line: string) => void) | null;
}

export interface RunResult {
  readonly seed: number;
  readonly digest: string;
  readonly events: number;
  readonly virtualMs: number;
  readonly counters: Counters;
  readonly lost: LostRecords;
  readonly violation: Violation | null;
  readonly bugs: readonly Bug[];
  readonly misbehaviours: readonly string[];
}

const polledTopicsOf = ({ workload, hasSharers, backup }: RunPlan): TopicPlan[] =>
  workload.topics.filter(({ isOutput, isMirrored }) => isOutput || isMirrored || hasSharers || backup !== null);

function runPlanOf(seed: number, random: SeededRandom, form: RunForm): RunPlan {
  if (form.hasBurst) return burstRunPlanOf(random);
  return form.hasDegradation ? degradedRunPlanOf(seed, random) : planOf(random.split("plan"), form);
}

/** One seed: a cluster, its clients, its faults, and the oracle that watches them. */
export class Run {
  readonly #seed: number;
  readonly #scheduler: Scheduler;
  readonly #facts: Facts;
  readonly #oracle: Oracle;
  readonly #cluster: SimulatedCluster;
  readonly #coordinatorCommits: CoordinatorCommits;
  readonly #client: SimulatedClient;
  readonly #faults: Faults;
  readonly #topicChanges: TopicChanges;
  readonly #reassignments: Reassignments;
  readonly #demotions: RequestedDemotions;
  readonly #groups: SimulatedGroups;
  readonly #copiers: SimulatedCopiers;
  /** Null: there is no share group. */
  readonly #sharers: SimulatedSharers | null;
  /** Null: no disk is damaged. */
  readonly #damage: DamageFaults | null;
  /** Null: there is no object store. */
  readonly #tiering: SimulatedTiering | null;
  /** Null: the cluster is not backed up. */
  readonly #backup: SimulatedBackup | null;
  /** Null: brokers fail only independently. */
  readonly #outages: Outages | null;
  /** Null: every broker returns before healing would start. */
  readonly #healing: SimulatedHealing | null;
  /** Null: the schema registry is off. */
  readonly #schemas: SimulatedSchemas | null;
  /** Null: no topic is mirrored. */
  readonly #mirror: SimulatedMirror | null;
  /** Null: no power loss aims at a write-ahead log. */
  readonly #powerLosses: PowerLosses | null;
  /** Null: every broker has this version. */
  readonly #upgrades: Upgrades | null;
  /** Null: what a closed connection has not delivered is lost. */
  readonly #lateDelivery: LateDelivery | null;
  /** False in half of the runs whose mode has faults of its own, which then have only those. */
  readonly #hasFaults: boolean;
  readonly #plan: RunPlan;
  readonly #least: typeof ORDINARY;
  #auditors: SimulatedConsumer[] = [];

  constructor(seed: number, options: RunOptions) {
    this.#seed = seed;
    const random = new SeededRandom(seed, "run");
    this.#plan = withSyncing(runPlanOf(seed, random, options), options, random.split("syncing"));
    setWalLimits(this.#plan.wal);
    const { hasOutages, hasHealing, hasWal, hasUpgrades } = options;
    const ownFaults = [this.#plan.degradation !== undefined, hasOutages, hasHealing, hasWal, hasUpgrades];
    const hasOwnFaults = ownFaults.includes(true);
    const isShort = options.isTiered || [options.hasSchemas, options.hasMirror, options.hasDeadLetters].includes(true);
    this.#least = options.damage === "dense" || hasOwnFaults ? DENSE : isShort ? TIERED : ORDINARY;
    const scheduler = new Scheduler(random.split("scheduler"));
    this.#scheduler = scheduler;
    this.#facts = new Facts(() => Math.round(scheduler.nowUs / 1000), this.#plan.cluster.config);
    this.#oracle = new Oracle(this.#facts, () => scheduler.nowUs);
    const network = new SimulatedNetwork(scheduler, random.split("network"));
    const world = { scheduler, network, oracle: this.#oracle, random: random.split("cluster") };
    this.#cluster = new SimulatedCluster(world, this.#plan.cluster);
    this.#coordinatorCommits = new CoordinatorCommits(this.#facts, this.#cluster.brokers, polledTopicsOf(this.#plan));
    const { trace } = options;
    if (trace !== null) {
      const say = (text: string): void => trace(`${(scheduler.nowUs / 1000).toFixed(3).padStart(10)} ${text}`);
      this.#cluster.trace = say;
      this.#oracle.trace = say;
    }
    this.#client = new SimulatedClient(this.#cluster, this.#plan.workload, random.split("clients"));
    this.#topicChanges = new TopicChanges(
      this.#cluster,
      { client: this.#client, deletes: this.#plan.workload.hasDeletions },
      random.split("topics"),
    );
    this.#reassignments = new Reassignments(this.#cluster, this.#client, random.split("reassignments"));
    this.#demotions = new RequestedDemotions(this.#cluster, this.#client, random.split("demotions"));
    const [topic] = this.#plan.workload.topics as [TopicPlan];
    const plans = this.#plan.hasNewGroups ? [...classicGroups, ...newGroups] : classicGroups;
    this.#groups = new SimulatedGroups(this.#cluster, { client: this.#client, topic, plans }, random.split("groups"));
    const ofSharers = { client: this.#client, topic, deadLetters: this.#plan.deadLetters };
    this.#sharers = this.#plan.hasSharers
      ? new SimulatedSharers(this.#cluster, ofSharers, random.split("sharers"))
      : null;
    const { copiers: plan } = this.#plan;
    const what = { client: this.#client, input: topic, plan };
    this.#copiers = new SimulatedCopiers(this.#cluster, what, random.split("copiers"));
    this.#faults = new Faults(
      this.#cluster,
      this.#client,
      random.split("faults"),
      options.hasDelayedAcks ? "delayedAck" : options.hasStaleCoordinators ? "isolate" : undefined,
    );
    const ofOutages = { client: this.#client, variant: this.#plan.outageVariant };
    this.#outages = options.hasOutages ? new Outages(this.#cluster, ofOutages, random.split("outages")) : null;
    this.#powerLosses = this.#plan.wal && new PowerLosses(this.#cluster, this.#plan.wal, random.split("power losses"));
    this.#upgrades = hasUpgrades ? new Upgrades(this.#cluster, random.split("upgrades")) : null;
    this.#hasFaults = !hasOwnFaults || random.split("other faults").chance(0.5);
    this.#lateDelivery = this.#newLateDelivery(options, random.split("late delivery"));
    const { damage, tiering, healing, mirror, cluster } = this.#plan;
    const setting = { client: this.#client, hasReassignments: this.#reassignments.isActive || healing !== null };
    this.#healing =
      healing && new SimulatedHealing(this.#cluster, { ...setting, plan: healing }, random.split("healing"));
    this.#damage = damage && new DamageFaults(this.#cluster, { ...setting, plan: damage }, random.split("damage"));
    const sessionTimeoutMs = Number(cluster.config["broker.session.timeout.ms"]);
    const ofTiering = tiering && { ...setting, plan: tiering, sessionTimeoutMs };
    this.#tiering = ofTiering && new SimulatedTiering(this.#cluster, ofTiering, random.split("tiering"));
    this.#schemas = options.hasSchemas
      ? new SimulatedSchemas(this.#cluster, this.#client, random.split("schemas"))
      : null;
    this.#mirror = mirror && new SimulatedMirror(this.#cluster, { ...setting, plan: mirror }, random.split("mirror"));
    const features = { tiering: this.#tiering, schemaIds: this.#schemas?.ids, mirror: this.#mirror };
    const ofBackup = { client: this.#client, plan: this.#plan, ...features };
    this.#backup = this.#plan.backup && new SimulatedBackup(this.#cluster, ofBackup, random.split("backup"));
  }

  #newLateDelivery({ lateDelivery }: RunForm, random: SeededRandom): LateDelivery | null {
    const keepsSchedule = this.#plan.damage !== null && seedsWithoutLateDelivery.has(this.#seed);
    const mayBeLate = lateDelivery === "some" && this.#hasFaults && !keepsSchedule;
    const isLate = mayBeLate && random.chance(LATE_DELIVERY_SHARE);
    return isLate || lateDelivery === "all" ? new LateDelivery(this.#cluster, random) : null;
  }

  get #nowMs(): number {
    return this.#scheduler.nowUs / 1000;
  }

  /** Handles an unhandled promise rejection, which no event of a process has thrown. */
  onUnhandled(error: unknown): void {
    const owner = (this.#backup?.scheduler ?? this.#scheduler).current;
    if (owner === null) this.#cluster.bugs.push({ process: "the world", error, atMs: this.#nowMs });
    else owner.onThrow(error);
  }

  /** Stops at the first broken invariant. With `toleratesBugs` a process that throws ends and starts again. */
  execute(options: RunOptions & { toleratesBugs: boolean }): RunResult {
    this.#cluster.startController(0);
    for (const slot of this.#cluster.brokers) this.#cluster.startBroker(slot);
    const goOn = (): boolean => this.#isSound(options.toleratesBugs);
    const { degradation } = this.#plan;
    if (degradation === undefined) this.#runRandomFaults(options, goOn);
    else this.#runScenario(degradation, goOn);
    if (goOn()) this.#finish(goOn);
    const lost = judgeLedgers(this.#facts, { isHealed: goOn() });
    if (goOn()) this.#backup?.restore();
    return this.#result(lost);
  }

  #runScenario(plan: DegradationPlan, goOn: () => boolean): void {
    const runUntil = (isDone: () => boolean): boolean => {
      this.#until(isDone, goOn);
      return goOn();
    };
    const random = new SeededRandom(this.#seed, "degradation");
    runScenario(new Trial(this.#cluster, { client: this.#client, plan, runUntil }, random));
  }

  #runRandomFaults(options: RunForm, goOn: () => boolean): void {
    this.#client.start();
    this.#groups.start();
    if (options.hasStaleCoordinators) this.#groups.startProbes();
    this.#copiers.start();
    this.#sharers?.start();
    this.#backup?.start();
    this.#schemas?.start();
    this.#mirror?.start();
    this.#scheduler.after(FAULTS_FROM_MS * 1000, null, () => {
      if (this.#hasFaults) this.#faults.start();
      if (this.#hasFaults) this.#demotions.start();
      this.#lateDelivery?.start();
      this.#outages?.start();
      this.#powerLosses?.start();
      this.#upgrades?.start();
      this.#healing?.start();
      this.#damage?.start();
      this.#tiering?.start(this.#plan.workload.topics[0] as TopicPlan);
      this.#topicChanges.start();
      this.#reassignments.start();
    });
    const areEnough = (): boolean =>
      this.#nowMs >= this.#least.faultsUntilMs &&
      (this.#facts.counters.faults >= this.#least.faults || this.#nowMs >= FAULTS_UNTIL_MS_MAX);
    this.#until(areEnough, goOn);
  }

  #isSound(toleratesBugs: boolean): boolean {
    if (this.#facts.violation !== null || this.#oracle.misbehaviours.length > 0) return false;
    if (this.#cluster.bugs.length > 0 && toleratesBugs) this.#restartTheFallen();
    return toleratesBugs || this.#cluster.bugs.length === 0;
  }

  /** What a supervisor does with processes that ended by a bug. */
  #restartTheFallen(): void {
    this.#cluster.bugs.length = 0;
    this.#scheduler.after(300_000, null, () => {
      for (const slot of this.#cluster.brokers) this.#cluster.startBroker(slot);
      const { activeController, controllers } = this.#cluster;
      if (!activeController.isUp) this.#cluster.startController(controllers.indexOf(activeController));
    });
  }

  #until(isDone: () => boolean, goOn: () => boolean): void {
    while (!isDone() && goOn() && this.#scheduler.executed < EVENTS_MAX) {
      if (!this.#scheduler.step()) return;
      this.#oracle.poll(this.#cluster.brokers);
      this.#coordinatorCommits.poll();
      this.#sharers?.poll();
      this.#backup?.poll();
    }
    if (this.#scheduler.executed >= EVENTS_MAX) this.#facts.fail(0, `over ${EVENTS_MAX} events: something spins`);
  }

  /** Everything is repaired: the cluster must become whole, and everything acked must be read. */
  #finish(goOn: () => boolean): void {
    this.#damage?.stop();
    this.#tiering?.stop();
    this.#backup?.stop();
    this.#outages?.stop();
    this.#powerLosses?.stop();
    this.#upgrades?.stop();
    this.#lateDelivery?.stop();
    this.#faults.stop();
    this.#demotions.stop();
    this.#topicChanges.stop();
    this.#reassignments.stop();
    this.#groups.stopChanges();
    this.#copiers.stopChanges();
    this.#sharers?.stopChanges();
    this.#mirror?.hurry();
    this.#healing?.settle((isDone) => this.#until(isDone, goOn));
    const healedMs = this.#nowMs;
    const isLongEnough = (): boolean =>
      this.#nowMs >= Math.max(this.#least.runMs - 5000, healedMs + PRODUCE_AFTER_MS) &&
      this.#facts.counters.ackedRecords >= this.#least.acked;
    this.#until(() => isLongEnough() || this.#nowMs > healedMs + HEALED_WITHIN_MS, goOn);
    this.#client.stopProducing();
    this.#untilIdle(healedMs, goOn);
    this.#groups.stopCommits();
    this.#copiers.stop();
    this.#sharers?.stop();
    this.#schemas?.stop();
    this.#mirror?.stop();
    this.#auditors = this.#plan.workload.topics.flatMap((topic) => this.#client.addConsumers(topic, "auditor"));
    const ofGroups = this.#groups.addAuditors();
    if (ofGroups.length === 0) ofGroups.push(...(this.#backup?.addAuditors() ?? []));
    ofGroups.push(...(this.#sharers?.addAuditors(ofGroups.length > 0) ?? []));
    this.#auditors.push(...ofGroups, ...this.#copiers.addAuditors(ofGroups.length > 0));
    this.#auditors.push(...(this.#schemas?.addAuditors() ?? []));
    let checkedMs = 0;
    const untilMs = Math.max(this.#nowMs, healedMs) + HEALED_WITHIN_MS;
    let orphanDueMs = 0;
    let why: string | null = "nothing was looked at";
    const isWhole = (): boolean => {
      if (this.#nowMs < checkedMs + 250) return false;
      checkedMs = this.#nowMs;
      const { unacked, multiPartitionConsumer } = this.#client;
      const clients = { unacked, multiPartitionConsumer, auditors: this.#auditors };
      why = this.#schemas?.notWhole() ?? this.#mirror?.notWhole() ?? notHealed(this.#facts, clients);
      why ??= this.#groups.notStable() ?? this.#copiers.notWhole(healedMs);
      if (why !== null) return false;
      const untiered = this.#tiering?.notWhole(this.#backup?.namedKeys) ?? null;
      why = typeof untiered === "string" ? untiered : (this.#backup?.notWhole() ?? null);
      if (why !== null || typeof untiered === "string") return false;
      const orphan = untiered?.orphanKey ?? this.#backup?.oldestOrphan();
      if (orphan === undefined) return this.#nowMs >= this.#least.runMs;
      why = `the object ${orphan} is an orphan`;
      // The run is extended only if an orphan that the backup expires was all that remained within the usual time.
      if (this.#nowMs <= untilMs) orphanDueMs = this.#backup?.erasureDueMs(orphan) ?? 0;
      return false;
    };
    this.#until(() => isWhole() || this.#nowMs > Math.max(untilMs, orphanDueMs), goOn);
    if (!goOn()) return;
    if (why !== null)
      return this.#facts.fail(0, `not whole ${Math.round(this.#nowMs - healedMs)} ms after the last fault: ${why}`);
    checkAtEnd(this.#facts);
    checkHistoryRead(this.#facts);
    this.#oracle.transactions.checkSyncedOutput();
  }

  /** Groups settle, and work off what is left of their input. */
  #untilIdle(healedMs: number, goOn: () => boolean): void {
    const eighteen = new WorkGoesOn(this.#facts);
    const isIdle = (): boolean => {
      const position = this.#copiers.notIdle() ?? this.#sharers?.notIdle() ?? null;
      eighteen.look(position);
      // A group that is merely slow is not waited for.
      if (position !== null) return eighteen.movedAtMs > healedMs + HEALED_WITHIN_MS;
      return this.#groups.notStable() === null || this.#nowMs > healedMs + HEALED_WITHIN_MS;
    };
    this.#until(isIdle, goOn);
  }

  #result(lost: LostRecords): RunResult {
    return {
      seed: this.#seed,
      digest: this.#scheduler.digest.toString(16).padStart(8, "0"),
      events: this.#scheduler.executed,
      virtualMs: Math.round(this.#nowMs),
      counters: this.#facts.counters,
      lost,
      violation: this.#facts.violation,
      bugs: this.#cluster.bugs,
      misbehaviours: this.#oracle.misbehaviours,
    };
  }
}
