import { type FileProblem, textOf } from "#base/checked-file.ts";
import { crc32c } from "#base/crc32c.ts";
import { FIRST_OFFSET, type Incarnation, type Offset } from "#base/ids.ts";
import {
  CHECKPOINTS_NAME,
  type CheckpointsFile,
  CHECKSUMS_NAME,
  type ChecksumsFile,
  decodeCheckpoints,
  decodeChecksums,
  type FolderOffsets,
  type PartitionCheckpoint,
  topicOfFolder,
} from "../checkpoint-format.ts";
import { type DirectoryState, lastIncarnationOf, type Owner, type StoredPartitionName } from "../directory-record.ts";
import { decodeKafkaCheckpoint, KAFKA_CHECKPOINT_NAMES, type Mark, MARKS } from "../kafka-checkpoint.ts";
import { decodeMetaProperties, hasGuard, META_NAME, type MetaProperties } from "../meta-properties.ts";
import type { StoredWal } from "../stored-wal.ts";

export const CLEAN_STOP_NAME = "clean-stop";
/**
 * An empty file. At their start, versions without checksummed checkpoints remove every name that ends in `-delete`:
 * while this file exists, none of them has run.
 */
export const CANARY_NAME = "older-versions-delete";

export const FILE_NAMES = [
  META_NAME,
  CHECKPOINTS_NAME,
  CHECKSUMS_NAME,
  CANARY_NAME,
  CLEAN_STOP_NAME,
  ...Object.values(KAFKA_CHECKPOINT_NAMES),
];

/** The content of the files that `judgeDirectory` looks at, by name. A missing file has no entry. */
export type DirectoryFiles = ReadonlyMap<string, Uint8Array>;

/** What the files at the top of a data directory establish. */
export interface Judgement {
  /** Null if no file names the owner. */
  readonly owner: Owner | null;
  readonly meta: MetaProperties["kind"];
  /** See `hasGuard` in meta-properties.ts. */
  readonly hasGuard: boolean;
  /** The newest stored state; null if there is none. It is outdated if `hasOlderVersionRun`. */
  readonly state: DirectoryState | null;
  readonly generation: number;
  /** Null if there is no write-ahead log, or if an older version has run since. */
  readonly wal: StoredWal | null;
  /** The unreported partitions that had only a tear when the checkpoint was written. */
  readonly torn: readonly StoredPartitionName[];
  /** The last process was of a version without checksummed checkpoints, or the directory is new. */
  readonly hasOlderVersionRun: boolean;
  /** The checksums of Kafka's files that are as the newest checkpoint wrote them. */
  readonly crcs: ReadonlyMap<Mark, number | null>;
  /** Null unless the last process stopped cleanly. */
  readonly cleanStopOf: Incarnation | null;
  readonly checkpoints: Map<string, PartitionCheckpoint>;
  /** Both copies are damaged: a partition without a verified checkpoint may have had any. */
  readonly hasLostCheckpoints: boolean;
  readonly problems: readonly FileProblem[];
}

/** The two checksummed files; null for one that is missing, belongs to another directory, or is an older copy. */
interface Copies {
  readonly main: CheckpointsFile | null;
  readonly sums: ChecksumsFile | null;
}

