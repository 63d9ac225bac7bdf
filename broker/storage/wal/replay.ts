import { isTidemarkError, type TidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, higherOffset, type Offset } from "#base/ids.ts";
import { Semaphore } from "#base/semaphore.ts";
import type { DiskFile } from "#ports/disk.ts";
import type { WalMember } from "../directory/stored-wal.ts";
import { logName } from "../files/file-names.ts";
import { missing, type OpenFiles } from "../files/open-files.ts";
import { type SegmentWrite, writeOf } from "./commit-format.ts";
import { type LiveEntry, type LiveRange, readLiveEntries } from "./live-entries.ts";
import type { WalDisk } from "./wal-disk.ts";

/** Concurrent fsyncs share the commits of the file system's journal. */
const SEGMENTS_AT_ONCE = 16;

/** What a replay has done for one log. */
export interface Replayed {
  /** The end of its last entry that follows no torn one. */
  endOffset: Offset;
  /** An entry of this log is invalid in the commit that may have been in flight. */
  isTorn: boolean;
  /** Any other entry of this log is invalid, or may be missing. */
  hasLostEntries: boolean;
  /** A segment is missing, or lacks synced bytes that its entries continue. */
  hasLostSegments: boolean;
  /** Why its entries could not be written or synced. They are still needed. */
  error: TidemarkError | null;
}

interface Target {
  readonly path: string;
  readonly result: Replayed;
  /** The writes of the current window. */
  writes: SegmentWrite[];
  /** The segment had synced bytes up to here. Null: unknown. */
  firstPosition: number | null;
  /** Before the replay; null until the file was opened. */
  sizeBytes: number | null;
}

/**
 * Writes the live entries of these members to their segments, and syncs them. It writes even over equal bytes, which a
 * failed fsync may have left only in the page cache. The bytes of live entries never differ, so the order is free, and
 * a replay that was interrupted can be repeated. No file is shortened or created.
 * @param inFlight  the sequence number of a commit whose fsync may never have completed
 */
export async function replay(
  { disk, files }: WalDisk,
  file: LiveRange,
  members: readonly WalMember[],
  inFlight: number | null = null,
): Promise<Map<WalMember, Replayed>> {
  const faults = { isTorn: false, hasLostEntries: false, hasLostSegments: false, error: null };
  const results = new Map<WalMember, Replayed>(members.map((one) => [one, { endOffset: FIRST_OFFSET, ...faults }]));
  const tornBytes = new Map<WalMember, number>();
  const targets = new Map<string, Target>();
  const collect = ({ member, sequence, sizeBytes, content }: LiveEntry): void => {
    const result = results.get(member)!;
    const isInFlight = sequence === inFlight;
    result[isInFlight ? "isTorn" : "hasLostEntries"] ||= content === null;
    const tornBefore = isInFlight ? (tornBytes.get(member) ?? 0) : 0;
    if (content === null && isInFlight) tornBytes.set(member, tornBefore + sizeBytes);
    if (content === null) return;
    const write = writeOf(content);
    const path = `${member.folder}/${logName(write.segment.baseOffset)}`;
    const create = (): Target => ({ path, result, writes: [], firstPosition: null, sizeBytes: null });
    const target = targets.getOrInsertComputed(path, create);
    target.writes.push(write);
    // Entries continue synced bytes, even in a commit that was never synced. Only the torn entries were never durable.
    target.firstPosition = Math.min(target.firstPosition ?? Infinity, write.position - tornBefore);
    if (tornBefore === 0) result.endOffset = higherOffset(result.endOffset, write.endOffset);
  };
  const isComplete = await readLiveEntries(disk, file, members, async (entries) => {
    for (const entry of entries) collect(entry);
    const changed = [...targets.values()].filter(({ writes }) => writes.length > 0);
    await useEach(files, changed, writeWindow);
  });
  await useEach(files, [...targets.values()], (_target, segment) => segment.sync());
  for (const { path, result, firstPosition, sizeBytes } of targets.values()) {
    if (sizeBytes === null || sizeBytes < (firstPosition ?? 0)) result.hasLostSegments = result.error === null;
    await files.forget(path);
  }
  if (!isComplete) for (const result of results.values()) result.hasLostEntries = true;
  return results;
}

/** An error concerns only its log. */
async function useEach(
  files: OpenFiles,
  targets: readonly Target[],
  work: (target: Target, segment: DiskFile) => Promise<void>,
): Promise<void> {
  const places = new Semaphore(SEGMENTS_AT_ONCE);
  const use = async (target: Target): Promise<void> => {
    try {
      if (target.result.error !== null) return;
      const used = await files.use(target.path, { create: false, isWrite: true }, (segment) => work(target, segment));
      if (used === missing) target.sizeBytes = null;
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      target.result.error = error;
    } finally {
      target.writes = [];
    }
  };
  await Promise.all(targets.map((target) => places.pass(() => use(target))));
}

/** One write for each run of adjacent entries. */
async function writeWindow(target: Target, segment: DiskFile): Promise<void> {
  target.sizeBytes ??= segment.sizeBytes;
  const writes = target.writes.toSorted((one, other) => one.position - other.position);
  for (let at = 0; at < writes.length;) {
    const { position } = writes[at]!;
    const chunks: Uint8Array[] = [];
    for (let end = position; writes[at]?.position === end; at++) {
      chunks.push(...writes[at]!.chunks);
      end += writes[at]!.sizeBytes;
    }
    await segment.write(chunks, position);
  }
}
