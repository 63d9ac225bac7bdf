import type { Clock } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import type { BrokerId } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { describeRanges, type OffsetRanges } from "#base/offset-ranges.ts";
import type { Random } from "#base/random.ts";
import { UNSYNCED } from "#contract/sync-default.ts";
import type { Disk } from "#ports/disk.ts";
import { OverlayDisk } from "#ports/overlay-disk.ts";
import { readOrDamaged } from "#ports/stored-file.ts";
import { checkMetadataFiles, MetadataFile } from "../control/metadata-file.ts";
import { MetadataImage } from "../control/metadata-image.ts";
import { earlierLogConfigs } from "../log-manager/log-config-of.ts";
import { LogFolders } from "../log-manager/log-folders.ts";
import type { StoredPartition } from "../replication/log-store.ts";
import { DataFolder, folderOf } from "../storage/directory/data-folder.ts";
import { judgeDirectory } from "../storage/directory/decide/judgement.ts";
import { readDirectoryFiles } from "../storage/directory/directory-files.ts";
import { META_NAME } from "../storage/directory/meta-properties.ts";
import { REMOTE_STATE_NAME, snapshotName } from "../storage/files/file-names.ts";

export interface Finding {
  /** A file or a partition directory, relative to the data directory. */
  readonly path: string;
  readonly problem: string;
  /** The offsets that cannot be read, if the problem is one of records. */
  readonly offsets?: OffsetRanges;
}

export interface Verification {
  readonly partitions: number;
  readonly sizeBytes: number;
  readonly findings: readonly Finding[];
}

/**
 * Verifies a stopped broker's data directory without modifying it. The broker's own recovery and scrub run on an
 * overlay in memory, so the findings are those that the broker would have.
 */
export async function verifyBrokerDirectory(ports: {
  disk: Disk;
  clock: Clock;
  random: Random;
}): Promise<Verification> {
  const { clock, random } = ports;
  const disk = new OverlayDisk(ports.disk);
  const { owner, meta, problems, checkpoints } = judgeDirectory(await readDirectoryFiles(disk));
  const findings: Finding[] = [...problems, ...(await checkMetadataFiles(disk))].map(({ file, problem }) => ({
    path: file,
    problem,
  }));
  const brokerId = owner?.brokerId ?? (0 as BrokerId);
  const rows = await new MetadataFile(disk, new MetadataImage()).load(silent);
  const expected = [...checkpoints.keys()];
  // A broker would not start without knowing the owner. The file is among the findings, and the logs can be verified.
  if (owner === null && meta === "damaged") await disk.remove(META_NAME);
  const folder = await DataFolder.open({ disk, random, brokerId, clusterId: owner?.clusterId ?? "unknown" });
  const names = new Set(await disk.list(""));
  const logs = new LogFolders({ disk, clock, logger: silent }, folder, { mayLeaveOut: true });
  // The recovery of a synced log rewrites its unsynced tail, which the overlay would keep in memory.
  const stored = await logs.recover(earlierLogConfigs(rows, { broker: String(brokerId), static: UNSYNCED }));
  findings.push(...logs.wal.recovery.problems);
  const opened = new Set(stored.map(({ topic, partition }) => folderOf(topic, partition)));
  for (const path of expected.filter((name) => !opened.has(name))) {
    findings.push({ path, problem: names.has(path) ? "the log cannot be opened" : "the directory is missing" });
  }
  let sizeBytes = 0;
  for (const partition of stored) {
    findings.push(...(await verifyPartition(partition, ports.disk)));
    sizeBytes += partition.log.sizeBytes;
    await partition.log.close({ isDoomed: true });
  }
  await logs.close();
  return { partitions: stored.length, sizeBytes, findings };
}

async function verifyPartition({ log, isDamaged }: StoredPartition, original: Disk): Promise<Finding[]> {
  const path = log.folder;
  const findings: Finding[] = [];
  if (isDamaged) findings.push({ path, problem: `records from offset ${log.logEnd} on may be missing` });
  try {
    // Recovery has rewritten some of these files in the overlay.
    for (const file of await log.stateFiles.damagedOn(original)) {
      // After a crash, recovery of a synced log takes a new snapshot at its end.
      const isNew = file === `${path}/${snapshotName(log.logEnd)}` && (await readOrDamaged(original, file)) === null;
      if (!isNew) findings.push({ path: file, problem: DERIVED });
    }
    // Recovery has removed a damaged one in the overlay.
    const remoteState = `${path}/${REMOTE_STATE_NAME}`;
    if (log.remote === null && (await readOrDamaged(original, remoteState)) !== null) {
      findings.push({ path: remoteState, problem: "the file is damaged; the broker gets it again from the leader" });
    }
    for (const segment of [...log.segments]) {
      const { gaps = [], wrongFiles = [] } = (await log.verifySegment(segment)) ?? {};
      const stem = segment.path.slice(0, -".log".length);
      findings.push(...wrongFiles.map((suffix) => ({ path: stem + suffix, problem: DERIVED })));
      if (gaps.some(({ start, end }) => start.offset === end.offset)) {
        findings.push({ path: segment.path, problem: "the file has bytes that belong to no record" });
      }
    }
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    findings.push({ path, problem: error.message });
  }
  const offsets = log.damage.ranges;
  if (offsets.length > 0) findings.push({ path, problem: `offsets ${describeRanges(offsets)} are damaged`, offsets });
  return findings;
}

const DERIVED = "the file is damaged or missing; the broker rebuilds it";
