import type { TopicRow } from "#contract/rows.ts";
import { LATEST } from "../../../peers/offset-request.ts";
import type { ApiContext } from "../api-context.ts";
import { isApiError } from "../api-error.ts";
import { positionsAt } from "../offsets-at.ts";
import { partitionsWithLeader } from "../topics.ts";
import type { FetchPosition } from "./fetches.ts";
import type { GroupOffsets } from "./group-offsets.ts";
import type { ReaderGroup } from "./reader.ts";

/** The offsets of a group without members expire `offsets.retention.minutes` after their last commit. */
const RENEWAL_MS = 60 * 60 * 1000;

/** The group of a reader with `commit=confirmed`. It commits no progress, and only keeps offsets from expiring. */
export function confirmedGroup({ broker: { clock } }: ApiContext, offsets: GroupOffsets): ReaderGroup {
  let renewedMs = clock.monotonic();
  return {
    commitLater(): void {
      if (clock.monotonic() - renewedMs < RENEWAL_MS) return;
      renewedMs = clock.monotonic();
      offsets.renewLater();
    },
    commitLast: async () => null,
  };
}

interface Resumption {
  readonly topic: TopicRow;
  readonly partitions: readonly number[];
  /** The offsets of the client's `Last-Event-ID`. */
  readonly resumed: readonly number[];
  readonly committed: readonly (FetchPosition | null)[];
}

/**
 * The positions that an event id confirms, with leader epochs, by which the group's next reader detects a truncation.
 * A partition keeps its committed offset if the log is not known to reach the id's offset: committing an offset beyond
 * the end would skip future records, and an unavailable partition must not fail the stream.
 */
export async function confirmedByEventId(
  api: ApiContext,
  { topic, partitions, resumed, committed }: Resumption,
): Promise<FetchPosition[]> {
  const led = new Set(partitionsWithLeader(api.broker, topic));
  const moved = partitions.filter((partition, at) => led.has(partition) && resumed[at] !== committed[at]?.offset);
  const ends = await positionsAt(api, { topic, partitions: moved, timestamp: LATEST });
  return partitions.map((partition, at) => {
    const offset = resumed[at]!;
    const end = isApiError(ends) ? undefined : ends[moved.indexOf(partition)];
    if (end !== undefined && offset <= end.offset) return { offset, leaderEpoch: end.leaderEpoch };
    return committed[at] ?? end ?? { offset, leaderEpoch: -1 };
  });
}
