import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { Random } from "#base/random.ts";
import { TimeSlices } from "#base/time-slices.ts";
import { CONTROL_PATH } from "#contract/internal-routes.ts";
import type { Address, Network } from "#ports/network.ts";
import { HostedController, type StorePorts } from "./hosted-controller.ts";
import { pacedRead } from "./paced-read.ts";
import { RelayedStreams } from "./stream-relay.ts";
import { PING_MS, type ToMain, type ToThread } from "./thread-calls.ts";
import type { ThreadLink } from "./thread-link.ts";

const UNPINGED_MS_MAX = 3 * PING_MS;

/**
 * A clock that stops while the main thread stands still. The brokers' heartbeats come through that thread, so their
 * silence in that time must not end their sessions.
 */
export function pingedClock(clock: Clock): Clock & { onPing(): void } {
  let pingedAtMs = clock.monotonic();
  let countedMs = pingedAtMs;
  const monotonic = (): number => countedMs + Math.min(clock.monotonic() - pingedAtMs, UNPINGED_MS_MAX);
  return {
    now: () => clock.now(),
    after: (delayMs, fn) => clock.after(delayMs, fn),
    soon: (fn) => clock.soon(fn),
    monotonic,
    onPing() {
      countedMs = monotonic();
      pingedAtMs = clock.monotonic();
    },
  };
}

export const loggerThrough = (link: ThreadLink<ToMain>): Logger => ({
  debug: (...line) => link.tell("log", "debug", ...line),
  info: (...line) => link.tell("log", "info", ...line),
  warn: (...line) => link.tell("log", "warn", ...line),
  error: (...line) => link.tell("log", "error", ...line),
});

const networkThrough = (link: ThreadLink<ToMain>): Network => ({
  exchange: async () => ({ kind: "unreachable", reason: "a controller does not open connections" }),
  probe: async (...given) => (await link.ask("probe", ...given)) ?? { kind: "silent" },
  post: (...given) => link.ask("post", ...given),
});

/** Runs in a controller's own thread: does what the `ThreadRun` in the main thread asks. */
export function serveController(
  link: ThreadLink<ToMain>,
  { address, ...given }: StorePorts & { clock: Clock; random: Random; address: Address },
): void {
  const clock = pingedClock(given.clock);
  const ports = { ...given, clock, logger: loggerThrough(link), network: networkThrough(link) };
  const streams = new RelayedStreams(link);
  let hosted: HostedController | null = null;
  const slices = new TimeSlices(given.clock);
  // Every commit makes the reconciler ask again, and the cost grows with the number of unhealthy partitions.
  const overview = pacedRead(given.clock, () => hosted && slices.run(hosted.overviewSteps()));
  link.serve<ToThread>({
    ...streams.events,
    ping: () => clock.onPing(),
    start(options) {
      hosted = new HostedController(ports, options, {
        address,
        onClusterUpdate: (clusterUpdate) => link.tell("onClusterUpdate", clusterUpdate),
        onVitals: (vitals) => link.tell("onVitals", vitals),
        onOutgrown: null,
      });
    },
    call(name, about) {
      if (name === "overview") return overview();
      return hosted === null ? null : Reflect.apply(hosted[name], hosted, about);
    },
    open(socket) {
      const stream = streams.open(socket);
      const refuse = (): void => stream.destroy();
      hosted?.onExchange(CONTROL_PATH, () => stream, refuse);
    },
  });
}
