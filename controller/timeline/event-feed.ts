import type { Clock } from "#base/clock.ts";
import { jsonPieces } from "#base/json-pieces.ts";
import type { Logger } from "#base/logging.ts";
import type { ClusterEvent, ClusterEventMessage } from "#contract/cluster-events.ts";
import { EventHistory, eventBytes } from "#contract/event-history.ts";
import type { State } from "../machine/state.ts";
import type { Step } from "../machine/step.ts";
import type { Session } from "../sessions/session.ts";
import { SharedText } from "../sessions/shared-text.ts";
import { eventsOf, type UntimedEvent } from "./commit-events.ts";

/** Less than brokers keep: the repeated events precede a returning broker's next delta, and must not delay it. */
const KEPT_BYTES = 512 * 1024;
/** The delta of a larger commit takes several writes, which describing the commit at once would delay. */
const PROMPT_CHANGES_MAX = 200;
const LARGE_COMMIT_DELAY_MS = 500;

type Receiver = Pick<Session, "sendChunks">;

interface Pending {
  /** Unix time. */
  readonly atMs: number;
  /** Monotonic time. */
  readonly dueAtMs: number;
  readonly describe: () => readonly UntimedEvent[];
}

/** Describes commits, and sends the events in order to the brokers that support them (docs/adr/0046). */
export class EventFeed {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #controllerEpoch: number;
  readonly #receivers: () => Iterable<Receiver>;
  readonly #history = new EventHistory(KEPT_BYTES);
  readonly #pending: Pending[] = [];
  #newestMs = 0;

  constructor(
    ports: { clock: Clock; logger: Logger },
    options: { controllerEpoch: number; receivers: () => Iterable<Receiver> },
  ) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#controllerEpoch = options.controllerEpoch;
    this.#receivers = options.receivers;
    const scope = { brokers: [], isClusterWide: true, isPartial: false, changes: [] };
    this.#record({ cause: "controller-started", ...scope }, ports.clock.now());
  }

  /** To be called after the commit's delta was published. @param before  the state before the commit. */
  onCommitted(before: State, steps: readonly Step[]): void {
    const changeCount = steps.reduce((sum, { changes }) => sum + changes.length, 0);
    this.#enqueue(() => eventsOf(before, steps), changeCount > PROMPT_CHANGES_MAX ? LARGE_COMMIT_DELAY_MS : 0);
  }

  /** For an action that is not a commit. */
  publish(event: UntimedEvent): void {
    this.#enqueue(() => [event], 0);
  }

  /** Sends the events that are due. To be called periodically. */
  flush(): void {
    const nowMs = this.#clock.monotonic();
    while ((this.#pending[0]?.dueAtMs ?? Number.POSITIVE_INFINITY) <= nowMs) {
      const { atMs, describe } = this.#pending.shift()!;
      try {
        const events = describe().map((event) => this.#record(event, atMs));
        if (events.length > 0) send(events, this.#receivers());
      } catch (error) {
        // The commit is complete, and a gap in the timeline is no reason to stop electing leaders.
        this.#logger.error("recording cluster events failed", { error: String(error) });
      }
    }
  }

  /** Repeats the recent events for a broker that has just registered. */
  welcome(receiver: Receiver): void {
    send(this.#history.after(null), [receiver]);
  }

  #enqueue(describe: Pending["describe"], delayMs: number): void {
    this.#pending.push({ atMs: this.#clock.now(), dueAtMs: this.#clock.monotonic() + delayMs, describe });
    // An earlier large commit is left to the periodic call, because this commit may be a failover too.
    if (this.#pending.length === 1) this.flush();
  }

  #record(untimed: UntimedEvent, atMs: number): ClusterEvent {
    // The time is also the event's id, so it must increase even if the clock does not.
    this.#newestMs = Math.max(Math.floor(atMs), this.#newestMs + 1);
    const event = { controllerEpoch: this.#controllerEpoch, atMs: this.#newestMs, ...untimed };
    this.#history.add(event);
    return event;
  }
}

function send(events: readonly ClusterEvent[], receivers: Iterable<Receiver>): void {
  const text = new SharedText(linesOf(events));
  const sizeBytes = events.reduce((sum, event) => sum + eventBytes(event), 0);
  for (const receiver of receivers) receiver.sendChunks(text, sizeBytes);
}

function* linesOf(events: readonly ClusterEvent[]): Generator<string> {
  for (const event of events) {
    yield* jsonPieces({ type: "clusterEvent", event } satisfies ClusterEventMessage);
    yield "\n";
  }
}
