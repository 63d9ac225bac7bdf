import { KAFKA_PATH } from "#contract/internal-routes.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import { StoredBackup } from "../../../broker/backup/catalog/stored-backup.ts";
import { commitHighWatermarks } from "../clients/committing-reader.ts";
import type { SimulatedConsumer } from "../clients/consumer.ts";
import type { MirrorHistory } from "../mirror/restored-mirror.ts";
import { INTACT_POINTS, pointProblem } from "../oracle/invariant-28-intact-points.ts";
import { isOnlySpanned, keysNamedBy, NAMED_OBJECTS } from "../oracle/invariant-32-named-objects.ts";
import { VERIFIED_POINTS, withUnnoticedLosses } from "../oracle/invariant-33-verified-points.ts";
import type { SchemaIds } from "../oracle/invariant-34-schema-ids.ts";
import { SourceLogs } from "../oracle/source-logs.ts";
import type { RunPlan } from "../plan.ts";
import type { SimulatedTiering } from "../tiering/simulated-tiering.ts";
import type { SimulatedClient, TopicPlan } from "../workload.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import type { Connection } from "../world/network.ts";
import type { SimulatedObjectStore } from "../world/object-store.ts";
import { WALL_START_MS } from "../world/process.ts";
import type { SeededRandom } from "../../harness/random.ts";
import type { Scheduler } from "../world/scheduler.ts";
import { RESTORES_IN_RUN } from "./backup-plan.ts";
import { BucketHistory, type StoredPoint } from "./bucket-history.ts";
import { entryProblem, expectationOf, READERS_GROUP, type ReaderCommit, type SourceHistory } from "./expectation.ts";
import { type RestoreChoice, RestoreChoices } from "./restore-choice.ts";
import { RestoreViolation } from "./driven-cluster.ts";
import { RESTORED_RECORDS } from "./restored-reads.ts";
import { Restores } from "./restores.ts";
import { restoreTopic } from "./topic-restore.ts";

/** Of the restore points. All pins are verified. */
const VERIFIED_SHARE = 0.2;
/** Of the restores of a run, the last ones start from a bucket that has lost objects. */
const RESTORES_AFTER_LOSSES = 2;
/** The deadline of docs/how-to/erasure.md. Of its further ten minutes, only the time between two passes is allowed. */
const ERASURE_WINDOWS = 3 + 1 / 8;
/** The key of the API with which the backup coordinator takes end offsets. */
const BACKUP_API_KEY = 32_005;

export interface BackupSetting {
  readonly client: SimulatedClient;
  readonly tiering: SimulatedTiering | null;
  readonly plan: RunPlan;
  /** Undefined: the schema registry is off. */
  readonly schemaIds: SchemaIds | undefined;
  /** Null: no topic is mirrored. */
  readonly mirror: MirrorHistory | null;
}

/** Watches the backup of a run, and restores some of its points afterwards. */
export class SimulatedBackup {
  readonly #cluster: SimulatedCluster;
  readonly #setting: BackupSetting;
  readonly #random: SeededRandom;
  readonly #store: SimulatedObjectStore;
  readonly #history = new BucketHistory();
  readonly #named = new Map<StoredPoint, ReadonlySet<string>>();
  /** By key, also after their deletion. */
  readonly #bundles = new Map<string, Uint8Array | undefined>();
  readonly #commits: ReaderCommit[] = [];
  readonly #source: SourceHistory;
  readonly #restores: Restores;
  #isOver = false;

  constructor(cluster: SimulatedCluster, setting: BackupSetting, random: SeededRandom) {
    const { oracle, objectStore: store, trace } = cluster;
    if (store === null || setting.tiering === null) throw new Error("backup needs an object store");
    this.#cluster = cluster;
    this.#setting = setting;
    this.#random = random;
    this.#store = store;
    const logs = new SourceLogs(oracle.facts, cluster.brokers);
    oracle.onMirrorGrew = (partition, mirror, fromOffset) => logs.mirrorGrew(partition, mirror, fromOffset);
    setting.tiering.onChange = (key) => this.#changed(key);
    const { name: input } = setting.plan.workload.topics[0] as TopicPlan;
    this.#source = { oracle, logs, commits: this.#commits, input };
    const { config } = setting.plan.cluster;
    const { schemaIds, mirror } = setting;
    this.#restores = new Restores({ source: this.#source, config, trace, schemaIds, mirror });
  }

  /** Of the restore that runs now; null before the first one. */
  get scheduler(): Scheduler | null {
    return this.#restores.scheduler;
  }

