import { kafkaErrors } from "#base/error-codes.ts";
import type { TransactionEnd } from "../wire/end-marker.ts";
import { baseSequenceOf, producerEpochOf, producerIdOf } from "../wire/record-batch.ts";
import type { AppendOptions, AppendResult, VerificationGuard } from "./replica-answers.ts";

interface Guard extends VerificationGuard {
  readonly issuer: Verification;
  /** Of all batches that were to open the transaction: a later one must not be its first. −1 of a coordinator's. */
  lowestSequence: number;
  askedAtMs: number;
}

/** From this version on a marker has the epoch after its transaction's. */
const EPOCH_PER_TRANSACTION = 2;
/** A guard stays when the coordinator refuses. Past this number the oldest go, and their batches are not appended. */
export const GUARDS_MAX = 10_000;
/** One for each epoch that a producer names. Only its newest epoch can begin a transaction. */
const GUARDS_OF_PRODUCER_MAX = 4;

/**
 * The transactions that are about to begin in one partition. A batch that comes late must not open one of which no
 * coordinator knows: nobody would ever end it, and consumers would wait there for ever. So the coordinator is asked
 * first, and the answer counts only while its guard stands. All guards go with the leadership. Source: KIP-890.
 */
export class Verification {
  readonly #guards = new Map<number, Guard[]>();
  #count = 0;

  /** The number of guards. */
  get size(): number {
    return this.#count;
  }

  /** For a batch that would open a transaction: null when it may do so now, and is appended. */
  begin(batch: Uint8Array, options: Pick<AppendOptions, "guard" | "nowMs">): AppendResult | null {
    const [producerId, producerEpoch] = [producerIdOf(batch, 0), producerEpochOf(batch, 0)];
    const standing = this.#guards.get(producerId)?.find((guard) => guard.producerEpoch === producerEpoch);
    const { guard, nowMs } = options;
    if (guard === undefined) return { kind: "unverified", guard: this.#ask(batch, standing, nowMs) };
    const errorCode = this.#check(batch, { guard, standing });
    if (errorCode !== 0) return { kind: "refused", errorCode };
    this.#drop(producerId, producerEpoch);
    return null;
  }

  #ask(batch: Uint8Array, standing: Guard | undefined, nowMs: number): VerificationGuard {
    const sequence = baseSequenceOf(batch, 0);
    if (standing !== undefined) {
      standing.lowestSequence = Math.min(standing.lowestSequence, sequence);
      standing.askedAtMs = nowMs;
      return standing;
    }
    const [producerId, producerEpoch] = [producerIdOf(batch, 0), producerEpochOf(batch, 0)];
    const guard: Guard = { issuer: this, producerId, producerEpoch, lowestSequence: sequence, askedAtMs: nowMs };
    if (this.#count >= GUARDS_MAX) this.#keep(this.#guards.keys().next().value!, () => false);
    const others = this.#guards.get(producerId) ?? [];
    if (others.length >= GUARDS_OF_PRODUCER_MAX) this.#keep(producerId, (one) => one !== others[0]);
    this.#guards.set(producerId, [...(this.#guards.get(producerId) ?? []), guard]);
    this.#count++;
    return guard;
  }

  #check(batch: Uint8Array, { guard, standing }: { guard: VerificationGuard; standing: Guard | undefined }): number {
    // The guard of an earlier leadership says nothing: the producer sends the batch again.
    if ((guard as Guard).issuer !== this) return kafkaErrors.NOT_LEADER_OR_FOLLOWER;
    if (standing === undefined || guard !== standing) return kafkaErrors.INVALID_TXN_STATE;
    return baseSequenceOf(batch, 0) > standing.lowestSequence ? kafkaErrors.OUT_OF_ORDER_SEQUENCE_NUMBER : 0;
  }

  /** A marker is appended. What it ends must not begin again; a transaction of the epoch after that may. */
  ended({ producerId, producerEpoch }: TransactionEnd, transactionVersion: number): void {
    this.#drop(producerId, transactionVersion >= EPOCH_PER_TRANSACTION ? producerEpoch - 1 : producerEpoch);
  }

  #drop(producerId: number, upToEpoch: number): void {
    this.#keep(producerId, ({ producerEpoch }) => producerEpoch > upToEpoch);
  }

  /** Forgets guards that were not asked for during `producerIdExpirationMs` before `nowMs`. */
  expire({ nowMs, producerIdExpirationMs }: { nowMs: number; producerIdExpirationMs: number }): void {
    for (const producerId of this.#guards.keys()) {
      this.#keep(producerId, ({ askedAtMs }) => nowMs - askedAtMs < producerIdExpirationMs);
    }
  }

  #keep(producerId: number, keeps: (guard: Guard) => boolean): void {
    const guards = this.#guards.get(producerId);
    if (guards === undefined) return;
    const left = guards.filter(keeps);
    this.#count -= guards.length - left.length;
    if (left.length === 0) this.#guards.delete(producerId);
    else this.#guards.set(producerId, left);
  }
}
