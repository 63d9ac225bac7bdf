import { assert } from "#base/assert.ts";
import type { BrokerId, Offset } from "#base/ids.ts";
import type { HandOver, HandOverVoid } from "#contract/control.ts";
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
  readonly stage: "waiting" | "ready" | "undecided";
  readonly deadline: Deadline | null;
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
    const deadline = this.#ports.deadlines.after(HOLD_MS, () => this.#giveUp());
    this.#watch = { message, leadership, log, stage: "waiting", deadline };
    this.check();
  }

  /** Log ends moved: the target may have everything. */
  check(): void {
    const watch = this.#watch;
    if (watch === null || watch.stage !== "waiting" || !hasEverything(watch, watch.message.target)) return;
    assert(this.#hold.isClosed, "appends are held when a hand-over is reported as ready");
    watch.deadline?.cancel();
    const deadline = this.#ports.deadlines.after(HOLD_MS, () => this.#goOnUndecided());
    this.#watch = { ...watch, stage: "ready", deadline };
    this.#answer(watch.message, true);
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

  #giveUp(): void {
    const watch = this.#watch;
    if (watch !== null) this.#answer(watch.message, false);
    this.end();
  }

  #goOnUndecided(): void {
    const watch = this.#watch;
    if (watch !== null) this.#watch = { ...watch, stage: "undecided", deadline: null };
    this.#hold.open("handOver");
  }

  #answer({ topicId, partition, leaderEpoch, target, attempt }: HandOver, isReady: boolean): void {
    const message = { type: "handOverReady", topicId, partition, leaderEpoch, target, attempt, isReady } as const;
    this.#ports.controller.send(message);
  }
}

function hasEverything(watch: Watch, target: BrokerId): boolean {
  const progress = watch.leadership.progressOf(target);
  return progress !== undefined && progress.isAligned && progress.logEnd === watch.log.logEnd;
}
