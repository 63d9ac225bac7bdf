import { assert } from "#base/assert.ts";
import type { BrokerId, Offset } from "#base/ids.ts";
import type { HandOver, HandOverVoid } from "#contract/hand-over.ts";
import type { AppendHold } from "./append-hold.ts";
import type { ControllerLink } from "../cluster-view.ts";
import type { Deadline, Deadlines } from "../deadlines.ts";
import type { Leadership } from "./leadership.ts";

/** How long the target may take to have the leader's log end, and then the controller to commit. */
const HOLD_MS = 500;

interface Watch {
  readonly message: HandOver;
  readonly leadership: Leadership;
  readonly log: { readonly logEnd: Offset };
  /**
   * `ready`: the controller was told, and may commit the change of leader. `undecided`: it took too long, and appends
   * go on.
   */
  stage: "waiting" | "ready" | "undecided";
  deadline: Deadline | null;
  heldMs: number;
  /** The sum of the candidates' log end offsets at the previous deadline. It grows with each of their acks. */
  ackedSum: number;
}

/**
 * The old leader's part of a planned change of leader. It holds appends until the next leader has its log end, tells
 * the controller, and waits for the row. If the controller takes longer than clients should wait, appends go on. The
 * next leader may then lead already, so records are acknowledged only once they are committed, with acks=1 too.
 */
export class HandOverWatch {
  readonly #ports: { readonly controller: ControllerLink; readonly deadlines: Deadlines };
  readonly #hold: AppendHold;
  #watch: Watch | null = null;

  constructor(ports: { readonly controller: ControllerLink; readonly deadlines: Deadlines }, hold: AppendHold) {
    this.#ports = ports;
    this.#hold = hold;
  }

  /** Appends go on, although another broker may lead already. */
  get isUndecided(): boolean {
    return this.#watch?.stage === "undecided";
  }

  /**
   * The controller asks for a hand-over to `message.target`. It asks again only once an earlier request cannot have an
   * effect.
   */
  start(message: HandOver, leadership: Leadership, log: Watch["log"]): void {
    this.#watch?.deadline?.cancel();
    this.#hold.close("handOver");
    const ackedSum = ackedSumOf(message, leadership);
    const watch: Watch = { message, leadership, log, stage: "waiting", deadline: null, heldMs: 0, ackedSum };
    watch.deadline = this.#ports.deadlines.after(HOLD_MS, () => this.#onNotReady(watch));
    this.#watch = watch;
    this.check();
  }

  /** Log ends moved: the target may have everything. */
  check(): void {
    const watch = this.#watch;
    if (watch?.stage !== "waiting") return;
    const candidates = watch.heldMs === 0 ? [watch.message.target] : candidatesOf(watch.message);
    const target = candidates.find((candidate) => hasEverything(watch, candidate));
    if (target === undefined) return;
    assert(this.#hold.isClosed, "appends are held when a hand-over is reported as ready");
    watch.deadline?.cancel();
    watch.deadline = this.#ports.deadlines.after(HOLD_MS, () => this.#goOnUndecided(watch));
    watch.stage = "ready";
    this.#answer({ ...watch.message, target }, true);
  }

  /** The controller has given the hand-over up. */
  onVoid({ attempt }: HandOverVoid): void {
    if (this.#watch?.message.attempt === attempt) this.end();
  }

  /** The rows of the new session say what was decided, and its controller knows of no open hand-over. */
  onSession(): void {
    this.end();
  }

  /** The move is made or given up: appends go on. */
  end(): void {
    this.#watch?.deadline?.cancel();
    this.#watch = null;
    this.#hold.open("handOver");
  }

  #onNotReady(watch: Watch): void {
    const { ultimatum } = watch.message;
    if (ultimatum === undefined) {
      this.#answer(watch.message, false);
      return this.end();
    }
    watch.heldMs += HOLD_MS;
    // The forced election may have been committed, and would discard records that only this broker has.
    if (watch.heldMs >= ultimatum.remainingMs + HOLD_MS) return this.#goOnUndecided(watch);
    watch.deadline = this.#ports.deadlines.after(HOLD_MS, () => this.#onNotReady(watch));
    this.#reportProgress(watch);
    this.check();
  }

  #reportProgress(watch: Watch): void {
    const previousSum = watch.ackedSum;
    watch.ackedSum = ackedSumOf(watch.message, watch.leadership);
    if (watch.ackedSum <= previousSum) return;
    const { topicId, partition, attempt } = watch.message;
    this.#ports.controller.send({ type: "handOverProgress", topicId, partition, attempt });
  }

  #goOnUndecided(watch: Watch): void {
    watch.stage = "undecided";
    watch.deadline = null;
    this.#hold.open("handOver");
  }

  #answer({ topicId, partition, leaderEpoch, target, attempt }: HandOver, isReady: boolean): void {
    const message = { type: "handOverReady", topicId, partition, leaderEpoch, target, attempt, isReady } as const;
    this.#ports.controller.send(message);
  }
}

const candidatesOf = ({ target, ultimatum }: HandOver): BrokerId[] => [target, ...(ultimatum?.alternatives ?? [])];

const ackedSumOf = (message: HandOver, leadership: Leadership): number =>
  candidatesOf(message).reduce((sum, candidate) => sum + (leadership.ackedEndOf(candidate) ?? 0), 0);

function hasEverything(watch: Watch, target: BrokerId): boolean {
  const progress = watch.leadership.progressOf(target);
  return progress !== undefined && progress.isAligned && progress.logEnd === watch.log.logEnd;
}
