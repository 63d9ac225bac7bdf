import { type Clock, sleep } from "#base/clock.ts";
import { isRetriableCode, kafkaErrors } from "#base/error-codes.ts";
import type { TopicRow } from "#contract/rows.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { SimulatedConsumer } from "../clients/consumer.ts";
import { MirrorClient, SOURCE } from "../clients/mirror-client.ts";
import { commit } from "../oracle/committed-records.ts";
import type { Facts } from "../oracle/facts.ts";
import { MirroredLog, PRODUCER_MEMORY, PRODUCERS_FORGOTTEN } from "../oracle/invariant-37-mirrored-logs.ts";
import type { SimulatedClient } from "../workload.ts";
import type { SimulatedCluster } from "../world/cluster.ts";
import type { SeededRandom } from "../../harness/random.ts";
import { batchOfCollision, type Collision, produceColliding } from "./colliding-producer.ts";
import { GeneratedLog } from "./generated-log.ts";
import { MIRRORED_TOPIC, type MirrorPlan, PRODUCERS_MAX } from "./mirror-plan.ts";

const SOURCE_STEP_MS = 90;
const POLL_MS = 100;
/** Of the steps of a promotion: the command is killed before the step, and is run again later. */
const INTERRUPTED_SHARE = 0.2;
/** For each partition. More would fill the brokers' memory for producers. */
const COLLISIONS_MAX = 25;
/** A correct mirror process may get these errors, besides the retriable ones. */
const EXPECTED_ERRORS: readonly number[] = [0, kafkaErrors.OFFSET_OUT_OF_RANGE, kafkaErrors.POLICY_VIOLATION];

/** A source cluster, the processes that mirror it, its promotion, and the producers that write afterwards. */
export class SimulatedMirror {
  /** By partition. */
  readonly sources: readonly GeneratedLog[];
  /** When the controller was first asked to make the topic writable; a restore point before that has a mirror. */
  closingAtMs = Number.POSITIVE_INFINITY;
  readonly #cluster: SimulatedCluster;
  readonly #workload: SimulatedClient;
  readonly #plan: MirrorPlan;
  readonly #facts: Facts;
  readonly #random: SeededRandom;
  readonly #clock: Clock;
  readonly #admin: MirrorClient;
  /** By partition, once the topic is mirrored. */
  #logs: readonly MirroredLog[] = [];
  /** By partition: the log end in the last acknowledgement. */
  readonly #copiedEnds: number[] = [];
  #promotesAtMs: number;
  #isSourceStopped = false;
  #hasFailed = false;
  #isOver = false;
  /** The partitions whose local producer has not finished. */
  #writerCount: number;
  #verifiers: SimulatedConsumer[] = [];

  constructor(cluster: SimulatedCluster, what: { client: SimulatedClient; plan: MirrorPlan }, random: SeededRandom) {
    const { plan } = what;
    const { partitionCount } = plan.topic;
    this.#cluster = cluster;
    this.#workload = what.client;
    this.#plan = plan;
    this.#facts = cluster.oracle.facts;
    this.#random = random;
    this.#promotesAtMs = plan.promotesAtMs;
    this.#writerCount = partitionCount;
    const client = what.client.newClient("mirror-admin", [MIRRORED_TOPIC]);
    this.#clock = client.process.clock;
    this.#admin = new MirrorClient(client, MIRRORED_TOPIC);
    this.sources = Array.from({ length: partitionCount }, (_, at) => new GeneratedLog(random.split(`log-${at}`), plan));
  }

