import { assert } from "#base/assert.ts";
import { encodeRecord } from "#base/checked-record.ts";
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import type { ManifestId, RemoteState } from "../../storage/remote/remote-state.ts";
import { bytesOf, type Manifest, type RemoteSegment } from "./manifest.ts";
import { objectNameOf, parseObjectName } from "./object-keys.ts";
import { isIntegerList, readVersioned } from "./versioned-record.ts";

const VERSION = 1;
const SEGMENT_FIELDS = 7;

type Writer = readonly [generation: string, leaderEpoch: LeaderEpoch, writer: string];

/** The JSON value of a manifest. A remote segment takes about 45 bytes. */
interface StoredManifest {
  readonly id: ManifestId;
  readonly tieringEpoch: number;
  readonly logStart: Offset;
  readonly endOffset: Offset;
  readonly cleanedEnd: Offset;
  /** Leader epoch and start offset, alternately. */
  readonly epochs: readonly number[];
  readonly writers: readonly Writer[];
  /** Of the first remote segment. */
  readonly baseOffset: Offset;
  /**
   * For each remote segment: index in `writers`, sequence, number of offsets, bytes of batches, bytes of the footer,
   * max timestamp, and upload time minus that of the previous remote segment.
   */
  readonly segments: readonly number[];
}

/** The names of the remote segments must come from `objectNameOf`. */
export function encodeManifest(manifest: Manifest): Uint8Array {
  const { id, tieringEpoch, logStart, endOffset, cleanedEnd } = manifest;
  const baseOffset = manifest.segments[0]?.baseOffset ?? endOffset;
  const writers: Writer[] = [];
  const writerIndexes = new Map<string, number>();
  const segments: number[] = [];
  let previous = { endOffset: baseOffset, uploadedMs: 0 };
  for (const segment of manifest.segments) {
    const name = parseObjectName(segment.name);
    assert(name !== null, "a remote segment has a valid name");
    assert(segment.baseOffset === previous.endOffset, "remote segments have no gaps or overlaps");
    assert(segment.endOffset > segment.baseOffset, "a remote segment has at least one offset");
    const writer: Writer = [segment.generation, name.leaderEpoch, name.writer];
    const index = writerIndexes.get(writer.join()) ?? writers.push(writer) - 1;
    writerIndexes.set(writer.join(), index);
    segments.push(index, name.sequence, segment.endOffset - segment.baseOffset, segment.sizeBytes, segment.footerBytes);
    segments.push(segment.maxTimestampMs, Math.floor(segment.uploadedMs) - Math.floor(previous.uploadedMs));
    previous = segment;
  }
  assert(previous.endOffset === endOffset, "the last remote segment ends where the manifest ends");
  const stored: StoredManifest = {
    id: { generation: id.generation, leaderEpoch: id.leaderEpoch, sequence: id.sequence, writer: id.writer },
    ...{ tieringEpoch, logStart, endOffset, cleanedEnd },
    epochs: manifest.epochs.flatMap(({ epoch, startOffset }) => [epoch, startOffset]),
    ...{ writers, baseOffset, segments },
  };
  return encodeRecord(VERSION, stored);
}

/** Null if the content is damaged. Throws ObjectStoreError if a newer release wrote it. */
export function decodeManifest(bytes: Uint8Array): Manifest | null {
  const record = readVersioned(bytes, { what: "manifest", version: VERSION });
  if (record === null || record.end !== bytes.length || !isStoredManifest(record.value)) return null;
  const { id, tieringEpoch, logStart, endOffset, cleanedEnd, epochs } = record.value;
  const segments = segmentsOf(record.value);
  if (segments === null || (segments.at(-1)?.endOffset ?? endOffset) !== endOffset) return null;
  return {
    ...{ id, tieringEpoch, logStart, endOffset, cleanedEnd, segments },
    epochs: Array.from({ length: epochs.length / 2 }, (_, index) => ({
      epoch: epochs[2 * index] as LeaderEpoch,
      startOffset: epochs[2 * index + 1] as Offset,
    })),
  };
}

/** Generations and writers become parts of keys. */
const isHex = (value: unknown): boolean => typeof value === "string" && /^[0-9a-f]+$/.test(value);

const isWriter = (value: unknown): boolean =>
  Array.isArray(value) && isHex(value[0]) && Number.isSafeInteger(value[1]) && isHex(value[2]);

function isStoredManifest(value: unknown): value is StoredManifest {
  const { id, writers, epochs, segments, ...stored } = (value ?? {}) as Partial<StoredManifest>;
  const { tieringEpoch, logStart, endOffset, cleanedEnd, baseOffset } = stored;
  return (
    isWriter([id?.generation, id?.leaderEpoch, id?.writer]) &&
    isIntegerList([id?.sequence, tieringEpoch, logStart, endOffset, cleanedEnd, baseOffset]) &&
    isIntegerList(epochs, 2) &&
    isIntegerList(segments, SEGMENT_FIELDS) &&
    Array.isArray(writers) &&
    writers.every(isWriter)
  );
}

function segmentsOf({ writers, segments: fields, baseOffset }: StoredManifest): RemoteSegment[] | null {
  const segments: RemoteSegment[] = [];
  let previous = { endOffset: baseOffset, uploadedMs: 0 };
  for (let at = 0; at < fields.length; at += SEGMENT_FIELDS) {
    const origin = writers[fields[at]!];
    if (origin === undefined || fields[at + 2]! <= 0 || fields[at + 3]! <= 0 || fields[at + 4]! <= 0) return null;
    const [generation, leaderEpoch, writer] = origin;
    const segment: RemoteSegment = {
      generation,
      name: objectNameOf({ leaderEpoch, sequence: fields[at + 1]!, writer }),
      baseOffset: previous.endOffset,
      endOffset: (previous.endOffset + fields[at + 2]!) as Offset,
      sizeBytes: fields[at + 3]!,
      footerBytes: fields[at + 4]!,
      maxTimestampMs: fields[at + 5]!,
      uploadedMs: previous.uploadedMs + fields[at + 6]!,
    };
    segments.push(segment);
    previous = segment;
  }
  return segments;
}

/** The summary that replicas store. `startOffset` is the first remote segment's; the log start may be higher. */
export function remoteStateOf(manifest: Manifest): RemoteState {
  const { id, tieringEpoch, endOffset, cleanedEnd, epochs, segments } = manifest;
  return {
    ...{ tieringEpoch, manifest: id, startOffset: segments[0]?.baseOffset ?? endOffset, endOffset, cleanedEnd, epochs },
    sizeBytes: bytesOf(segments),
    maxTimestampMs: segments.reduce((max, { maxTimestampMs }) => Math.max(max, maxTimestampMs), -1),
  };
}
