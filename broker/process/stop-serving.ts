import type { TcpListener } from "#adapters/tcp-listener.ts";
import { type Clock, within } from "#base/clock.ts";

/** A TLS listener stays open until its clients have read their last responses, which a stalled client never does. */
export const CLIENT_CLOSE_MS_MAX = 1000;

/** Closes the Kafka listeners, and stops the broker. Only the wait for clients is limited. */
export async function stopServing(
  broker: { stop(): Promise<unknown> },
  listeners: readonly Pick<TcpListener, "close">[],
  clock: Clock,
): Promise<void> {
  const closed = Promise.all(listeners.map((listener) => listener.close()));
  await broker.stop();
  await within(clock, CLIENT_CLOSE_MS_MAX, closed);
}
