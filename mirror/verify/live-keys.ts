import { hash } from "node:crypto";
import { crc32c } from "#base/crc32c.ts";
import { ReadableBatches } from "#protocol/records/readable-batches.ts";
import { recordsCountOf } from "#protocol/records/record-batch.ts";
import { RecordCursor } from "#protocol/records/record-filter.ts";
import type { Mismatch } from "./batch-comparison.ts";
import { type Both, type Log, type Range, SCAN_BYTES } from "./log.ts";

/* Compaction may remove different records in each cluster, but must leave the same latest value of every key. */

const KEYS_MAX = 1_000_000;
/** Shorter than a digest, so that no key is taken for the digest of another. */
const PLAIN_KEY_BYTES_MAX = 40;
/** Compaction during a scan removes records in favour of ones above the end that the scan started with. */
const END_EXTENSIONS = 3;

/** The keys whose checksum has this remainder. */
interface Share {
  readonly divisor: number;
  readonly remainder: number;
}

interface Scan {
  /** The offset of each key's latest committed record; for a tombstone, −1 minus the offset. */
  readonly latest: Map<string, number>;
  readonly stableEnd: number;
}

function noteKeys(latest: Scan["latest"], batch: Uint8Array, { divisor, remainder }: Share): void {
  const record = new RecordCursor(batch, 0);
  const body = Buffer.from(record.body.buffer, record.body.byteOffset, record.body.length);
  while (record.next()) {
    if (record.keyStart < 0) continue;
    const key = body.subarray(record.keyStart, record.keyEnd);
    if (divisor > 1 && crc32c(key) % divisor !== remainder) continue;
    const id = key.length > PLAIN_KEY_BYTES_MAX ? hash("sha256", key, "base64") : key.toString("latin1");
    latest.set(id, record.hasValue ? record.offset : -1 - record.offset);
  }
}

/** Reads to the log's current end. Null if the share has too many keys. */
async function scan(
  log: Log,
  share: Share,
  { from, keysMax }: { from: number; keysMax: number },
): Promise<Scan | null> {
  const latest: Scan["latest"] = new Map();
  for (let [offset, goal, extensions] = [from, from, 0]; ;) {
    const { batches, aborted, next, end } = await log.read({ offset, maxBytes: SCAN_BYTES, isCommittedOnly: true });
    const readable = new ReadableBatches(aborted.toSorted((a, b) => a.firstOffset - b.firstOffset));
    for (const batch of batches) {
      if (readable.has(batch, 0) && recordsCountOf(batch, 0) > 0) noteKeys(latest, batch, share);
      if (latest.size > keysMax) return null;
    }
    const wasDeleted = batches.length === 0 && offset < log.start;
    offset = Math.max(next, log.start);
    if (wasDeleted) continue;
    if (offset >= end || (offset >= goal && extensions++ === END_EXTENSIONS)) return { latest, stableEnd: offset };
    if (offset >= goal) goal = end;
  }
}

function mismatchOf(scans: Both<Scan>, { from, to }: Range): Mismatch | null {
  const end = Math.min(to, scans.source.stableEnd, scans.target.stableEnd);
  const offsetOf = (entry: number): number => (entry < 0 ? -1 - entry : entry);
  for (const { latest } of [scans.source, scans.target]) {
    for (const key of latest.keys()) {
      const [source = -1, target = -1] = [scans.source.latest.get(key), scans.target.latest.get(key)];
      const hasValue = Math.max(source, target) >= from;
      const offset = Math.max(offsetOf(source), offsetOf(target));
      if (source === target || !hasValue || offset >= end) continue;
      const isInSource = scans.source.latest.has(key) && offsetOf(source) === offset;
      return { offset, lacking: isInSource ? "target" : "source" };
    }
  }
  return null;
}

/**
 * Finds a record in the range that is the latest of its key, and that one log lacks. It reads both logs completely:
 * several times if they have more than `keysMax` keys.
 * @param options.lastRemoved  See `BatchComparison`.
 */
export async function liveKeyMismatch(
  logs: Both<Log>,
  { from, to, lastRemoved, keysMax = KEYS_MAX }: Range & { lastRemoved: Both<number>; keysMax?: number },
): Promise<Mismatch | null> {
  const shares: Share[] = [{ divisor: 1, remainder: 0 }];
  for (const share of shares) {
    const source = await scan(logs.source, share, { from, keysMax });
    const target = source && (await scan(logs.target, share, { from, keysMax }));
    if (source === null || target === null) {
      const divisor = 2 * share.divisor;
      shares.push({ ...share, divisor }, { divisor, remainder: share.remainder + share.divisor });
      continue;
    }
    // Compaction never passes the last stable offset.
    if (lastRemoved.source >= source.stableEnd) return { offset: lastRemoved.source, lacking: "source" };
    if (lastRemoved.target >= target.stableEnd) return { offset: lastRemoved.target, lacking: "target" };
    const mismatch = mismatchOf({ source, target }, { from: Math.max(logs.source.start, logs.target.start), to });
    if (mismatch !== null) return mismatch;
  }
  return null;
}
