import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { TopicMirror } from "#contract/mirror.ts";
import type { StatePool } from "../../client-state/state-pool.ts";
import type { ProducerStates } from "../../storage/producers/producer-state.ts";
import { baseSequenceOf, producerIdOf } from "#protocol/records/record-batch.ts";

/** An estimate of the memory of one producer id in one partition, with all its remembered batches. */
export const PRODUCER_BYTES = 380;
/** A producer that wrote within this time does not expire early. Clients retry a batch for two minutes by default. */
export const IDLE_MS_MIN = 15 * 60_000;
/** Batches that were in flight together with a rejected one arrive within this time. */
export const IN_FLIGHT_MS = 10_000;
/** From this part of the limit on, idle producers expire early. */
const CROWDED_SHARE = 0.9;
/** Followers cannot reject producers. Above this multiple of the limit the oldest expire, however recent they are. */
const FOLLOWED_FACTOR = 2;

/** What the limit needs of a replica. */
export interface ProducingReplica {
  readonly log: { readonly producers: ProducerStates };
  readonly mirror?: TopicMirror | null;
  readonly leadership: {
    readonly verification: { readonly size: number };
    expireGuards(options: { nowMs: number; producerIdExpirationMs: number }): void;
  } | null;
}

/** What a replica needs of the limit. */
export type ProducerGate = Pick<ProducerLimit<ProducingReplica>, "isNear" | "admits" | "count">;

export interface ProducerLimitPorts<Replica> {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly pool: StatePool;
  /** `producer.id.expiration.ms`. */
  readonly expirationMs: number;
  replicas(): Iterable<Replica>;
  /** Producers have expired. Without a new snapshot, recovery would read them from the log again. */
  onExpired(replica: Replica): void;
}

/**
 * Keeps the producer state of all partitions of a broker within its memory (docs/adr/0039). Near the limit, idle
 * producers expire early. At the limit, leaders reject producers that are new to a partition.
 */
export class ProducerLimit<Replica extends ProducingReplica> {
  /** Producer ids in partitions, and transactions that are being verified: at the last count, and those added since. */
  #count = 0;
  /** While this is false, `admits` is true for every batch and need not be called. */
  isNear = false;
  #rejectedAtMs = Number.NEGATIVE_INFINITY;
  /** At this count, producers are expired without waiting for the next `review`. */
  #urgentCount: number;
  /** Producers that have expired by `producer.id.expiration.ms` since snapshots were last asked for, and where. */
  #expired = { count: 0, replicas: new WeakSet<Replica>() };
  readonly #ports: ProducerLimitPorts<Replica>;

  constructor(ports: ProducerLimitPorts<Replica>) {
    this.#ports = ports;
    this.#urgentCount = this.#followedCountMax;
    ports.pool.add(this);
  }

  get memoryBytes(): number {
    return this.#count * PRODUCER_BYTES;
  }

  get #isCrowded(): boolean {
    return this.memoryBytes >= CROWDED_SHARE * this.#ports.pool.limitBytes;
  }

  get #followedCountMax(): number {
    return (FOLLOWED_FACTOR * this.#ports.pool.limitBytes) / PRODUCER_BYTES;
  }

  /** Whether a leader may append this batch. A producer that the partition knows is always admitted. */
  admits(producers: ProducerStates, batch: Uint8Array): boolean {
    const producerId = producerIdOf(batch, 0);
    if (producerId < 0 || producers.has(producerId)) return true;
    const { pool, clock } = this.#ports;
    const nowMs = clock.monotonic();
    if (this.memoryBytes + PRODUCER_BYTES > pool.limitBytes) {
      this.#rejectedAtMs = nowMs;
      return pool.reject();
    }
    // An unknown producer may start at any sequence, so this batch would overtake a first one that was just rejected.
    return baseSequenceOf(batch, 0) <= 0 || nowMs - this.#rejectedAtMs >= IN_FLIGHT_MS;
  }

  /** An append has changed the number of producers in a partition by `change`, which is nearly always 0. */
  count(change: number): void {
    if (change === 0) return;
    this.#count += change;
    this.isNear ||= this.#isCrowded;
    if (this.#count >= this.#urgentCount) this.review();
  }

  /** Counts all producers again, and expires some if they are too many. To be called every few seconds. */
  review(): void {
    const { clock, logger, expirationMs } = this.#ports;
    this.#recount();
    if (this.#isCrowded) this.#expireMirrored();
    const before = this.#count;
    for (let idleMs = expirationMs; this.#isCrowded && idleMs > IDLE_MS_MIN;) {
      idleMs = Math.max(IDLE_MS_MIN, idleMs / 4);
      this.#expireIdle(idleMs);
    }
    if (this.#count >= this.#followedCountMax) this.#expireOldest();
    // Open transactions and leaders keep their producers. They must not cause a review for every new producer.
    this.#urgentCount = Math.max(this.#followedCountMax, this.#count * 1.25);
    this.isNear = this.#isCrowded || clock.monotonic() - this.#rejectedAtMs < IN_FLIGHT_MS;
    if (this.#count === before) return;
    logger.warn("expired producer ids early: reuse producers, or give the broker more memory", {
      expired: before - this.#count,
      remaining: this.#count,
    });
  }

  /** Producers have expired as configured. Recovery reads them again, so they must not add up without a snapshot. */
  noteExpired(replica: Replica, count: number): void {
    if (count <= 0) return;
    const expired = this.#expired;
    expired.count += count;
    expired.replicas.add(replica);
    if (expired.count * PRODUCER_BYTES < this.#ports.pool.limitBytes / 2) return;
    for (const one of this.#ports.replicas()) if (expired.replicas.has(one)) this.#ports.onExpired(one);
    this.#expired = { count: 0, replicas: new WeakSet() };
  }

  #recount(): void {
    this.#count = 0;
    for (const { log, leadership } of this.#ports.replicas()) {
      this.#count += log.producers.size + (leadership?.verification.size ?? 0);
    }
  }

  /**
   * The leader of a mirrored partition rejects no producer, and may copy years of producers in minutes. They never
   * write to this cluster, so only their open transactions matter.
   */
  #expireMirrored(): void {
    const all = { nowMs: this.#ports.clock.now(), expirationMs: Number.NEGATIVE_INFINITY };
    for (const replica of this.#ports.replicas()) {
      // A topic that is being checked may have local producers.
      if ((replica.mirror?.state ?? "checking") === "checking") continue;
      const expired = replica.log.producers.expire(all);
      this.#count -= expired;
      if (expired > 0) this.#ports.onExpired(replica);
    }
  }

  #expireIdle(idleMs: number): void {
    const nowMs = this.#ports.clock.now();
    for (const replica of this.#ports.replicas()) {
      replica.leadership?.expireGuards({ nowMs, producerIdExpirationMs: idleMs });
      if (replica.log.producers.expire({ nowMs, expirationMs: idleMs }) > 0) this.#ports.onExpired(replica);
    }
    this.#recount();
  }

  /** In the partitions with the most producers first. Never in a leader, which would append a retry a second time. */
  #expireOldest(): void {
    const replicas = [...this.#ports.replicas()].filter(({ leadership }) => leadership === null);
    replicas.sort((a, b) => b.log.producers.size - a.log.producers.size);
    for (const replica of replicas) {
      if (this.#count <= 0.75 * this.#followedCountMax) return;
      const { producers } = replica.log;
      const { size } = producers;
      producers.expireOlderHalf();
      this.#count -= size - producers.size;
      if (producers.size < size) this.#ports.onExpired(replica);
    }
  }
}
