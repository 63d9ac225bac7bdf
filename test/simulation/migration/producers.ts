import { sleep } from "#base/clock.ts";
import type { RecordDraft } from "#protocol/records/record-batch-builder.ts";
import type { ClusterClient } from "../clients/cluster-client.ts";
import { LateRepeats } from "../clients/late-repeats.ts";
import { SimulatedProducer } from "../clients/producer.ts";
import { dialects, type Outcome, TransactionalProducer } from "../clients/transactional-producer.ts";
import type { TopicPlan } from "../workload.ts";
import type { SeededRandom } from "../../harness/random.ts";
import { isCompacted } from "./plan.ts";
import type { World } from "./world.ts";

/** Longer than the quiet time of a promotion, which therefore has to wait for an abandoned transaction. */
const TRANSACTION_TIMEOUT_MS = 9000;

const ignore = (): void => {};
/** The other modes check what producers are told. */
const observer = {
  acked: ignore,
  said: ignore,
  refused: ignore,
  sequenceRefused: ignore,
  misbehaved: ignore,
  usedEpochs: ignore,
  toldEpoch: ignore,
};

/** Writes to the source until the cutover, adds a partition, and deletes records. */
export class Producers {
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #plain: SimulatedProducer[] = [];
  #transactionalCount = 0;
  #serial = 0;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random.split("producers");
  }

  get #isStopped(): boolean {
    return this.#world.nowMs > this.#world.plan.cutoverAtMs;
  }

  /** Whether no write to a topic that can be promoted is in flight. */
  get areDone(): boolean {
    return this.#isStopped && this.#transactionalCount === 0 && this.#plain[0]?.unacked === 0;
  }

  start(): void {
    const [world, { plan, source }] = [this.#world, this.#world];
    this.#startPlain(plan.orders, { acks: -1, isIdempotent: true });
    this.#startPlain(plan.scratch, { acks: 1, isIdempotent: false });
    for (const name of ["teller-0", "teller-1"]) {
      const client = source.clients.newClient(name, [plan.payments.name]);
      this.#transactionalCount++;
      client.process.clock.soon(() => void this.#transact(client).then(() => this.#transactionalCount--));
    }
    world.after(this.#random.between(1000, plan.cutoverAtMs), () => this.#grow());
    if (plan.hasDeletions) world.repeatFault(this.#random, 6000, () => this.#deleteRecords());
  }

  #startPlain({ name: topic, partitionCount }: TopicPlan, how: { acks: -1 | 1; isIdempotent: boolean }): void {
    const { source, plan, nowMs } = this.#world;
    const options = { ...how, topic, partitionCount, keys: null, intervalMs: 500, observer };
    const producer = new SimulatedProducer(topic, source.clients.newClient(`producer-${topic}`, [topic]), options);
    this.#plain.push(producer);
    producer.start();
    this.#world.after(plan.cutoverAtMs - nowMs, () => producer.stop());
  }

  #grow(): void {
    const { source, plan } = this.#world;
    if (source.topics.get(plan.orders.name)?.partitionCount === plan.orders.partitionCount) return;
    source.clients.growTopics();
    this.#world.after(1000, () => this.#grow());
  }

  #deleteRecords(): void {
    const { source, plan } = this.#world;
    const row = source.topics.get(this.#random.pick([plan.orders, plan.payments]).name)!;
    if (this.#isStopped || isCompacted(row)) return;
    const partition = this.#random.below(row.partitionCount);
    const { start, end } = source.logs.of(row.topicId, partition);
    source.clients.deleteRecords(row.topicId, partition, this.#random.pick([end, this.#random.between(start, end)]));
  }

  async #transact(client: ClusterClient): Promise<void> {
    const { random, process } = client;
    const repeats = new LateRepeats(client, ignore);
    while (!this.#isStopped) {
      const producer = new TransactionalProducer(client, {
        transactionalId: process.name,
        timeoutMs: TRANSACTION_TIMEOUT_MS,
        dialect: dialects.java,
        topic: this.#world.plan.payments.name,
        compression: random.pick(["none", "lz4"] as const),
        repeats,
        observer,
      });
      let outcome = await producer.prepare();
      while (outcome === "done" && !this.#isStopped) outcome = await this.#transaction(producer, client);
    }
  }

  async #transaction(producer: TransactionalProducer, { random, process }: ClusterClient): Promise<Outcome> {
    const record = (): RecordDraft => ({
      key: `key-${random.below(8)}`,
      value: random.chance(0.1) ? null : `payment-${this.#serial++}`,
      timestamp: process.clock.now(),
    });
    for (let left = random.between(1, 3); left > 0; left--) {
      const partition = random.below(this.#world.plan.payments.partitionCount);
      const outcome = await producer.write(partition, [Array.from({ length: random.between(1, 4) }, record)]);
      if (outcome !== "done") return outcome;
      await sleep(process.clock, random.between(50, 1200));
    }
    return this.#isStopped && random.chance(0.3) ? "over" : producer.end(random.chance(0.7));
  }
}
