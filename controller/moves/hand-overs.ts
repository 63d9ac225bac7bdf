import type { Clock, Timer } from "#base/clock.ts";
import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { PartitionName } from "#contract/control.ts";
import type { HandOver, HandOverProgress, HandOverReady, HandOverVoid, Ultimatum } from "#contract/hand-over.ts";
import type { EventResult, Move } from "../machine/decision.ts";
import type { Event, HandOverCause } from "../machine/events.ts";

/** The old leader answers within 500 ms. The rest is for the network and the store. */
const ANSWER_TIMEOUT_MS = 1500;
/** Planned hand-overs at the same time. One with an ultimatum cannot wait for its turn, and does not count. */
export const IN_FLIGHT_MAX = 64;

/** The caller forces an election at `endMs` at the latest, or else cancels the hand-over. */
export interface HandOverUltimatum extends Pick<Ultimatum, "alternatives"> {
  /** On the monotonic clock. */
  readonly endMs: number;
  onProgress(): void;
}

type RequestedMove = Move & { readonly ultimatum?: HandOverUltimatum | undefined };

interface Pending {
  readonly move: RequestedMove;
  readonly cause: HandOverCause;
  readonly done: (isMoved: boolean) => void;
  attempt: number;
  timer: Timer | null;
  /** It was submitted to the queue, and may still be committed after its caller has given up. */
  isSubmitted: boolean;
  /** The hand-over with an ultimatum that begins when this one has failed. */
  successor?: Pending | undefined;
}

export interface HandOverLinks {
  /** @returns false when the broker has no session. */
  send(broker: BrokerId, message: HandOver | HandOverVoid): boolean;
  submit(event: Event, done: (answer: EventResult | null) => void): void;
}

/**
 * Moves leaderships as planned. The old leader stops appending until the new one has its whole log; then the controller
 * commits the move. A move that fails changes nothing, and the old leader is told, because it cannot see the outcome
 * itself.
 */
export class HandOvers {
  readonly #clock: Clock;
  readonly #links: HandOverLinks;
  readonly #pending = new Map<string, Pending>();
  #waiting: Pending[] = [];
  #attempts = 0;
  #plannedCount = 0;

  constructor(ports: { clock: Clock }, links: HandOverLinks) {
    this.#clock = ports.clock;
    this.#links = links;
  }

  /** Resolves to whether each was moved, in the same order. */
  async run(moves: readonly RequestedMove[], cause: HandOverCause): Promise<boolean[]> {
    return Promise.all(
      moves.map(
        (move) =>
          new Promise<boolean>((done) => {
            const pending = { move, cause, done, attempt: 0, timer: null, isSubmitted: false };
            if (move.ultimatum !== undefined) return this.#beginUrgent(pending);
            this.#waiting.push(pending);
            this.#next();
          }),
      ),
    );
  }

  isPending(partition: PartitionName): boolean {
    return this.#pending.has(partitionKey(partition));
  }