  get #row(): TopicRow | undefined {
    return this.#facts.topics.values().find(({ name }) => name === MIRRORED_TOPIC);
  }

  get #isPromoted(): boolean {
    return this.#row?.closedLogs !== undefined;
  }

  start(): void {
    this.#workload.addConsumers(this.#plan.topic, "committed");
    this.#clock.soon(() => void this.#run());
  }

  /** The faults are over: the promotion starts now, if it has not yet. */
  hurry(): void {
    this.#promotesAtMs = 0;
  }

  stop(): void {
    this.#isOver = true;
    this.#verifiers = this.#workload.addConsumers(this.#plan.topic, "verifier");
  }

  /** Null once the topic is promoted, has accepted new producers, and was read to its end with `read_committed`. */
  notWhole(): string | null {
    if (!this.#isPromoted) return `the mirrored topic is not promoted: ${this.#admin.state}`;
    this.#facts.counters.promotions = 1;
    if (this.#writerCount > 0) return "the promoted topic does not accept a new producer";
    const behind = this.#verifiers.find(({ position }, at) => position < this.#logs[at]!.partition.leaderEnd);
    return behind === undefined ? null : `${behind.name} has read only up to ${behind.position}`;
  }

  #newClient(name: string): MirrorClient {
    return new MirrorClient(this.#workload.newClient(name, [MIRRORED_TOPIC]), MIRRORED_TOPIC);
  }

  async #run(): Promise<void> {
    const { topic, processCount } = this.#plan;
    const { partitionCount } = topic;
    // The topic exists before it is mirrored, because only its creator can set its tiering and replication.
    while (this.#row === undefined) await sleep(this.#clock, POLL_MS);
    const { topicId } = this.#row;
    this.#logs = this.sources.map((log, at) => new MirroredLog(this.#facts, this.#facts.partition(topicId, at), log));
    this.#cluster.oracle.addInvariants(this.#logs);
    const sourceTopics = [{ name: MIRRORED_TOPIC, ...SOURCE, partitionCount, configs: [] }];
    while (!(await this.#admin.alter("mirror", { sourceTopics })));
    for (let partition = 0; partition < partitionCount; partition++) {
      void this.#generate(partition);
      for (let at = 0; at < processCount; at++)
        void this.#copy(this.#newClient(`mirror-${at}-${partition}`), partition);
      void this.#produce(this.#newClient(`local-${partition}`), partition);
    }
    void this.#promote(this.#admin, topicId);
    if (processCount > 1) void this.#promote(this.#newClient("mirror-admin-2"), topicId);
  }

  async #generate(partition: number): Promise<void> {
    const [source, random, clock] = [this.sources[partition]!, this.#random, this.#clock];
    const historyCount = this.#plan.hasManyProducers && partition === 0 ? 2.5 * PRODUCERS_MAX : 8;
    for (let left = historyCount; left > 0; left--) source.addProducer(clock.now());
    while (!this.#isSourceStopped && !this.#isPromoted) {
      source.step(clock.now());
      if (this.#plan.hasRetention && random.chance(0.03)) {
        const limit = random.chance(0.15) ? source.logEnd : (this.#copiedEnds[partition] ?? 0) - 40;
        source.logStart = Math.max(source.logStart, limit - random.below(10));
      }
      await sleep(clock, random.between(1, 2 * SOURCE_STEP_MS));
    }
    source.endTransactions(clock.now());
  }

  /** One process's loop for one partition. Like the product's, it has no position but the target's log end. */
  async #copy(client: MirrorClient, partition: number): Promise<void> {
    const [source, log] = [this.sources[partition]!, this.#logs[partition]!];
    let from = -1;
    while (!this.#isPromoted) {
      if (from >= 0 && from < source.logStart && source.hasOpenTransaction(from)) return this.#fail(client, log);
      const batches = from < 0 ? [] : source.fetch(from, this.#random.pick([1, 5, 40]));
      const isAll = from >= 0 && (batches.length === 0 || batches.at(-1) === source.batches.at(-1));
      const to = isAll ? source.logEnd : (batches.at(-1)?.endOffset ?? from);
      const onAck = from < 0 ? null : log.sending(batches, { from, to });
      const result = await client.append({
        partition,
        expectedLogEnd: from,
        records: Buffer.concat(batches.map(({ bytes }) => bytes)),
        gapEnd: isAll ? to : -1,
        sourceLogStart: source.logStart,
        sourceHighWatermark: source.logEnd,
      });
      if (result === null) continue;
      if (!EXPECTED_ERRORS.includes(result.errorCode) && !isRetriableCode(result.errorCode)) {
        return this.#cluster.oracle.misbehaved(`the mirror of partition ${partition} gets ${client.state}`);
      }
      if (result.errorCode === kafkaErrors.OFFSET_OUT_OF_RANGE) from = result.logEnd;
      if (result.errorCode !== 0) continue;
      if (result.logEnd !== to) this.#cluster.oracle.misbehaved(`a log ends at ${result.logEnd} instead of ${to}`);
      onAck?.();
      this.#checkMemory(log);
      from = to;
      this.#copiedEnds[partition] = to;
      if (isAll) await sleep(this.#clock, this.#random.between(1, 3 * POLL_MS));
    }
  }

  /** The source has deleted the marker of a transaction that is open here. */
  async #fail(client: MirrorClient, { partition: { topicId } }: MirroredLog): Promise<void> {
    this.#hasFailed = true;
    const failures = [{ topicId, reason: "TransactionMarkerLost", message: "promote the topic with --force" }];
    while (!(await client.alter("fail", { failures })));
  }

  /** Only the first leader is checked: recovery and truncation may exceed the limit until the next periodic review. */
  #checkMemory({ partition: { topicId, partition, row, name } }: MirroredLog): void {
    const replicas = this.#cluster.brokers[row?.leader ?? -1]?.life?.broker.gateway?.broker.replicas;
    const replica = replicas?.get(topicId as never, partition);
    const count = replica?.leaderEpoch === 0 ? [...replica.log.producers.describe()].length : 0;
    if (count <= 2 * PRODUCERS_MAX) return;
    this.#facts.fail(PRODUCER_MEMORY, `${name}: the leader keeps ${count} producers, with memory for ${PRODUCERS_MAX}`);
  }

  /** Runs `tidemark mirror promote` until it has succeeded. Each run starts at the first step. */
  async #promote(client: MirrorClient, topicId: string): Promise<void> {
    const { counters } = this.#facts;
    while (this.#facts.nowMs < this.#promotesAtMs) await sleep(this.#clock, POLL_MS);
    const continues = (): boolean => {
      const isInterrupted = this.#promotesAtMs > 0 && this.#random.chance(INTERRUPTED_SHARE);
      if (isInterrupted) counters.interruptedPromotions++;
      return !isInterrupted;
    };
    while (!this.#isPromoted) {
      const isForced = this.#plan.isForced || this.#hasFailed;
      if ((isForced || (await this.#drain(client, topicId))) && continues()) {
        this.closingAtMs = Math.min(this.closingAtMs, this.#facts.nowMs);
        await client.promote({ topicId, partitionCount: this.sources.length }, { isForced, continues });
      }
      await sleep(this.#clock, this.#random.pick([1, POLL_MS, 10 * POLL_MS]));
    }
  }

  /** Whether everything is copied. */
  async #drain(client: MirrorClient, topicId: string): Promise<boolean> {
    this.#isSourceStopped = true;
    if (!(await client.alter("drain", { topicIds: [topicId] }))) return false;
    const isCopied = (source: GeneratedLog, at: number): boolean =>
      this.#copiedEnds[at] === source.logEnd && !source.hasOpenTransaction(source.logEnd);
    return this.closingAtMs < Number.POSITIVE_INFINITY || this.sources.every(isCopied);
  }

  /** Tries to write throughout. From the promotion on, most batches come from new producers with mirrored ids. */
  async #produce(client: MirrorClient, partition: number): Promise<void> {
    const [source, log, random] = [this.sources[partition]!, this.#logs[partition]!, this.#random];
    // Restored clusters get the odd ids.
    const used = new Set<number>();
    for (let count = 0; !this.#isOver || used.size === 0; count++) {
      const free = [...source.firstCounts].filter(([id]) => id % 2 === 0 && !used.has(id));
      const nowMs = this.#clock.now();
      const isClosing = this.closingAtMs < Number.POSITIVE_INFINITY;
      if (isClosing && free.length > 0 && used.size < COLLISIONS_MAX && (used.size === 0 || random.chance(0.3))) {
        const [id, records] = random.pick(free);
        used.add(id);
        const collision = { partition, id, count: records, nowMs };
        const result = await produceColliding(client, collision);
        if ("problem" in result)
          return this.#facts.fail(PRODUCERS_FORGOTTEN, `${log.partition.name}: ${result.problem}`);
        this.#acked(log, result);
        this.#facts.counters.collidingProducers++;
        await this.#continueSequence(client, collision);
      } else {
        const bytes = buildBatch([{ key: `key-${count % 5}`, value: `local-${count}`, timestamp: nowMs }]);
        const result = await client.produce(partition, bytes);
        if (result?.errorCode === 0) this.#acked(log, { baseOffset: result.baseOffset, bytes });
      }
      await sleep(this.#clock, random.between(1, 4 * POLL_MS));
    }
    this.#writerCount--;
  }

  /** Sends the producer's next batches, with a duplicate and with one that is too early. Invariant 5 checks the log. */
  async #continueSequence(client: MirrorClient, collision: Collision): Promise<void> {
    for (const index of [2, 1, 1, 2]) {
      const bytes = batchOfCollision(collision, index);
      const result = await client.produce(collision.partition, bytes);
      if (result?.errorCode === 0) this.#acked(this.#logs[collision.partition]!, { ...result, bytes });
    }
  }

  #acked({ partition }: MirroredLog, { baseOffset, bytes }: { baseOffset: number; bytes: Uint8Array }): void {
    for (const [place, id] of this.#facts.namesOf(partition.topicId, partition.partition)(bytes, 0).entries()) {
      commit(this.#facts, partition, { offset: baseOffset + place, id, isAcked: true });
    }
  }
}