/** Accepts any content. */
export function judgeDirectory(files: DirectoryFiles): Judgement {
  const meta = decodeMetaProperties(files.get(META_NAME) ?? null);
  const { main, sums } = copiesOf(files, meta);
  const header = main?.header ?? sums;
  const state = header?.state ?? null;
  const named = /^([!-~]+)\n$/.exec(textOf(files.get(CLEAN_STOP_NAME) ?? new Uint8Array()))?.[1] as
    | Incarnation
    | undefined;
  const isOwnStop = named === lastIncarnationOf(state);
  // An older version also removes `clean-stop`, and never removes a checksum from `meta.properties`.
  const hasOlderVersionRun = !files.has(CANARY_NAME) && !isOwnStop && (state !== null || meta.kind !== "verified");
  const confirmed = MARKS.filter((mark) => sums !== null && sums.crcs[mark] === crcOf(files, mark));
  const isCurrent = sums?.generation === header?.generation;
  const isClean = named !== undefined && (isOwnStop || hasOlderVersionRun || state === null);
  const found = hasOlderVersionRun ? ofOlderVersion(files, main) : ofThisVersion(files, { main, sums }, confirmed);
  addOffsets(found, "syncedEnd", header?.syncedEnds);
  addOffsets(found, "missingEnd", header?.missingEnds);
  for (const [folder, epoch, endOffset, followerOnlyFrom] of main?.header?.lastDeleted ?? []) {
    addToVerified(found, folder, { lastDeleted: { epoch, endOffset, followerOnlyFrom } });
  }
  const problems = [...found.problems];
  const owner = ownerOf(meta, { stored: state?.owner ?? null, hasOlderVersionRun });
  const isMetaRight = "owner" in meta && meta.owner.storageId === owner?.storageId;
  if (meta.kind === "damaged" || (state !== null && !isMetaRight)) problems.push(problemOf(files, META_NAME));
  if (files.has(CLEAN_STOP_NAME) && !isClean) problems.push(problemOf(files, CLEAN_STOP_NAME));
  const wal = hasOlderVersionRun ? null : (header?.wal ?? null);
  return {
    ...found,
    wal,
    torn: header?.torn ?? [],
    owner,
    meta: meta.kind === "verified" && meta.owner.clusterId !== owner?.clusterId ? "unverified" : meta.kind,
    hasGuard: hasGuard(files.get(META_NAME)),
    state: state !== null && wal !== null ? { ...state, unreported: wal.unreported } : state,
    generation: header?.generation ?? 0,
    hasOlderVersionRun,
    crcs: new Map(isCurrent ? confirmed.map((mark) => [mark, crcOf(files, mark)]) : []),
    cleanStopOf: isClean ? named : null,
    problems,
  };
}

function copiesOf(files: DirectoryFiles, meta: MetaProperties): Copies {
  const isForeign = (state: DirectoryState | undefined): boolean =>
    meta.kind === "verified" && state !== undefined && state.owner.storageId !== meta.owner.storageId;
  const [mainBytes, sumsBytes] = [files.get(CHECKPOINTS_NAME), files.get(CHECKSUMS_NAME)];
  const main = mainBytes === undefined ? null : decodeCheckpoints(mainBytes);
  const decoded = sumsBytes === undefined ? null : decodeChecksums(sumsBytes);
  const sums = isForeign(decoded?.state) ? null : decoded;
  // The checksums are written last, so a crash can leave them one generation behind, but never ahead.
  const isOlder = (main?.header?.generation ?? Infinity) < (sums?.generation ?? 0);
  return { main: isOlder || isForeign(main?.header?.state) ? null : main, sums };
}

function ownerOf(meta: MetaProperties, found: { stored: Owner | null; hasOlderVersionRun: boolean }): Owner | null {
  const { stored, hasOlderVersionRun } = found;
  if (!("owner" in meta)) return stored;
  if (stored === null) return meta.owner;
  // An older version gives a directory without `meta.properties` a new id, and one without a cluster its cluster.
  const isNewer = meta.owner.storageId !== stored.storageId || stored.clusterId === "";
  if (meta.kind === "unverified") return hasOlderVersionRun && isNewer ? meta.owner : stored;
  return meta.owner.clusterId === "" ? stored : meta.owner;
}

type Found = Pick<Judgement, "checkpoints" | "hasLostCheckpoints" | "problems">;

function addOffsets(found: Found, field: "syncedEnd" | "missingEnd", offsets: FolderOffsets = []): void {
  for (const [folder, offset] of offsets) addToVerified(found, folder, { [field]: offset });
}

/** No checkpoint is verified after version 0.1.0 has run, which leaves the header as it was. */
function addToVerified({ checkpoints }: Found, folder: string, fields: Partial<PartitionCheckpoint>): void {
  const checkpoint = checkpoints.get(folder);
  if (checkpoint?.isVerified === true) checkpoints.set(folder, { ...checkpoint, ...fields });
}

