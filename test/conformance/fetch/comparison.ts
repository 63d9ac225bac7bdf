import { BacklogReader, type FetchLimits, MIB, PARTITIONS } from "./backlog.ts";

/** For each partition. A leader keeps all of them in memory until it restarts. */
export const BATCHES = 25;
/** A fetch counts as waiting if it takes most of this time. */
const MAX_WAIT_MS = 10_000;

const ALL = new Array<number>(PARTITIONS).fill(0);

type Fetch = FetchLimits & { readonly offsets: readonly number[] };

/** Sent one at a time, because Tidemark shrinks its responses while other large responses occupy its memory. */
const LARGE_FETCHES: Readonly<Record<string, Fetch>> = {
  "default limits": { offsets: ALL.slice(0, 8) },
  "small partition limit": { offsets: ALL, partitionMaxBytes: 350_000 },
  "large partition limit": { offsets: [0, 1], partitionMaxBytes: 2_250_000 },
  "response limit": { offsets: ALL, maxBytes: 3_250_000, partitionMaxBytes: 1_002_000 },
  "first batch above both limits": { offsets: ALL, maxBytes: 10, partitionMaxBytes: 10 },
  "min.bytes is available": { offsets: [0, 0, 0], minBytes: 2 * MIB },
  "min.bytes equals the limits": { offsets: [0], minBytes: MIB, maxBytes: MIB },
};

/** Sent together, because each waits for `MAX_WAIT_MS`. */
const WAITING_FETCHES: Readonly<Record<string, Fetch>> = {
  "min.bytes is above the partition limit": { offsets: [0], minBytes: 2 * MIB },
  "min.bytes is not available": { offsets: [BATCHES - 2], minBytes: MIB },
  "no records": { offsets: [BATCHES] },
};

/** One line for each fetch: its batches per partition, and whether it waited. */
export async function describeFetches(address: string, { rack = "" } = {}): Promise<string[]> {
  const describe = async ([name, { offsets, ...limits }]: [string, Fetch]): Promise<string> => {
    using reader = new BacklogReader(address, { rack });
    await reader.untilServed(BATCHES);
    const startMs = performance.now();
    const counts = await reader.fetch(offsets, { ...limits, maxWaitMs: MAX_WAIT_MS });
    const hasWaited = performance.now() - startMs > 0.9 * MAX_WAIT_MS;
    return `${name}: ${counts.join(" ")} batches ${hasWaited ? "after max.wait" : "without waiting"}`;
  };
  const lines: string[] = [];
  for (const fetch of Object.entries(LARGE_FETCHES)) lines.push(await describe(fetch));
  return [...lines, ...(await Promise.all(Object.entries(WAITING_FETCHES).map(describe)))];
}