  start(): void {
    const { network, oracle } = this.#cluster;
    const { input: topic } = this.#source;
    const committing = (offset: number) => {
      const commit = { offset, sentMs: oracle.facts.nowMs, confirmedMs: Infinity };
      this.#commits.push(commit);
      return () => void (commit.confirmedMs = oracle.facts.nowMs);
    };
    const reader = this.#setting.client.newClient("follower", [topic]);
    const options = { group: READERS_GROUP, topic, partition: 0, committing, isStopped: () => this.#isOver };
    reader.process.clock.soon(() => void commitHighWatermarks(reader, options));
    const { process } = this.#setting.client.newClient("pins", []);
    for (const name of ["upgrade", "upgrade-2"]) {
      process.clock.after(this.#random.between(2000, 16_000), () => void this.#pin(name));
    }
    const { onConnection } = network;
    const stallShare = this.#random.pick([0, 0.1, 0.3]);
    network.onConnection = (connection) => {
      onConnection(connection);
      if (connection.path === KAFKA_PATH) this.#stallBetweenPhases(connection, stallShare);
    };
  }

  /** Must be called after every event. */
  poll(): void {
    this.#source.logs.poll(this.#cluster.scheduler.last);
  }

  stop(): void {
    this.#isOver = true;
  }

  /** For a run without other groups: a reader of the offsets that this class commits. */
  addAuditors(): SimulatedConsumer[] {
    return this.#setting.client.addConsumers({ name: OFFSETS_TOPIC, partitionCount: 1 }, "auditor");
  }

  #changed(key: string): void {
    const { facts } = this.#cluster.oracle;
    const { objects } = this.#store;
    this.#history.changed(key, { object: objects.get(key), atMs: facts.nowMs });
    const stored = this.#history.points.get(key);
    if (stored !== undefined && !this.#named.has(stored)) this.#named.set(stored, keysNamedBy(stored, objects));
    if (objects.has(key) && key.includes("/bundles/")) this.#bundles.set(key, objects.get(key)?.bytes);
    if (objects.has(key)) return;
    for (const [one, named] of this.#named) {
      const { point, pin, deletedMs } = one;
      if (deletedMs < Infinity || !named.has(key) || isOnlySpanned(one, key, this.#bundles.get(key))) continue;
      facts.fail(NAMED_OBJECTS, `${key} was deleted, but the restore point or pin ${pin ?? point.id} names it`);
    }
  }

  /** Of the restore points and pins that exist. */
  get namedKeys(): Set<string> {
    return new Set(this.#named.entries().flatMap(([{ deletedMs }, named]) => (deletedMs < Infinity ? [] : named)));
  }

  /** As `tidemark backup pin` does, but without latency. */
  async #pin(name: string): Promise<void> {
    const points = this.#history.pointsAt(this.#cluster.oracle.facts.nowMs).filter(({ pin }) => pin === null);
    if (points.length === 0) return;
    const { backup, point } = this.#random.pick(points);
    const stored = new StoredBackup(new MemoryObjectStore({ objects: this.#store.objects }), backup);
    await stored.pin(name, point);
    this.#changed(stored.keys.pin(name, point.id));
  }

  /** The phases of a restore point follow each other within a millisecond, unless the coordinator stalls. */
  #stallBetweenPhases({ dialler, fromDialler }: Connection, share: number): void {
    const { tap } = fromDialler;
    fromDialler.tap = (bytes) => {
      tap?.(bytes);
      const isPhase = bytes.length > 6 && Buffer.from(bytes.subarray(4, 6)).readInt16BE() === BACKUP_API_KEY;
      if (!isPhase || this.#isOver || dialler.state !== "running" || !this.#random.chance(share)) return;
      dialler.pause();
      this.#cluster.scheduler.after(this.#random.between(1, 30) * 1000, null, () => dialler.resume());
    };
  }

  /** Null once a complete restore point covers everything. */
  notWhole(): string | null {
    const { facts } = this.#cluster.oracle;
    const generation = [...facts.backupGenerations].at(-1);
    const isCurrent = ({ backup, point, pin }: StoredPoint): boolean =>
      backup.generation === generation && pin === null && point.outdated.length === 0;
    const points = this.#history.pointsAt(facts.nowMs).filter(isCurrent);
    const newest = points.toSorted((one, other) => other.point.timeMs - one.point.timeMs)[0];
    if (newest === undefined) return "the backup has no complete restore point";
    for (const { topicId, partition, name, isDeleted, row, leaderEnd } of facts.partitions.values()) {
      const entry = newest.point.partitions.find((one) => one.topicId === topicId && one.partition === partition);
      if (isDeleted || row === null || (entry !== undefined && entry.endOffset >= leaderEnd)) continue;
      const ageMs = WALL_START_MS + facts.nowMs - newest.point.timeMs;
      return `${name} is backed up to ${entry?.endOffset} of ${leaderEnd}, by a restore point of ${ageMs} ms ago`;
    }
    return null;
  }

  /** The key of the oldest object of the backup that no restore point or pin names. */
  oldestOrphan(): string | undefined {
    const generation = [...this.#cluster.oracle.facts.backupGenerations].at(-1);
    const named = this.namedKeys;
    const orphans = [...this.#store.objects].filter(
      ([key]) => key.includes(`/${generation}/`) && !named.has(key) && !this.#history.points.has(key),
    );
    const [oldest] = orphans.sort(([, one], [, other]) => one.modifiedMs - other.modifiedMs);
    return oldest?.[0];
  }

  /** The simulated time by which expiry must delete an orphan. With backup, that includes those of tiered storage. */
  erasureDueMs(key: string): number {
    const modifiedMs = this.#store.objects.get(key)?.modifiedMs ?? 0;
    const { windowMs } = this.#setting.plan.backup!.options.settings;
    return modifiedMs - WALL_START_MS + ERASURE_WINDOWS * windowMs;
  }

  /** After the run: checks all restore points, verifies some, and restores a few. */
  restore(): void {
    const { facts } = this.#cluster.oracle;
    for (const stored of this.#history.points.values()) this.#check(stored);
    const choices = new RestoreChoices(this.#source, this.#history, this.#random.split("choices"));
    for (const [place, choice] of choices.choose(RESTORES_IN_RUN).entries()) {
      const name = `restore ${place}, of point ${choice.stored.point.id}`;
      this.#attempt(name, () => this.#restoreCluster(choice, place));
    }
    this.#restores.scheduler = null;
    const pins = this.#history.pointsAt(facts.nowMs).filter(({ pin }) => pin !== null);
    if (pins.length === 0) return;
    const random = this.#random.split("topic");
    const stored = random.pick(pins);
    const expectation = expectationOf(this.#source, stored, this.#store.objects);
    const name = `restore of a topic from point ${stored.point.id}`;
    this.#attempt(name, () =>
      restoreTopic(this.#cluster, { stored, expectation, mirror: this.#setting.mirror }, random),
    );
  }

  #restoreCluster(choice: RestoreChoice, place: number): void {
    const { stored, disasterMs } = choice;
    const random = this.#random.split(`restore-${place}`);
    const whole = this.#history.bucketAt(disasterMs);
    if (place < RESTORES_IN_RUN - RESTORES_AFTER_LOSSES) return this.#restores.restore(choice, whole, random);
    const losses = withUnnoticedLosses(whole, { stored, named: this.#named.get(stored)! }, random.split("losses"));
    try {
      this.#restores.restore(choice, this.#resultOf(losses) ?? whole, random);
    } catch (error) {
      if (!(error instanceof RestoreViolation)) throw error;
      throw new RestoreViolation(VERIFIED_POINTS, `it passed verification after a loss of objects: ${error.message}`);
    }
  }

  /** For work that needs no time. Undefined if a process has failed. */
  #resultOf<Result>(work: Promise<Result>): Result | undefined {
    const { scheduler, bugs } = this.#cluster;
    const results: Result[] = [];
    scheduler.after(0, null, () => void work.then((result) => results.push(result)));
    while (results.length === 0 && bugs.length === 0) scheduler.step();
    return results[0];
  }

  #attempt(name: string, restore: () => void): void {
    const { facts } = this.#cluster.oracle;
    try {
      if (facts.violation === null) restore();
    } catch (error) {
      if (!(error instanceof RestoreViolation)) throw error;
      facts.violation = { invariant: error.invariant, text: `${name}: ${error.message}`, atMs: facts.nowMs };
    }
  }

  #check(stored: StoredPoint): void {
    const { facts } = this.#cluster.oracle;
    const { point, pin, storedMs, deletedMs } = stored;
    if (pin === null) facts.counters.restorePoints++;
    if (deletedMs < Infinity) facts.counters.expiredPoints++;
    for (const entry of pin === null ? point.partitions : []) {
      const problem = entryProblem(this.#source, stored, entry);
      const name = `${facts.nameOf(entry.topicId)}-${entry.partition}`;
      if (problem !== null) facts.fail(RESTORED_RECORDS, `in restore point ${point.id}, ${name} ${problem}`);
    }
    if (pin === null && !this.#random.chance(VERIFIED_SHARE)) return;
    const atMs =
      pin === null && this.#random.chance(0.3) ? storedMs : Math.max(storedMs, Math.min(deletedMs - 1, facts.nowMs));
    const problem = this.#resultOf(pointProblem(this.#history.bucketAt(atMs), stored)) ?? null;
    facts.counters.verifiedPoints++;
    const what = pin === null ? `restore point ${point.id}` : `the pin ${pin} of restore point ${point.id}`;
    if (problem !== null) facts.fail(INTACT_POINTS, `${what} is not intact at ${atMs} ms: ${problem}`);
  }
}