function ofThisVersion(files: DirectoryFiles, { main, sums }: Copies, confirmed: readonly Mark[]): Found {
  const problems: FileProblem[] = [];
  const generation = main?.header?.generation ?? sums?.generation;
  if (main?.isIntact !== true) problems.push(problemOf(files, CHECKPOINTS_NAME));
  if (sums === null) problems.push(problemOf(files, CHECKSUMS_NAME));
  else if (sums.generation === generation) {
    const others = MARKS.filter((mark) => !confirmed.includes(mark));
    problems.push(...others.map((mark) => problemOf(files, KAFKA_CHECKPOINT_NAMES[mark])));
  }
  if (main?.isIntact === true) return { checkpoints: main.entries, hasLostCheckpoints: false, problems };
  // Checksums that are more than one write behind are an older copy, and so is a file that matches them.
  const usable = sums !== null && sums.generation + 1 >= generation! ? confirmed : [];
  const isComplete = usable.filter((mark) => mark !== "cleanedEnd").length === MARKS.length - 1;
  const [unverified, unconfirmed] = [new Set(sums?.unverified), new Set(sums?.unconfirmed)];
  // An older copy of the checksums may name a topic that was deleted and created again.
  const topicIds = new Map(isComplete ? sums?.topicIds : []);
  const checkpoints = new Map<string, PartitionCheckpoint>();
  for (const [folder, claimed] of kafkaCheckpointsOf(files).checkpoints) {
    const known = (mark: Mark): Offset => (usable.includes(mark) ? claimed[mark] : FIRST_OFFSET);
    // An empty log may have no segment: then only the checkpoint says where it continues.
    const isEmpty = claimed.logStart === claimed.recoveryPoint && claimed.logStart === claimed.highWatermark;
    checkpoints.set(folder, {
      topicId: topicIds.get(topicOfFolder(folder)) ?? null,
      recoveryPoint: known("recoveryPoint"),
      logStart: isEmpty ? claimed.logStart : known("logStart"),
      highWatermark: known("highWatermark"),
      cleanedEnd: known("cleanedEnd"),
      isVerified: isComplete && !unverified.has(folder),
      isStartConfirmed: usable.includes("logStart") && !unconfirmed.has(folder),
    });
  }
  for (const [folder, entry] of main?.entries ?? []) {
    const copy = checkpoints.get(folder);
    if (!isComplete) checkpoints.set(folder, entry);
    else if (copy !== undefined) checkpoints.set(folder, { ...copy, topicId: entry.topicId });
  }
  return { checkpoints, hasLostCheckpoints: !isComplete, problems };
}

function ofOlderVersion(files: DirectoryFiles, main: CheckpointsFile | null): Found {
  const { checkpoints, malformed } = kafkaCheckpointsOf(files);
  // A damaged file does not show that its offsets have changed.
  const readable = MARKS.filter((mark) => mark !== "cleanedEnd" && !malformed.includes(mark));
  for (const [folder, claimed] of checkpoints) {
    const before = main?.entries.get(folder);
    if (before === undefined) continue;
    // An older version may have created the topic again, but hardly with the same offsets.
    const isSameLog = readable.length >= 2 && readable.every((mark) => before[mark] === claimed[mark]);
    const isStartConfirmed = before.isStartConfirmed && before.logStart === claimed.logStart;
    checkpoints.set(folder, { ...claimed, topicId: isSameLog ? before.topicId : null, isStartConfirmed });
  }
  const problems = malformed.map((mark) => problemOf(files, KAFKA_CHECKPOINT_NAMES[mark]));
  return { checkpoints, hasLostCheckpoints: malformed.includes("logStart"), problems };
}

/** What Kafka's files claim, unverified. */
function kafkaCheckpointsOf(files: DirectoryFiles) {
  const checkpoints = new Map<string, PartitionCheckpoint>();
  const malformed: Mark[] = [];
  for (const mark of MARKS) {
    const content = files.get(KAFKA_CHECKPOINT_NAMES[mark]);
    const offsets = content === undefined ? [] : decodeKafkaCheckpoint(content);
    if (offsets === null) malformed.push(mark);
    for (const [folder, value] of offsets ?? []) {
      const known = checkpoints.get(folder);
      if (known !== undefined || mark !== "cleanedEnd")
        checkpoints.set(folder, { ...(known ?? NOTHING), [mark]: value });
    }
  }
  return { checkpoints, malformed };
}

const NOTHING: PartitionCheckpoint = {
  topicId: null,
  recoveryPoint: FIRST_OFFSET,
  logStart: FIRST_OFFSET,
  highWatermark: FIRST_OFFSET,
  cleanedEnd: FIRST_OFFSET,
  isVerified: false,
  isStartConfirmed: false,
};

function crcOf(files: DirectoryFiles, mark: Mark): number | null {
  const content = files.get(KAFKA_CHECKPOINT_NAMES[mark]);
  return content === undefined ? null : crc32c(content);
}

const problemOf = (files: DirectoryFiles, file: string): FileProblem => ({
  file,
  problem: files.has(file) ? "the file is damaged, unreadable or an older copy" : "the file is missing",
});
