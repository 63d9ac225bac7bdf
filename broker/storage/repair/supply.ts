import { isTidemarkError } from "#base/errors.ts";
import { type LeaderEpoch, NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import type { OffsetRange } from "#base/offset-ranges.ts";
import { lastOffsetOf } from "#protocol/records/record-batch.ts";
import type { LogCore } from "../log-core.ts";
import { firstReadable } from "../remote/tiers-state.ts";
import { segmentHolding } from "../segment.ts";
import { assertOpen, readIntact } from "./intact-read.ts";
import type { EpochStarts } from "./lost-prefix.ts";

/** A response ends with the batch that reaches this size. */
const SUPPLY_BYTES = 2 * 1024 * 1024;

export interface SupplyRequest extends OffsetRange {
  /** The response should say how the transactions in its batches ended. */
  readonly withTransactions: boolean;
  /** Requests the log start instead of batches. */
  readonly wantsStart?: boolean;
  /** Requests the batches that recovery has set aside, instead of those of the log. */
  readonly wantsStranded?: boolean;
}

export interface SuppliedStart {
  /** The records below this offset are deleted. */
  readonly offset: Offset;
  readonly isInSync: boolean;
  /** Null unless the replica's log reaches from `offset` to the end of the request, and is committed so far. */
  readonly epochs: EpochStarts | null;
}

/** The transactions that did not commit. An open transaction has the last offset −1. */
export type Uncommitted = readonly (readonly [producerId: number, firstOffset: number, lastOffset: number])[];

export interface SuppliedBatches {
  readonly kind: "batches";
  /** Contiguous. The first batch contains the requested offset. */
  readonly batches: readonly Uint8Array[];
  readonly highWatermark: Offset;
  /** Compaction removed records because of records below this offset. */
  readonly supersededEnd: Offset;
  /** The leader epoch of the record before `supersededEnd`. */
  readonly supersededEpoch: LeaderEpoch;
  /** Null if it was not requested, or if damage keeps the replica from knowing. */
  readonly uncommitted: Uncommitted | null;
}

/** `missing`: the replica has no intact batch from the requested offset up to `to`. */
export type Supply =
  SuppliedBatches | { readonly kind: "missing"; readonly to: Offset; readonly start?: SuppliedStart };

/** A replica of the partition. Null if it does not respond, or if its log is not open. */
export type Source = (request: SupplyRequest) => Promise<Supply | null>;

export interface SupplyingLog {
  readonly core: LogCore;
  readonly supersededEnd: Offset;
}

/** Reads for another replica: every batch is verified, and records below the log start are included. */
export async function supply(log: SupplyingLog, request: SupplyRequest, highWatermark: Offset): Promise<Supply> {
  const { core } = log;
  for (;;) {
    const { version } = core.turns;
    const batches = await core.turns.stable(() => intactBatches(core, request));
    if (typeof batches === "number") return { kind: "missing", to: batches };
    const range = { from: request.from, to: plusRecords(lastOffsetOf(batches.at(-1)!, 0), 1) };
    const uncommitted = request.withTransactions ? await uncommittedIn(log, range) : null;
    // Compaction removes aborted records together with their index entries.
    if (version !== core.turns.version) continue;
    const { supersededEnd } = log;
    const supersededEpoch = supersededEnd === 0 ? NO_EPOCH : core.epochs.epochAt(plusRecords(supersededEnd, -1));
    return { kind: "batches", batches, highWatermark, supersededEnd, supersededEpoch, uncommitted };
  }
}

/** Without an intact batch at `from`: the offset at which the log may have one again. */
async function intactBatches(log: LogCore, { from, to }: OffsetRange): Promise<readonly Uint8Array[] | Offset> {
  assertOpen(log);
  if (from >= log.ends.writtenEnd) return to;
  const segment = segmentHolding(log.segments, from);
  if (segment === undefined || from < firstReadable(log)) return firstReadable(log);
  const found = await readIntact(log, segment, { from, to, maxBytes: SUPPLY_BYTES });
  if ("batches" in found) return found.batches.length > 0 ? found.batches : to;
  // Retention may have deleted the segment during the read.
  if (log.segments.includes(segment)) {
    log.damage.add({ from: found.start.offset, to: found.end.offset }, { foundBy: "repair" });
  }
  return found.end.offset;
}

async function uncommittedIn(log: SupplyingLog, { from, to }: OffsetRange): Promise<Uncommitted | null> {
  const { producers, aborted } = log.core;
  if (producers.gap !== null) return null;
  // Listed first: a transaction that aborts during the lookup is then in one of the two lists.
  const open = producers.hasOpenTransaction ? [...producers.describe()] : [];
  try {
    const ended = await aborted.between(from, to);
    return [
      ...ended.map((one) => [one.producerId, one.firstOffset, one.lastOffset] as const),
      ...open.filter((one) => one.openSince >= 0).map((one) => [one.producerId, one.openSince, -1] as const),
    ];
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    return null;
  }
}
