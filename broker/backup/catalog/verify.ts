import { type BadObjectError, isBadObjectError } from "../../tiering/format/bad-object.ts";
import type { RemoteSegment } from "../../tiering/format/manifest.ts";
import type { History, PartitionBackup } from "../format/restore-point.ts";
import { listBundles } from "./bundle-reader.ts";
import { readHistory, readSegment } from "./history-reader.ts";
import { listed } from "./listed.ts";
import { readAhead } from "./read-ahead.ts";
import type { ResolvedPoint } from "./resolve.ts";
import type { StoredBackup } from "./stored-backup.ts";
import { readTails } from "./tail-reader.ts";

/** Each read holds one range of 4 MiB at most. */
const PARALLEL = { itemsMax: 8, bytesMax: 0, bytesOf: () => 0 };
const LISTS_AT_ONCE = 64;

export interface PartitionProblem {
  readonly topic: string;
  readonly partition: number;
  /** One line that names the object. */
  readonly message: string;
}

export interface Verification {
  readonly partitionCount: number;
  /** Of the batches whose checksums were verified. */
  readonly verifiedBytes: number;
  /** Empty if the restore point can be restored. */
  readonly problems: readonly PartitionProblem[];
}

export interface VerifyOptions {
  /** Checks only that the remote segments exist with the right size, and does not download them. */
  readonly isQuick?: boolean | undefined;
  /** Called after each download. An error that it throws ends the verification. */
  readonly onProgress?: ((verifiedBytes: number) => void) | undefined;
}

interface Findings {
  onBytes(sizeBytes: number): void;
  onProblem(entry: PartitionBackup, error: Pick<BadObjectError, "message">): void;
}

/** Reads everything that a restore would read, and writes nothing. Rejects with ObjectStoreError if the store fails. */
export async function verifyPoint(
  { backup, point, metadata }: Pick<ResolvedPoint, "backup" | "point" | "metadata">,
  { isQuick = false, onProgress }: VerifyOptions = {},
): Promise<Verification> {
  const names = new Map(metadata.topics.map(({ topicId, name }) => [topicId, name]));
  const problems: PartitionProblem[] = [];
  let verifiedBytes = 0;
  const findings: Findings = {
    onBytes: (sizeBytes) => {
      verifiedBytes += sizeBytes;
      onProgress?.(verifiedBytes);
    },
    onProblem: ({ topicId, partition }, { message }) => {
      problems.push({ topic: names.get(topicId) ?? topicId, partition, message });
    },
  };
  for await (const event of readTails(backup, point.partitions)) {
    if (event.kind === "batches") findings.onBytes(event.batches.length);
    if (event.kind === "failed") findings.onProblem(event.entry, event.error);
  }
  const verify = (entry: PartitionBackup): Promise<void> =>
    reporting(findings, entry, () => verifyHistory(backup, { entry, history: entry.history!, isQuick }, findings));
  const withHistory = point.partitions.filter(({ history }) => history !== null);
  await Array.fromAsync(readAhead(withHistory, verify, PARALLEL));
  problems.sort((one, other) => one.topic.localeCompare(other.topic) || one.partition - other.partition);
  return { partitionCount: point.partitions.length, verifiedBytes, problems };
}

/**
 * The partitions whose manifest, remote segments, or first or last bundle of a run are missing. It downloads no
 * records. Rejects with ObjectStoreError if the store fails.
 */
export async function verifyPresence({
  backup,
  point,
  metadata,
}: Pick<ResolvedPoint, "backup" | "point" | "metadata">): Promise<PartitionProblem[]> {
  const names = new Map(metadata.topics.map(({ topicId, name }) => [topicId, name]));
  return (await missingObjects(backup, point.partitions)).map(({ entry: { topicId, partition }, message }) => ({
    topic: names.get(topicId) ?? topicId,
    partition,
    message,
  }));
}

/** Like `verifyPresence`, for any entries. */
export async function missingObjects(
  backup: StoredBackup,
  entries: readonly PartitionBackup[],
): Promise<{ entry: PartitionBackup; message: string }[]> {
  const problems: { entry: PartitionBackup; message: string }[] = [];
  const findings: Findings = {
    onBytes: () => {},
    onProblem: (entry, { message }) => void problems.push({ entry, message }),
  };
  const runs = entries.flatMap(({ tail }) => tail);
  const bundles = new Set((await listBundles(backup, runs)).map(({ key }) => key));
  const verify = async (entry: PartitionBackup): Promise<void> => {
    const { tail, history, logStart } = entry;
    const missing = tail
      .filter(({ to }) => to > logStart)
      .flatMap((run) =>
        [run.firstSequence, run.lastSequence].map((sequence) => backup.keys.bundle({ ...run, sequence })),
      )
      .find((key) => !bundles.has(key));
    if (missing !== undefined) findings.onProblem(entry, { message: `the object ${missing} is missing` });
    if (history === null || history.endOffset <= logStart) return;
    await reporting(findings, entry, () => verifyHistory(backup, { entry, history, isQuick: true }, findings));
  };
  await Array.fromAsync(readAhead(entries, verify, { ...PARALLEL, itemsMax: LISTS_AT_ONCE }));
  return problems;
}

async function reporting(findings: Findings, entry: PartitionBackup, verify: () => Promise<void>): Promise<void> {
  try {
    await verify();
  } catch (error) {
    if (!isBadObjectError(error)) throw error;
    findings.onProblem(entry, error);
  }
}

async function verifyHistory(
  backup: StoredBackup,
  { entry, history, isQuick }: { entry: PartitionBackup; history: History; isQuick: boolean },
  findings: Findings,
): Promise<void> {
  const manifest = await readHistory(backup, entry, history);
  const segments = manifest.segments.filter(({ endOffset }) => endOffset > entry.logStart);
  if (isQuick) return await verifySizes(backup, { entry, segments }, findings);
  for (const segment of segments) {
    await reporting(findings, entry, async () => {
      for await (const batches of readSegment(backup, entry, segment)) findings.onBytes(batches.length);
    });
  }
}

async function verifySizes(
  { store, historyKeys }: StoredBackup,
  { entry, segments }: { entry: PartitionBackup; segments: readonly RemoteSegment[] },
  findings: Findings,
): Promise<void> {
  const sizes = new Map<string, number>();
  for (const generation of new Set(segments.map((segment) => segment.generation))) {
    for await (const one of listed(store, historyKeys.segmentsPrefix(entry, generation)))
      sizes.set(one.key, one.sizeBytes);
  }
  for (const segment of segments) {
    const key = historyKeys.segment(entry, segment);
    if (sizes.get(key) === segment.sizeBytes + segment.footerBytes) continue;
    findings.onProblem(entry, { message: `the object ${key} ${sizes.has(key) ? "has the wrong size" : "is missing"}` });
  }
}
