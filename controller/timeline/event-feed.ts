import type { Clock } from "#base/clock.ts";
import { jsonPieces } from "#base/json-pieces.ts";
import type { ClusterEvent, ClusterEventMessage } from "#contract/cluster-events.ts";
import { EventHistory, eventBytes } from "#contract/event-history.ts";
import type { Session } from "../sessions/session.ts";
import { SharedText } from "../sessions/shared-text.ts";
import type { UntimedEvent } from "./commit-events.ts";

/** Less than brokers keep: the repeated events precede a returning broker's next delta, and must not delay it. */
const KEPT_BYTES = 512 * 1024;

type Receiver = Pick<Session, "readsEvents" | "sendChunks">;

/** Gives events their time, and sends them to the brokers that support them (docs/adr/0046). */
export class EventFeed {
  readonly #clock: Clock;
  readonly #controllerEpoch: number;
  readonly #history = new EventHistory(KEPT_BYTES);
  #newestMs = 0;

  constructor(ports: { clock: Clock }, { controllerEpoch }: { controllerEpoch: number }) {
    this.#clock = ports.clock;
    this.#controllerEpoch = controllerEpoch;
    this.#record({ cause: "controller-started", brokers: [], isClusterWide: true, isPartial: false, changes: [] });
  }

  publish(untimed: readonly UntimedEvent[], receivers: Iterable<Receiver>): void {
    const events = untimed.map((event) => this.#record(event));
    if (events.length > 0) send(events, receivers);
  }

  /** Repeats the recent events for a broker that has just registered. */
  welcome(receiver: Receiver): void {
    send(this.#history.after(null), [receiver]);
  }

  #record(untimed: UntimedEvent): ClusterEvent {
    // The time is also the event's id, so it must increase even if the clock does not.
    this.#newestMs = Math.max(Math.floor(this.#clock.now()), this.#newestMs + 1);
    const event = { controllerEpoch: this.#controllerEpoch, atMs: this.#newestMs, ...untimed };
    this.#history.add(event);
    return event;
  }
}

function send(events: readonly ClusterEvent[], receivers: Iterable<Receiver>): void {
  const text = new SharedText(linesOf(events));
  const sizeBytes = events.reduce((sum, event) => sum + eventBytes(event), 0);
  for (const receiver of receivers) if (receiver.readsEvents) receiver.sendChunks(text, sizeBytes);
}

function* linesOf(events: readonly ClusterEvent[]): Generator<string> {
  for (const event of events) {
    yield* jsonPieces({ type: "clusterEvent", event } satisfies ClusterEventMessage);
    yield "\n";
  }
}
