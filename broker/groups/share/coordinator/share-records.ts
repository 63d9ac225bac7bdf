import { type LeaderEpoch, NO_EPOCH } from "#base/ids.ts";
import type { StoredRecord } from "../../../coordination/coordinator-log.ts";
import { stateBatchShape, writerEpoch } from "#protocol/apis/84-read-share-group-state.ts";
import { compileReader, compileWriter } from "#protocol/codec.ts";
import { isMalformed } from "#protocol/malformed.ts";
import { Reader } from "#protocol/reader.ts";
import { array, type Infer, int32, int64, leaderEpoch, offset, string, topicId } from "#protocol/schema.ts";
import { Writer } from "#protocol/writer.ts";
import type { ShareKey } from "../delivery/share-state-store.ts";
import { knownEpoch, type ShareState, type ShareUpdate } from "./share-state.ts";
import { endedCount } from "./state-batches.ts";

/*
 * Records of `__share_group_state`, in the versions that Kafka 4.4 writes. A key begins with the type of its record: 0
 * is a snapshot, 1 an update of the snapshot before. A value begins with its version. A null value deletes the state.
 * Source: Kafka's message definitions (ShareSnapshotKey, ShareSnapshotValue, ShareUpdateKey, ShareUpdateValue).
 */

const SNAPSHOT = 0;
const UPDATE = 1;
const VALUE_VERSION = 0;

const keyShape = { groupId: string, topicId, partition: int32 };

const snapshotShape = {
  snapshotEpoch: int32,
  stateEpoch: int32,
  leaderEpoch,
  startOffset: offset,
  deliveryCompleteCount: int32.default(-1).tagged(0),
  createTimestamp: int64,
  writeTimestamp: int64,
  stateBatches: array(stateBatchShape),
  writerEpoch,
};

const updateShape = {
  snapshotEpoch: int32,
  leaderEpoch,
  startOffset: offset,
  deliveryCompleteCount: int32.default(-1).tagged(0),
  stateBatches: array(stateBatchShape),
  writerEpoch,
};

export type ShareRecord =
  | { readonly kind: "snapshot"; readonly key: ShareKey; readonly state: ShareState | null }
  | { readonly kind: "update"; readonly key: ShareKey; readonly update: ShareUpdate }
  /** A record of a later Kafka. */
  | { readonly kind: "unknown" };

/** The record with the whole state of a partition; null deletes it. */
export const snapshotRecord = (key: ShareKey, state: ShareState | null, nowMs: number): StoredRecord => ({
  key: keyOf(SNAPSHOT, key),
  value:
    state === null
      ? null
      : written(writeSnapshot, VALUE_VERSION, {
          snapshotEpoch: state.snapshotEpoch,
          stateEpoch: state.stateEpoch,
          leaderEpoch: state.leaderEpoch,
          startOffset: state.startOffset,
          deliveryCompleteCount: endedCount(state.batches),
          createTimestamp: state.createdMs,
          writeTimestamp: nowMs,
          stateBatches: state.batches,
          writerEpoch: state.writerEpoch ?? NO_EPOCH,
        }),
});

/** @param next  the state after the update. */
export const updateRecord = (key: ShareKey, update: ShareUpdate, next: ShareState): StoredRecord => ({
  key: keyOf(UPDATE, key),
  value: written(writeUpdate, VALUE_VERSION, {
    snapshotEpoch: update.snapshotEpoch,
    leaderEpoch: update.leaderEpoch,
    startOffset: update.startOffset,
    deliveryCompleteCount: endedCount(next.batches),
    stateBatches: update.batches,
    writerEpoch: update.writerEpoch ?? NO_EPOCH,
  }),
});

/** Never throws: what cannot be read is kept as it is. */
export function readShareRecord(key: Uint8Array, value: Uint8Array | null): ShareRecord {
  try {
    const keyReader = new Reader(key);
    const type = keyReader.int16();
    if (type !== SNAPSHOT && type !== UPDATE) return { kind: "unknown" };
    const { groupId, topicId: id, partition } = readKey(keyReader) as Infer<typeof keyShape>;
    const name: ShareKey = { group: groupId, topicId: id, partition };
    if (value === null) return { kind: "snapshot", key: name, state: null };
    const reader = new Reader(value);
    if (reader.int16() !== VALUE_VERSION) return { kind: "unknown" };
    return type === SNAPSHOT
      ? { kind: "snapshot", key: name, state: stateOf(readSnapshot(reader) as Infer<typeof snapshotShape>) }
      : { kind: "update", key: name, update: updateOf(readUpdate(reader) as Infer<typeof updateShape>) };
  } catch (error) {
    if (isMalformed(error)) return { kind: "unknown" };
    throw error;
  }
}

const stateOf = (value: Infer<typeof snapshotShape>): ShareState => ({
  snapshotEpoch: value.snapshotEpoch,
  stateEpoch: value.stateEpoch,
  leaderEpoch: value.leaderEpoch,
  startOffset: value.startOffset,
  batches: value.stateBatches,
  writerEpoch: knownEpoch(value.writerEpoch),
  updates: 0,
  createdMs: value.createTimestamp,
});

const updateOf = (value: Infer<typeof updateShape>): ShareUpdate => ({
  snapshotEpoch: value.snapshotEpoch,
  leaderEpoch: value.leaderEpoch as LeaderEpoch,
  startOffset: value.startOffset,
  batches: value.stateBatches,
  writerEpoch: knownEpoch(value.writerEpoch),
});

const keyOf = (type: number, { group, topicId: id, partition }: ShareKey): Uint8Array =>
  written(writeKey, type, { groupId: group, topicId: id, partition });

function written(write: (writer: Writer, value: unknown) => void, head: number, value: unknown): Uint8Array {
  const writer = new Writer();
  writer.int16(head);
  write(writer, value);
  return Buffer.concat(writer.chunks());
}

const keyTarget = { name: "ShareSnapshotKey", version: 0, isFlexible: false };
const readKey = compileReader(keyShape, keyTarget);
const writeKey = compileWriter(keyShape, keyTarget);
const snapshotTarget = { name: "ShareSnapshotValue", version: VALUE_VERSION, isFlexible: true };
const readSnapshot = compileReader(snapshotShape, snapshotTarget);
const writeSnapshot = compileWriter(snapshotShape, snapshotTarget);
const updateTarget = { name: "ShareUpdateValue", version: VALUE_VERSION, isFlexible: true };
const readUpdate = compileReader(updateShape, updateTarget);
const writeUpdate = compileWriter(updateShape, updateTarget);
