import type { Offset } from "#base/ids.ts";
import type { DiskFile } from "#ports/disk.ts";
import { abortedIndexName, DELETED_SUFFIX, logName, offsetOfName, TEMPORARY_SUFFIX } from "../files/file-names.ts";
import type { LogFolder } from "../log-folder.ts";
import { Segment } from "../segment.ts";

/** The segments and the offsets of the snapshots in a partition directory, both rising. */
export interface LogFiles {
  /** Each ends where the next begins. The end of the last is not known yet. */
  readonly segments: Segment[];
  readonly snapshots: Offset[];
}

/** A crashed broker may have left reserved space. */
async function releaseAndMeasure(file: DiskFile): Promise<number> {
  file.releaseSpace?.();
  return file.sizeBytes;
}

/** Also removes the files that belong to nothing any more. */
export async function loadLogFiles(folder: LogFolder, names: ReadonlySet<string>, nowMs: number): Promise<LogFiles> {
  const segments: Segment[] = [];
  const snapshots: Offset[] = [];
  for (const name of names) {
    const indexOf = offsetOfName(name, ".index") ?? offsetOfName(name, ".timeindex") ?? offsetOfName(name, ".txnindex");
    const isOrphan = indexOf !== null && !names.has(logName(indexOf));
    if (isOrphan || name.endsWith(DELETED_SUFFIX) || name.endsWith(TEMPORARY_SUFFIX)) await folder.remove(name);
    const baseOffset = offsetOfName(name, ".log");
    if (baseOffset !== null) {
      const hasAborted = names.has(abortedIndexName(baseOffset));
      const place = { folder: folder.path, baseOffset, endOffset: baseOffset };
      const segment = new Segment(folder.shared, { ...place, isNew: false, nowMs, hasAborted });
      segment.found(await folder.shared.files.useExisting(segment.path, releaseAndMeasure));
      segments.push(segment);
    }
    const snapshot = offsetOfName(name, ".snapshot");
    if (snapshot !== null) snapshots.push(snapshot);
  }
  segments.sort((one, other) => one.baseOffset - other.baseOffset);
  snapshots.sort((one, other) => one - other);
  segments.forEach((segment, index) => {
    segment.endOffset = segments[index + 1]?.baseOffset ?? segment.endOffset;
  });
  return { segments, snapshots };
}

/** Most logs of a broker are not used soon after its start. */
export async function putFilesAway({ shared }: LogFolder, segments: readonly Segment[]): Promise<void> {
  for (const segment of segments) {
    await shared.files.putAway(segment.path);
    for (const file of segment.indexFiles) {
      shared.indexes.forget(file);
      await shared.files.putAway(file.path);
    }
  }
}

/** Creates the empty file of a segment whose records are missing. Its indexes are then as unknown as its records. */
export async function createLostSegment(folder: LogFolder, segment: Segment, endOffset: Offset): Promise<Segment> {
  segment.endOffset = endOffset;
  segment.indexState = "unchecked";
  segment.abortedState = "unchecked";
  return await createSegment(folder, segment);
}

/** Creates a segment's file, durably, so that the files say where the segment before it ends. */
export async function createSegment(folder: LogFolder, segment: Segment): Promise<Segment> {
  await folder.prepare(segment);
  await folder.syncEntries();
  return segment;
}
