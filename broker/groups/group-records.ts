import type { StoredRecord } from "../coordination/coordinator-log.ts";
import { compileReader, compileWriter } from "#protocol/codec.ts";
import { MalformedError } from "#protocol/malformed.ts";
import { Reader } from "#protocol/reader.ts";
import {
  array,
  boolean,
  bytes,
  type Infer,
  int32,
  int64,
  leaderEpoch,
  offset,
  type Shape,
  string,
  struct,
  topicId,
} from "#protocol/schema.ts";
import { Writer } from "#protocol/writer.ts";
import type { GroupMetadata } from "./classic/group-metadata.ts";

/*
 * Records of `__consumer_offsets`, in the versions that Kafka 4 writes, so that Kafka's tools can read them. Keys and
 * values begin with their version. A key of version 0 or 1 names a committed offset, one of version 2 a group. A null
 * value deletes what the key names. Source: Kafka's message definitions (OffsetCommitKey and so on).
 */

const offsetKey = { group: string, topic: string, partition: int32 };
const groupKey = { group: string };

const mirrorMark = {
  /** A client has joined the group or committed the offset. Otherwise the offset is a mirror's copy. */
  hasMoved: boolean,
  /** The last offset that a mirror copied; −1 if it copied none. */
  copiedOffset: offset,
};

const offsetValue = {
  offset,
  leaderEpoch: leaderEpoch.since(3).default(-1).ignorable(),
  metadata: string,
  commitTimestamp: int64,
  expireTimestamp: int64.since(1).until(1).default(-1).ignorable(),
  topicId: topicId.since(4).tagged(0).ignorable(),
  /** Tidemark's own field. Kafka's tools skip it. */
  mark: struct(mirrorMark).since(4).nullable(4).default(null).tagged(10_000).ignorable(),
};

const groupValue = {
  protocolType: string,
  generation: int32,
  protocol: string.nullable(),
  leader: string.nullable(),
  currentStateTimestamp: int64.since(2).default(-1).ignorable(),
  members: array({
    memberId: string,
    groupInstanceId: string.since(3).nullable(3).default(null).ignorable(),
    clientId: string,
    clientHost: string,
    rebalanceTimeout: int32.since(1).ignorable(),
    sessionTimeout: int32,
    subscription: bytes,
    assignment: bytes,
  }),
};

/** Only offsets of topics that are or were mirrored have a mark. */
export type MirrorMark = Infer<typeof mirrorMark>;
/** A committed offset. Values before version 4 have no topic id. */
export type CommittedOffset = Omit<Infer<typeof offsetValue>, "expireTimestamp" | "mark"> & {
  readonly mark?: MirrorMark | null;
};
export type OffsetKey = Infer<typeof offsetKey>;

/** The protocol of a group's members. */
export type GroupKind = "classic" | "consumer" | "share";

/** What a record tells of. */
export type Subject =
  | { readonly kind: "offset"; readonly key: OffsetKey }
  | { readonly kind: "group"; readonly group: string }
  /** Of a later Kafka. This broker does without it. */
  | { readonly kind: "unknown" };

const OFFSET_KEY_VERSION = 1;
const GROUP_KEY_VERSION = 2;
/** The kinds of groups to which records belong, by the numbers that their keys begin with. */
const KINDS = new Map<number, GroupKind>([
  [GROUP_KEY_VERSION, "classic"],
  ...[3, 4, 5, 6, 7, 8, 16].map((type) => [type, "consumer"] as const),
  ...[10, 11, 12, 13, 14, 15].map((type) => [type, "share"] as const),
]);
const OFFSET_VALUE_VERSION = 4;
/** The last version that is not flexible. */
const GROUP_VALUE_VERSION = 3;
const VALUE_VERSION_MAX = 4;
const VALUE_FLEXIBLE_FROM = 4;

export const offsetRecord = (key: OffsetKey, value: CommittedOffset | null): StoredRecord => ({
  key: written(writeOffsetKey, OFFSET_KEY_VERSION, key),
  value: value === null ? null : written(writeOffsetValue, OFFSET_VALUE_VERSION, value),
});

export const groupRecord = (group: string, value: GroupMetadata | null): StoredRecord => ({
  key: written(writeGroupKey, GROUP_KEY_VERSION, { group }),
  value: value === null ? null : written(writeGroupValue, GROUP_VALUE_VERSION, value),
});

/** The kind of group that a record belongs to, by its key. Null for offsets and unknown records. */
export const groupKindOf = (key: Uint8Array): GroupKind | null => KINDS.get(new Reader(key).int16()) ?? null;

/** @throws MalformedError when the bytes are no key. */
export function subjectOf(key: Uint8Array): Subject {
  const reader = new Reader(key);
  const version = reader.int16();
  if (version === 0 || version === OFFSET_KEY_VERSION)
    return { kind: "offset", key: readOffsetKey(reader) as OffsetKey };
  // All keys of groups begin with the group's id.
  if (KINDS.has(version)) return { kind: "group", ...(readGroupKey(reader) as Infer<typeof groupKey>) };
  return { kind: "unknown" };
}

/** @throws MalformedError when the bytes are no committed offset. */
export const readOffset = (value: Uint8Array): CommittedOffset => readValue(readOffsetValue, value) as CommittedOffset;

/** @throws MalformedError when the bytes are no group. */
export const readClassicGroup = (value: Uint8Array): GroupMetadata => readValue(readGroupValue, value) as GroupMetadata;

function written(write: (writer: Writer, value: unknown) => void, version: number, value: unknown): Uint8Array {
  const writer = new Writer();
  writer.int16(version);
  write(writer, value);
  return Buffer.concat(writer.chunks());
}

function readValue(readers: ReturnType<typeof readersOf>, value: Uint8Array): unknown {
  const reader = new Reader(value);
  const version = reader.int16();
  const read = readers[version];
  if (read === undefined)
    throw new MalformedError(`unsupported value version ${version}; supported versions are 0 to ${VALUE_VERSION_MAX}`);
  return read(reader);
}

const readersOf = (name: string, shape: Shape) =>
  Array.from({ length: VALUE_VERSION_MAX + 1 }, (_, version) =>
    compileReader(shape, { name, version, isFlexible: version >= VALUE_FLEXIBLE_FROM }),
  );

const keyTarget = (name: string, version: number) => ({ name, version, isFlexible: false });
const readOffsetKey = compileReader(offsetKey, keyTarget("OffsetCommitKey", OFFSET_KEY_VERSION));
const writeOffsetKey = compileWriter(offsetKey, keyTarget("OffsetCommitKey", OFFSET_KEY_VERSION));
const readGroupKey = compileReader(groupKey, keyTarget("GroupMetadataKey", GROUP_KEY_VERSION));
const writeGroupKey = compileWriter(groupKey, keyTarget("GroupMetadataKey", GROUP_KEY_VERSION));
const readOffsetValue = readersOf("OffsetCommitValue", offsetValue);
const writeOffsetValue = compileWriter(offsetValue, {
  name: "OffsetCommitValue",
  version: OFFSET_VALUE_VERSION,
  isFlexible: true,
});
const readGroupValue = readersOf("GroupMetadataValue", groupValue);
const writeGroupValue = compileWriter(groupValue, keyTarget("GroupMetadataValue", GROUP_VALUE_VERSION));
