/* The live state of the cluster, which every page reads. One stream per visible tab keeps it up to date. */
import { batch, computed, type ReadonlySignal, signal } from "@preact/signals";
import { backoffMs } from "#base/backoff.ts";
import type { ClusterState, TopicState } from "../../api/cluster-state.ts";
import { applyUpdate, EMPTY_CLUSTER } from "../../api/cluster-update.ts";
import type { LiveEvent } from "../../api/live.ts";
import { call, follow } from "./server.ts";

type Connection = "connecting" | "live" | "disconnected";

const BACKOFF = { minMs: 250, maxMs: 4000 };

const state = signal<ClusterState | null>(null);
const status = signal<Connection>("connecting");

/** Null until the first event. It keeps its last value while the stream is closed. */
export const cluster: ReadonlySignal<ClusterState | null> = state;
/** The connection to the console's server. Whether brokers respond is in `cluster.value.failure`. */
export const connection: ReadonlySignal<Connection> = status;

/** Whether the built-in schema registry is on; null until brokers have responded. */
export const hasSchemas: ReadonlySignal<boolean | null> = computed(() =>
  state.value === null || state.value.updatedAtMs === 0 ? null : state.value.hasSchemas,
);

const topics = computed(() => state.value?.topics);
const topicsByName = computed(() => new Map(topics.value?.map((topic) => [topic.name, topic])));

/** A component that calls this is rendered again when any topic changes. */
export const topicNamed = (name: string): TopicState | undefined => topicsByName.value.get(name);

/** The open stream, with the latest revision that it has delivered and the refreshes that wait for a later one. */
let stream: { revision: number; readonly waiting: Map<() => void, number> } | null = null;

/** Resolves when `cluster` has the result of a poll that began after this call, or the stream has closed. */
export async function refreshCluster(): Promise<void> {
  // The change that preceded the refresh has succeeded, and `connection` shows a lost connection.
  const refreshed = await call("live.refresh", {}).catch(() => null);
  const current = stream;
  if (refreshed === null || current === null || current.revision >= refreshed.revision) return;
  await new Promise<void>((resolve) => current.waiting.set(resolve, refreshed.revision));
}

/** Follows one stream until it ends. Resolves to whether it delivered an event. */
async function followOnce(signal: AbortSignal): Promise<boolean> {
  const current = { revision: -1, waiting: new Map<() => void, number>() };
  stream = current;
  let received = EMPTY_CLUSTER;
  const onEvent = ({ revision, update }: LiveEvent): void => {
    received = applyUpdate(received, update);
    current.revision = revision;
    batch(() => {
      // A server that has just started, and reaches no broker, knows less than this page.
      const [known, { updatedAtMs, failure }] = [state.peek(), received];
      state.value = updatedAtMs === 0 && known !== null ? { ...known, failure } : received;
      status.value = "live";
    });
    for (const [resolve, awaited] of current.waiting) {
      if (awaited <= revision && current.waiting.delete(resolve)) resolve();
    }
  };
  // Every failure leads to a new attempt. `follow` itself reports a session that has ended.
  await follow("live.follow", {}, { signal, onEvent }).catch(() => {});
  if (stream === current) stream = null;
  for (const resolve of current.waiting.keys()) resolve();
  return current.revision >= 0;
}

async function followUntil(signal: AbortSignal): Promise<void> {
  let failures = 1;
  while (!signal.aborted) {
    failures = (await followOnce(signal)) ? 1 : failures + 1;
    if (signal.aborted) return;
    status.value = "disconnected";
    await new Promise((resolve) => setTimeout(resolve, backoffMs(failures, BACKOFF)));
  }
}

/**
 * Keeps `cluster` up to date while the tab is visible. A hidden tab closes its stream: browsers allow six connections
 * to a host for all tabs, and the server stops polling with the last stream.
 * @returns a function that stops following, and clears the state.
 */
export function followCluster(): () => void {
  let following: AbortController | null = null;
  const stop = (): void => {
    following?.abort();
    following = null;
    status.value = "connecting";
  };
  const adjust = (): void => {
    if (document.hidden) stop();
    else if (following === null) {
      following = new AbortController();
      void followUntil(following.signal);
    }
  };
  document.addEventListener("visibilitychange", adjust);
  adjust();
  return () => {
    document.removeEventListener("visibilitychange", adjust);
    stop();
    state.value = null;
  };
}
