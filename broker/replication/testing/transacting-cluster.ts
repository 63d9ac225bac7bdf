import { assert } from "#base/assert.ts";
import { offset } from "#base/ids.ts";
import type { Random } from "#base/random.ts";
import { defaultLogConfig } from "../../storage/log-config.ts";
import { shownOf } from "../../storage/testing/committed-reader.ts";
import { endOf } from "../../storage/testing/log-fixture.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { Replica } from "../replica.ts";
import { CompactedReplicas, REPLICAS } from "./compacted-replicas.ts";
import type { TestCluster } from "./test-cluster.ts";

const PRODUCERS = 3;
const LONG_MS = 2 * defaultLogConfig.deleteRetentionMs;

interface Sent {
  readonly key: string;
  readonly value: string;
  readonly offset: number;
  isAcked: boolean;
}

interface Producer {
  readonly id: number;
  epoch: number;
  sequence: number;
  /** Of the open transaction. */
  sent: Sent[];
  /** How it ends, once that is decided: its marker is sent until a leader has it committed. */
  end: "commit" | "abort" | null;
}

/**
 * Three replicas of a compacted partition to which several producers write in transactions, one overlapping the other.
 * The replicas are killed, led by one after the other, and compacted each by itself. What is promised: in the end no
 * transaction is open on any replica, and consumers with read committed find the same newest value of every key there.
 */
export class TransactingCluster {
  readonly #replicas = new CompactedReplicas();
  readonly #below: (bound: number) => number;
  readonly #producers: Producer[];
  readonly #committed = new Map<string, Sent>();
  readonly #aborted = new Set<string>();
  #count = 0;
  #nowMs = 2000;

