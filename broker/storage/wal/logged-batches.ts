import { partitionKey } from "#base/ids.ts";
import type { Disk } from "#ports/disk.ts";
import { baseOffsetOf, batchPositions, leaderEpochOf, sizeBytesOf } from "#protocol/records/record-batch.ts";
import { entriesOf, type LogName, logNameOf, writeOf } from "./commit-format.ts";
import { readCommits } from "./wal-reader.ts";

/* Reads the batches of a file by log, whether their entries are live or not. */

/** Bounds the memory, together with the reader's window. A full ring is read four to eight times. */
const HELD_BYTES_MAX = 32 * 1024 * 1024;

export interface LoggedFile {
  readonly fileId: string;
  readonly path: string;
}

/** A log that has intact entries in a file. */
export interface LoggedLog extends LogName {
  readonly memberIds: Set<number>;
  sizeBytes: number;
}

export async function logsIn(disk: Disk, { fileId, path }: LoggedFile): Promise<LoggedLog[]> {
  const logs = new Map<string, LoggedLog>();
  const add = (memberId: number, content: Buffer): void => {
    const name = logNameOf(content);
    const log = logs.getOrInsertComputed(partitionKey(name), () => ({
      ...name,
      memberIds: new Set<number>(),
      sizeBytes: 0,
    }));
    log.memberIds.add(memberId);
    log.sizeBytes += content.length;
  };
  await readCommits(
    disk,
    fileId,
    (commits) => {
      for (const commit of commits) {
        for (const { memberId, content } of entriesOf(commit, () => true)) if (content !== null) add(memberId, content);
      }
    },
    path,
  );
  return [...logs.values()];
}

/**
 * Visits the intact batches of each log, ordered by leader epoch and offset. Only a log that exceeds `heldBytesMax` is
 * visited more than once.
 */
export async function readBatches(
  disk: Disk,
  { fileId, path, heldBytesMax = HELD_BYTES_MAX }: LoggedFile & { readonly heldBytesMax?: number },
  logs: readonly LoggedLog[],
  visit: (log: LoggedLog, part: { batches: Iterable<Uint8Array>; isLast: boolean }) => Promise<void>,
): Promise<void> {
  for (const group of groupsOf(logs, heldBytesMax)) {
    const byMember = new Map(group.flatMap((log) => Array.from(log.memberIds, (id) => [id, log] as const)));
    const held = new Map<LoggedLog, Buffer[]>();
    let heldBytes = 0;
    const flush = async (isLast: boolean): Promise<void> => {
      for (const [log, entries] of held) await visit(log, { batches: batchesOf(entries), isLast });
      held.clear();
      heldBytes = 0;
    };
    await readCommits(
      disk,
      fileId,
      async (commits) => {
        for (const commit of commits) {
          for (const { memberId, content } of entriesOf(commit, (id) => byMember.has(id))) {
            if (content === null) continue;
            held.getOrInsertComputed(byMember.get(memberId)!, () => []).push(Buffer.concat(writeOf(content).chunks));
            heldBytes += content.length;
          }
          if (heldBytes > heldBytesMax) await flush(false);
        }
      },
      path,
    );
    await flush(true);
  }
}

function* groupsOf(logs: readonly LoggedLog[], sizeBytesMax: number): Generator<LoggedLog[]> {
  let group: LoggedLog[] = [];
  let sizeBytes = 0;
  for (const log of logs) {
    if (group.length > 0 && sizeBytes + log.sizeBytes > sizeBytesMax) {
      yield group;
      [group, sizeBytes] = [[], 0];
    }
    group.push(log);
    sizeBytes += log.sizeBytes;
  }
  if (group.length > 0) yield group;
}

/** The ring wraps, so its entries are not in order. */
function* batchesOf(entries: Buffer[]): Generator<Uint8Array> {
  entries.sort(
    (one, other) => leaderEpochOf(one, 0) - leaderEpochOf(other, 0) || baseOffsetOf(one, 0) - baseOffsetOf(other, 0),
  );
  for (const entry of entries) {
    for (const at of batchPositions(entry)) yield entry.subarray(at, at + sizeBytesOf(entry, at));
  }
}
