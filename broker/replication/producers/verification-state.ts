import { kafkaErrors } from "#base/error-codes.ts";
import type { TransactionEnd } from "#protocol/records/end-marker.ts";
import { baseSequenceOf, producerEpochOf, producerIdOf } from "#protocol/records/record-batch.ts";
import type { AppendOptions, AppendResult, VerificationGuard } from "../replica-answers.ts";

interface Guard extends VerificationGuard {
  readonly issuer: Verification;
  /**
   * The lowest sequence of all batches that tried to open the transaction: a later batch must not open it. −1 for a
   * coordinator's batch.
   */
  lowestSequence: number;
  askedAtMs: number;
}

/** From this transaction version, a marker's epoch is one higher than its transaction's. */
const EPOCH_PER_TRANSACTION = 2;
/**
 * Maximum number of guards in a partition. A failed verification leaves its guard behind. Above the limit the oldest
 * guards are dropped, and their batches are rejected.
 */
export const GUARDS_MAX = 10_000;
/** A producer has one guard for each epoch that it uses. Only its newest epoch can start a transaction. */
const GUARDS_OF_PRODUCER_MAX = 4;

/**
 * The transactions that are about to start in one partition. A delayed batch must not open a transaction that no
 * coordinator knows: it would never be committed or aborted, and consumers would wait at it forever. So the leader
 * verifies the transaction with the coordinator first. A guard (Kafka's VerificationGuard) is the token of one such
 * verification, whose result is valid only while the guard exists. A marker drops its transaction's guard, and the end
 * of the leadership drops all guards. Source: KIP-890.
 */
export class Verification {
  readonly #guards = new Map<number, Guard[]>();
  #count = 0;

  /** The number of guards. */
  get size(): number {
    return this.#count;
  }

  /** Checks a batch that would open a transaction. Returns null if it may; the caller then appends it. */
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
    // A guard from an earlier leadership is invalid: the producer resends the batch.
    if ((guard as Guard).issuer !== this) return kafkaErrors.NOT_LEADER_OR_FOLLOWER;
    if (standing === undefined || guard !== standing) return kafkaErrors.INVALID_TXN_STATE;
    return baseSequenceOf(batch, 0) > standing.lowestSequence ? kafkaErrors.OUT_OF_ORDER_SEQUENCE_NUMBER : 0;
  }

  /** A marker is appended. The transaction that it ends must not start again; a transaction of the next epoch may. */
  ended({ producerId, producerEpoch }: TransactionEnd, transactionVersion: number): void {
    this.#drop(producerId, transactionVersion >= EPOCH_PER_TRANSACTION ? producerEpoch - 1 : producerEpoch);
  }

  #drop(producerId: number, upToEpoch: number): void {
    this.#keep(producerId, ({ producerEpoch }) => producerEpoch > upToEpoch);
  }

  /** Drops guards that were not requested during the `producerIdExpirationMs` before `nowMs`. */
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
