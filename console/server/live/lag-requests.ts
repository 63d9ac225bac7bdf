import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { type LagQuery, readLagBounds } from "#protocol/lag.ts";
import type { Connection } from "../../../client/network/connection.ts";
import type { GroupReading } from "./tracked-groups.ts";
import type { TrackedPartition, TrackedTopics } from "./tracked-topic.ts";

const TIMEOUT_MS = 2000;

export interface TrackedQuery extends LagQuery {
  readonly tracked: TrackedPartition;
}

/** One query for each partition in which a group is below the end offset, however many groups read it. */
export function lagQueriesOf(readings: readonly GroupReading[], topics: TrackedTopics): TrackedQuery[] {
  const queries = new Map<TrackedPartition, TrackedQuery>();
  for (const { positions } of readings) {
    for (const { topic, partitions } of typeof positions === "string" ? [] : (positions ?? [])) {
      for (const { partition, offset: from } of partitions) {
        const tracked = topics.get(topic)?.partitions[partition];
        if (tracked === undefined || from < 0 || from >= (queries.get(tracked)?.from ?? tracked.endOffset ?? 0))
          continue;
        queries.set(tracked, { topic, partition, from, tracked });
      }
    }
  }
  return [...queries.values()];
}

/** Stores the bounds that the leader reports. */
export async function readBounds(leader: Connection, queries: readonly TrackedQuery[]): Promise<void> {
  const found = await readLagBounds((request) => leader.send(listOffsets, request), queries, TIMEOUT_MS);
  for (const [index, bounds] of found.entries()) {
    if (typeof bounds !== "number") queries[index]!.tracked.lagBounds = bounds;
  }
}