  constructor(random: Random) {
    this.#below = (bound) => Math.floor(random.next() * bound);
    this.#producers = Array.from({ length: PRODUCERS }, (_, id) => ({
      id,
      epoch: 0,
      sequence: 0,
      sent: [],
      end: null,
    }));
  }

  get cluster(): TestCluster {
    return this.#replicas.cluster;
  }

  /** Runs that made a log smaller. */
  get compactions(): number {
    return this.#replicas.compactions;
  }

  get #alive(): number[] {
    return this.#replicas.alive;
  }

  get #leader(): Replica {
    return this.cluster.replica(this.cluster.row.leader);
  }

  /** Lives through `deeds` of them, then checks. */
  async live(deeds: number): Promise<void> {
    await this.cluster.start();
    await this.#replicas.wait(50);
    for (let deed = 0; deed < deeds; deed++) await this.#doSomething();
    for (const id of REPLICAS) if (!this.#alive.includes(id)) await this.cluster.startBroker(id);
    for (let round = 0; round < 40 && !this.#isSettled(); round++) {
      for (const producer of this.#producers) await this.#end(producer, "abort");
      await this.#replicas.wait(500);
    }
    assert(this.#isSettled(), `every replica has everything, and no transaction is open: ${this.#ends().join(" ")}`);
    for (const id of REPLICAS) await this.#check(id);
  }

  async #doSomething(): Promise<void> {
    const dead = REPLICAS.filter((id) => !this.#alive.includes(id));
    const producer = this.#producers[this.#below(PRODUCERS)]!;
    switch (this.#below(17)) {
      case 0:
        return await this.#replicas.kill(this.#alive[this.#below(this.#alive.length)]!);
      case 1:
        // Mostly away for long: its leader compacts what it has not seen.
        return dead.length === 0 || this.#below(5) > 0 ? undefined : await this.cluster.startBroker(dead[0]!);
      case 2:
      case 3:
        return await this.#replicas.compact(this.#alive[this.#below(this.#alive.length)]!, this.#nowMs);
      case 4:
        return await this.#replicas.wait(this.#below(600));
      case 5:
        return this.#passDays();
      case 6:
        return await this.#delete();
      case 7:
      case 8:
      case 9:
      case 10:
        return await this.#end(producer, this.#below(2) === 0 ? "abort" : "commit");
      default:
        return await this.#write(producer);
    }
  }

  /** Markers may go that were not needed for so long. Whoever copies at that time has less of it. */
  #passDays(): void {
    const ends = this.#alive.map((id) => this.cluster.replica(id).log.logEnd);
    if (ends.every((end) => end === ends[0])) this.#nowMs += LONG_MS;
  }

  /** Records go that may be of open transactions, from all replicas but those that are away. */
  async #delete(): Promise<void> {
    const { highWatermark, log } = this.#leader;
    if (this.#below(4) > 0 || highWatermark <= log.logStart) return;
    const before = offset(log.logStart + this.#below(highWatermark - log.logStart));
    this.#leader.deleteRecords(before, { timeoutMs: 1000 }, () => undefined);
    await this.#replicas.wait(10);
    for (const id of this.#alive) {
      void this.cluster.applyRetention(id, { nowMs: 0, producerIdExpirationMs: LONG_MS });
    }
    await this.#replicas.wait(10);
  }

  async #write(producer: Producer): Promise<void> {
    if (producer.end !== null) return await this.#end(producer, producer.end);
    const [key, value] = [`key-${this.#below(5)}`, `value-${this.#count++}`];
    const { id, epoch, sequence: baseSequence } = producer;
    const options = { producer: { id, epoch, baseSequence }, isTransactional: true };
    const batch = buildBatch([{ key, value, timestamp: 1000 }], options);
    const asked = this.#leader.writes.append(batch, { acks: -1, nowMs: 0 });
    const guard = asked.kind === "unverified" ? asked.guard : undefined;
    const result = guard === undefined ? asked : this.#leader.writes.append(batch, { acks: -1, nowMs: 0, guard });
    if (result.kind === "appended") {
      producer.sequence++;
      const sent: Sent = { key, value, offset: result.baseOffset, isAcked: false };
      producer.sent.push(sent);
      this.#leader.writes.whenCommitted(result.lastOffset, { timeoutMs: 30_000 }, (errorCode) => {
        sent.isAcked = errorCode === 0;
      });
    }
    await this.#replicas.wait(10);
  }

  /** Ends the producer's transaction; what was not acknowledged cannot be committed. */
  async #end(producer: Producer, requested: "commit" | "abort"): Promise<void> {
    const { id, epoch, sent } = producer;
    if (sent.length === 0) return;
    producer.end ??= sent.every(({ isAcked }) => isAcked) ? requested : "abort";
    const isCommit = producer.end === "commit";
    const marker = { producerId: id, producerEpoch: epoch + 1, coordinatorEpoch: 0, isCommit };
    const result = this.#leader.writes.appendEnd(marker, { nowMs: 0, transactionVersion: 2 });
    if (result.kind === "appended") {
      this.#leader.writes.whenCommitted(result.lastOffset, { timeoutMs: 30_000 }, (errorCode) => {
        if (errorCode === 0 && producer.epoch === epoch) this.#ended(producer);
      });
    }
    await this.#replicas.wait(10);
  }

  #ended(producer: Producer): void {
    for (const one of producer.sent) {
      if (producer.end === "abort") this.#aborted.add(one.value);
      else if ((this.#committed.get(one.key)?.offset ?? -1) < one.offset) this.#committed.set(one.key, one);
    }
    Object.assign(producer, { epoch: producer.epoch + 1, sequence: 0, sent: [], end: null });
  }

  #ends(): number[] {
    return REPLICAS.flatMap((id) => [this.cluster.replica(id).log.logEnd, this.cluster.replica(id).lastStableOffset]);
  }

  #isSettled(): boolean {
    const areEnded = this.#producers.every(({ sent }) => sent.length === 0);
    const ends = this.#ends();
    return areEnded && this.cluster.row.isr.length === REPLICAS.length && ends.every((end) => end === ends[0]);
  }

  async #check(id: number): Promise<void> {
    const replica = this.cluster.replica(id);
    const shown = new Set<string>();
    for (let at = replica.log.logStart; at < replica.lastStableOffset;) {
      const maxBytes = 1 + this.#below(500);
      const read = await replica.read(at, { maxBytes, upTo: "stable", ofFollower: true });
      assert(read.kind === "records", `replica ${id} can be read from ${at}`);
      for (const one of shownOf(read.chunks, read.aborted)) shown.add(one);
      at = endOf(read.chunks.at(-1)!);
    }
    for (const one of shown) {
      const value = one.slice(one.indexOf(":") + 1);
      assert(!this.#aborted.has(value), `replica ${id} shows no aborted record: ${one}`);
    }
    for (const [key, one] of this.#committed) {
      if (one.offset < replica.log.logStart) continue;
      assert(shown.has(`${one.offset}:${one.value}`), `replica ${id} shows ${one.value} of ${key} at ${one.offset}`);
    }
  }
}