  onReady(broker: BrokerId, message: HandOverReady): void {
    const pending = this.#pending.get(partitionKey(message));
    const isItsAnswer =
      pending !== undefined &&
      pending.attempt === message.attempt &&
      pending.move.leader === broker &&
      pending.move.leaderEpoch === message.leaderEpoch &&
      (pending.move.target === message.target ||
        pending.move.ultimatum?.alternatives.includes(message.target) === true);
    if (!isItsAnswer) return this.#sayVoid(broker, message);
    if (pending.isSubmitted) return;
    if (!message.isReady) return this.#end(pending, false);
    const { leaderEpoch, target, topicId, partition } = message;
    const name: PartitionName = { topicId, partition };
    pending.isSubmitted = true;
    const { cause } = pending;
    this.#links.submit({ kind: "handOverAnswered", broker, partition: name, leaderEpoch, target, cause }, (answer) => {
      const isMoved = answer !== null && answer.kind === "moved" && answer.isMoved;
      // Without an answer this controller decides nothing more, and the outcome of its last write is unknown.
      if (answer !== null && !isMoved) this.#sayVoid(broker, message);
      this.#end(pending, isMoved);
    });
  }

  onProgress(broker: BrokerId, message: HandOverProgress): void {
    const pending = this.#pending.get(partitionKey(message));
    if (pending?.attempt === message.attempt && pending.move.leader === broker) pending.move.ultimatum?.onProgress();
  }

  /** Fails the broker's hand-overs of this cause, except those whose commit has started. */
  cancel(broker: BrokerId, cause: HandOverCause): void {
    const isCancelled = (pending: Pending): boolean =>
      pending.move.leader === broker && pending.cause === cause && !pending.isSubmitted;
    for (const { done } of this.#waiting.filter(isCancelled)) done(false);
    this.#waiting = this.#waiting.filter((pending) => !isCancelled(pending));
    for (const pending of this.#pending.values()) {
      if (pending.successor === undefined || !isCancelled(pending.successor)) continue;
      pending.successor.done(false);
      pending.successor = undefined;
    }
    for (const pending of [...this.#pending.values()].filter(isCancelled)) {
      this.#sayVoid(broker, { ...pending.move, attempt: pending.attempt });
      this.#end(pending, false);
    }
  }

  /** The broker's session has ended or begins anew. It goes on as if it had not been asked to hand over. */
  onSessionLost(broker: BrokerId): void {
    for (const pending of [...this.#pending.values()]) if (pending.move.leader === broker) this.#giveUp(pending);
  }

  stop(): void {
    const all = [...this.#waiting.splice(0), ...this.#pending.values()];
    this.#pending.clear();
    this.#plannedCount = 0;
    for (const { timer, done, successor } of all) {
      timer?.cancel();
      done(false);
      successor?.done(false);
    }
  }

  #next(): void {
    while (this.#plannedCount < IN_FLIGHT_MAX) {
      const next = this.#waiting.shift();
      if (next === undefined) return;
      this.#begin(next);
    }
  }

  /** A planned hand-over of the partition gives way: it would let appends go on before the forced election. */
  #beginUrgent(pending: Pending): void {
    const planned = this.#pending.get(partitionKey(pending.move));
    if (planned === undefined) return this.#begin(pending);
    planned.successor?.done(false);
    planned.successor = pending;
    if (!planned.isSubmitted) this.#end(planned, false);
  }

  #begin(pending: Pending): void {
    const { move, done } = pending;
    const key = partitionKey(move);
    const { topicId, partition, leaderEpoch, target } = move;
    pending.attempt = ++this.#attempts;
    const { attempt } = pending;
    const terms = move.ultimatum && { ultimatum: this.#termsOf(move.ultimatum) };
    const message: HandOver = { type: "handOver", topicId, partition, leaderEpoch, target, attempt, ...terms };
    if (this.#pending.has(key) || !this.#links.send(move.leader, message)) {
      done(false);
      return;
    }
    this.#pending.set(key, pending);
    if (terms !== undefined) return;
    this.#plannedCount++;
    pending.timer = this.#clock.after(ANSWER_TIMEOUT_MS, () => this.#giveUp(pending));
  }

  #termsOf({ endMs, alternatives }: HandOverUltimatum): Ultimatum {
    return { remainingMs: Math.max(0, Math.ceil(endMs - this.#clock.monotonic())), alternatives };
  }

  #sayVoid(broker: BrokerId, { topicId, partition, attempt }: Omit<HandOverVoid, "type">): void {
    this.#links.send(broker, { type: "handOverVoid", topicId, partition, attempt });
  }

  /**
   * Stops waiting for a move. One that was submitted keeps its entry, so that no second hand-over begins before the
   * first is settled.
   */
  #giveUp(pending: Pending): void {
    if (pending.isSubmitted) pending.done(false);
    else this.#end(pending, false);
  }

  #end(pending: Pending, isMoved: boolean): void {
    const key = partitionKey(pending.move);
    if (this.#pending.get(key) !== pending) return;
    this.#pending.delete(key);
    if (pending.move.ultimatum === undefined) this.#plannedCount--;
    pending.timer?.cancel();
    pending.done(isMoved);
    if (isMoved) pending.successor?.done(false);
    else if (pending.successor !== undefined) this.#begin(pending.successor);
    this.#next();
  }
}
