import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { IdHolder } from "../clients/transactional-producer.ts";
import type { Facts } from "./facts.ts";

/** What is known of a transactional id. */
interface Session {
  producerId: number;
  epoch: number;
  /** How many epochs each client may have used up since it was last told one. */
  readonly causes: Map<string, number>;
  /** Its first producer id may have been replaced by now. */
  isWorn: boolean;
}

/** Retries and time-outs may use up the epochs from here on without any client being told. */
const WORN_EPOCH = 32_700;

/**
 * The epoch of a transactional id rises with a cause only: a new session, or the end of a transaction. A coordinator
 * that takes another one at each retry fences producers that nobody has replaced, and runs out of epochs. No
 * client is told an epoch below its last one, or that its producer id is unknown while the id still has it.
 */
export class EpochsWithCause {
  readonly #facts: Facts;
  readonly #sessions = new Map<string, Session>();
  /** By client. */
  readonly #told = new Map<string, { producerId: number; epoch: number }>();

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  usedEpochs({ transactionalId, name }: IdHolder, count: number): void {
    const { causes } = this.#session(transactionalId);
    causes.set(name, (causes.get(name) ?? 0) + count);
  }

  toldEpoch({ transactionalId, name }: IdHolder, { producerId, epoch }: { producerId: number; epoch: number }): void {
    const session = this.#session(transactionalId);
    const known = session.producerId === producerId ? session.epoch : epoch;
    const count = [...session.causes.values()].reduce((sum, one) => sum + one, 0);
    if (epoch > known + count) {
      const what = `epoch ${epoch} after ${known}, with causes for ${count}`;
      this.#facts.fail(15, `transactional id ${transactionalId} has ${what}`);
    }
    const last = this.#told.get(name);
    if (last?.producerId === producerId && epoch < last.epoch && !this.#hasLostState(transactionalId, last)) {
      this.#facts.fail(15, `${name} is told epoch ${epoch} of producer ${producerId} after epoch ${last.epoch}`);
    }
    if (last !== undefined && last.producerId !== producerId) this.#facts.counters.epochOverflows++;
    this.#told.set(name, { producerId, epoch });
    session.isWorn ||= epoch >= WORN_EPOCH;
    session.causes.delete(name);
    session.producerId = producerId;
    // An answer that was late tells an epoch that others have passed.
    session.epoch = Math.max(known, epoch);
  }

  toldUnknown({ transactionalId, name }: IdHolder, request: string): void {
    const producerId = this.#told.get(name)?.producerId ?? -1;
    if (this.#session(transactionalId).isWorn || this.#hasLostState(transactionalId, { producerId, epoch: 0 })) return;
    this.#facts.fail(15, `${request} of transactional id ${transactionalId} is told that its producer is unknown`);
  }

  /** Whether a state of this producer id was lost, with this epoch or a later one. */
  #hasLostState(transactionalId: string, { producerId, epoch }: { producerId: number; epoch: number }): boolean {
    const lost = this.#facts.lostRecordsOf({ topic: TRANSACTIONS_TOPIC, owner: transactionalId });
    return lost.some((state) => state.producerId === producerId && state.producerEpoch >= epoch);
  }

  #session(transactionalId: string): Session {
    const known = this.#sessions.get(transactionalId);
    if (known !== undefined) return known;
    const fresh: Session = { producerId: -1, epoch: -1, causes: new Map(), isWorn: false };
    this.#sessions.set(transactionalId, fresh);
    return fresh;
  }
}
