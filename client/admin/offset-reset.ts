import { TidemarkError } from "#base/errors.ts";
import { type TopicPartition, topicPartitionKey } from "../topic-partition.ts";
import type { GroupAdmin, GroupKind } from "./group-admin.ts";

export type ResetTarget =
  | { readonly kind: "earliest" | "latest" }
  /** `label` precedes the offset in an error, and names the option or field that it came from. */
  | { readonly kind: "offset"; readonly offset: bigint; readonly label: string }
  /** From the committed offset or, without one, from the log start offset. */
  | { readonly kind: "shift"; readonly by: bigint }
  /** At least 0: ListOffsets gives negative timestamps other meanings. */
  | { readonly kind: "time"; readonly timestampMs: bigint };

interface KnownOffsets {
  readonly beginning: bigint;
  readonly end: bigint;
  /** Null when nothing was committed. */
  readonly committed: bigint | null;
  /** The first record at or after the requested time, or else the end. */
  readonly atTime: bigint;
}

export interface PlannedOffset extends TopicPartition, Omit<KnownOffsets, "atTime"> {
  readonly offset: bigint;
}

/** Milliseconds since 1970, from the year 2001 on. */
const LIKE_A_TIME = 1_000_000_000_000n;

/**
 * The offset of `target` in one partition. An offset outside the log is moved to its nearer end.
 * @throws TidemarkError BAD_INPUT for an offset that is a time in milliseconds, which would skip every record.
 */
export function targetOffset(target: ResetTarget, { beginning, end, committed, atTime }: KnownOffsets): bigint {
  const within = (offset: bigint): bigint => (offset < beginning ? beginning : offset > end ? end : offset);
  switch (target.kind) {
    case "earliest":
      return beginning;
    case "latest":
      return end;
    case "shift":
      return within((committed ?? beginning) + target.by);
    case "time":
      return within(atTime);
    case "offset":
      if (target.offset >= LIKE_A_TIME && target.offset > end) throw timeAsOffset(target, end);
      return within(target.offset);
  }
}

function timeAsOffset({ offset, label }: Extract<ResetTarget, { kind: "offset" }>, end: bigint): TidemarkError {
  const time = new Date(Number(offset));
  const meant = Number.isNaN(time.getTime()) ? "2026-11-28T12:00:00Z" : time.toISOString();
  const says = `the partition's end offset is ${end}; if you meant a time in milliseconds, write ${meant}`;
  return new TidemarkError("BAD_INPUT", `${label} ${offset}: ${says}`);
}

/** These partitions of a topic, or all (null). @throws TidemarkError BAD_INPUT for one that does not exist. */
export async function partitionsToReset(
  admin: GroupAdmin,
  topic: string,
  only: readonly number[] | null,
): Promise<TopicPartition[]> {
  const count = await admin.partitionCount(topic);
  const missing = only?.find((partition) => partition >= count);
  if (missing !== undefined) {
    throw new TidemarkError("BAD_INPUT", `topic ${topic} has partitions 0 to ${count - 1}, not ${missing}`);
  }
  const partitions = only === null ? Array.from({ length: count }, (_, partition) => partition) : [...new Set(only)];
  return partitions.sort((a, b) => a - b).map((partition) => ({ topic, partition }));
}

interface Reset {
  readonly id: string;
  readonly kind: GroupKind;
  readonly places: readonly TopicPartition[];
  readonly target: ResetTarget;
}

/** The offsets that a reset would commit. Changes nothing. */
export async function planReset(admin: GroupAdmin, { id, kind, places, target }: Reset): Promise<PlannedOffset[]> {
  const offsets = await admin.committed(id, kind, places);
  const before = new Map(offsets.map((one) => [topicPartitionKey(one), one.offset]));
  const bounds = await admin.bounds(places);
  const atTime = target.kind === "time" ? await admin.at(places, target.timestampMs) : new Map<string, bigint>();
  return places.map((place) => {
    const key = topicPartitionKey(place);
    const known = { ...(bounds.get(key) ?? { beginning: 0n, end: 0n }), committed: before.get(key) ?? null };
    return { ...place, ...known, offset: targetOffset(target, { ...known, atTime: atTime.get(key) ?? known.end }) };
  });
}
