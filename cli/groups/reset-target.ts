import { TidemarkError } from "#base/errors.ts";
import { momentOf } from "../terminal/times.ts";

/** What is known of one partition when its offset is to be reset. */
interface KnownOffsets {
  readonly beginning: bigint;
  readonly end: bigint;
  /** Null when nothing was committed. */
  readonly committed: bigint | null;
  /** First record of the requested time or later, else the end. */
  readonly atTime: bigint;
}

/** Where a group's offsets are to go. What would lie outside the log is moved to its nearer end. */
type ResetTarget =
  | { readonly kind: "place"; offset(known: KnownOffsets): bigint }
  | { readonly kind: "time"; readonly timestampMs: bigint; offset(known: KnownOffsets): bigint };

/**
 * Reads `--to`: beginning (earliest), end (latest), an offset, +N or -N from what is committed, a time (ISO 8601;
 * without a zone it is UTC), or how long ago.
 * @throws TidemarkError BAD_INPUT
 */
export function resetTarget(text: string, nowMs: number): ResetTarget {
  if (text === "beginning" || text === "earliest") return { kind: "place", offset: ({ beginning }) => beginning };
  if (text === "end" || text === "latest") return { kind: "place", offset: ({ end }) => end };
  if (/^[0-9]{1,18}$/.test(text)) return { kind: "place", offset: (known) => offsetNear(known, BigInt(text)) };
  if (/^[+-][0-9]{1,18}$/.test(text)) {
    return { kind: "place", offset: (known) => within(known, (known.committed ?? known.beginning) + BigInt(text)) };
  }
  const timestampMs = momentOf(text, nowMs);
  if (timestampMs !== null) {
    // Below 0 brokers are asked for something else than a time.
    const sinceMs = BigInt(Math.max(0, timestampMs));
    return { kind: "time", timestampMs: sinceMs, offset: (known) => within(known, known.atTime) };
  }
  const forms = "beginning, end, an offset, +N or -N, or a time such as 2026-11-28T12:00:00Z or -1h";
  throw new TidemarkError("BAD_INPUT", `--to ${text}: must be ${forms}`);
}

/** What many write for a time: milliseconds since 1970, from the year 2001 on. */
const LIKE_A_TIME = 1_000_000_000_000n;

/** @throws TidemarkError BAD_INPUT for a time in milliseconds: as an offset it would skip all that there is. */
function offsetNear(known: KnownOffsets, offset: bigint): bigint {
  if (offset < LIKE_A_TIME || offset <= known.end) return within(known, offset);
  const time = new Date(Number(offset));
  const meant = Number.isNaN(time.getTime()) ? "2026-11-28T12:00:00Z" : time.toISOString();
  const says = `the partition's end offset is ${known.end}; if you meant a time in milliseconds, write ${meant}`;
  throw new TidemarkError("BAD_INPUT", `--to ${offset}: ${says}`);
}

const within = ({ beginning, end }: KnownOffsets, offset: bigint): bigint =>
  offset < beginning ? beginning : offset > end ? end : offset;
