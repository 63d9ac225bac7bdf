import type { Offset, TimestampMs } from "#base/ids.ts";
import { ObjectStoreError } from "#ports/object-store.ts";
import type { PartitionLog } from "../storage/partition-log.ts";
import type { FoundOffset } from "../storage/read/log-times.ts";

/** The part of a replica that lookups by timestamp use. */
export interface SearchedReplica {
  readonly log: Pick<
    PartitionLog,
    "logStart" | "localStart" | "remote" | "offsetForTimestamp" | "offsetOfMaxTimestamp"
  >;
  /** See RemoteTier. */
  readonly remoteTier: {
    offsetForTimestamp(replica: SearchedReplica, timestampMs: TimestampMs): Promise<FoundOffset | null>;
    offsetOfMaxTimestamp(replica: SearchedReplica): Promise<FoundOffset | null>;
  } | null;
}

type Found = Promise<FoundOffset | null>;

/** Whether some records are in the object store only. A lookup may then have to wait for the store. */
export const hasRemoteOnlyRecords = ({ log }: Pick<SearchedReplica, "log">): boolean => log.localStart > log.logStart;

/**
 * The first record of both tiers whose timestamp is at least `timestampMs`. Rejects with ObjectStoreError, or with
 * LOG_CORRUPT, if that record may be one that cannot be read.
 */
export function offsetForTimestamp(replica: SearchedReplica, timestampMs: TimestampMs): Found {
  const { log } = replica;
  if (isLocalOnly(replica)) return log.offsetForTimestamp(timestampMs);
  return untilStable(replica, async () => {
    const remote = mayBeRemote(replica, timestampMs)
      ? await tierOf(replica).offsetForTimestamp(replica, timestampMs)
      : null;
    return remote ?? (await log.offsetForTimestamp(timestampMs));
  });
}

/**
 * The first record of both tiers that has the max timestamp. Local records from `to` on do not count. Rejects like
 * `offsetForTimestamp`.
 */
export function offsetOfMaxTimestamp(replica: SearchedReplica, to: Offset): Found {
  const { log } = replica;
  if (isLocalOnly(replica)) return log.offsetOfMaxTimestamp(to);
  return untilStable(replica, async () => {
    const local = await log.offsetOfMaxTimestamp(to);
    const localMs = local?.timestampMs ?? 0;
    const remote = mayBeRemote(replica, localMs) ? await tierOf(replica).offsetOfMaxTimestamp(replica) : null;
    return remote !== null && remote.timestampMs >= localMs ? remote : local;
  });
}

const isLocalOnly = (replica: SearchedReplica): boolean =>
  replica.remoteTier === null && !hasRemoteOnlyRecords(replica);

const mayBeRemote = (replica: SearchedReplica, timestampMs: number): boolean =>
  hasRemoteOnlyRecords(replica) && (replica.log.remote?.maxTimestampMs ?? timestampMs) >= timestampMs;

function tierOf({ remoteTier }: SearchedReplica): NonNullable<SearchedReplica["remoteTier"]> {
  if (remoteTier === null) throw new ObjectStoreError("Unavailable", "this broker has no object store");
  return remoteTier;
}

/**
 * Repeats the search if retention has deleted its result, or if local retention has moved records to the tier that was
 * already searched. Otherwise a consumer would skip records, or jump to the end of the log.
 */
async function untilStable(replica: SearchedReplica, search: () => Found): Found {
  const { log } = replica;
  for (;;) {
    const { localStart } = log;
    const found = await search();
    if (found !== null && found.offset < log.logStart) continue;
    const isBelowMove = found !== null && found.offset < localStart;
    if (isBelowMove || log.localStart === localStart || !hasRemoteOnlyRecords(replica)) return found;
  }
}
