import { FIRST_OFFSET, leaderEpoch, NO_EPOCH, offset } from "#base/ids.ts";
import type { LogTail } from "#contract/log-tail.ts";

/* The logs that replicas report in a log comparison: one builder for each `LogContent`. */

export const EMPTY: LogTail = { lastEpoch: NO_EPOCH, logEnd: FIRST_OFFSET };

/** A log without records, which starts and ends at one offset. */
export const emptied = ({ at }: { at: number }): LogTail => ({
  lastEpoch: NO_EPOCH,
  logStart: offset(at),
  logEnd: offset(at),
  highWatermark: offset(at),
});

interface Records {
  /** The leader epoch of the last record. */
  readonly epoch: number;
  readonly end: number;
  readonly start?: number;
  /** If omitted, the broker does not report it. */
  readonly highWatermark?: number;
  readonly missingEnd?: number;
  /** The leader epoch before `epoch`, if it ends at or above the high watermark. */
  readonly previous?: { readonly epoch: number; readonly end: number };
}

/** For `previous`: no record precedes the log's only leader epoch, so none is committed. */
export const NO_RECORDS = { epoch: NO_EPOCH, end: FIRST_OFFSET };

export const records = ({ epoch, end, start = 0, highWatermark, missingEnd, previous }: Records): LogTail => ({
  lastEpoch: leaderEpoch(epoch),
  logStart: offset(start),
  logEnd: offset(end),
  ...(highWatermark === undefined ? {} : { highWatermark: offset(highWatermark) }),
  ...(missingEnd === undefined ? {} : { missingEnd: offset(missingEnd) }),
  ...(previous === undefined
    ? {}
    : { earlierEpochs: [{ epoch: leaderEpoch(previous.epoch), endOffset: offset(previous.end) }] }),
});

/** By broker id. */
export type Logs = Readonly<Record<number, LogTail>>;

const RECORDS_FIELD = /^(epoch|end|start|highWatermark|missingEnd):(\d+)$/;

/** A log in a scenario: `empty`, or `records(epoch:3,end:100)` with the numeric fields of `records`. */
export function parseLog(text: string): LogTail {
  if (text === "empty") return EMPTY;
  const fields: Record<string, number> = {};
  for (const field of /^records\((.*)\)$/.exec(text)?.[1]?.split(",") ?? []) {
    const match = RECORDS_FIELD.exec(field);
    if (match === null) throw new Error(`"${field}" is not a field of a log`);
    fields[match[1]!] = Number(match[2]);
  }
  const { epoch, end } = fields;
  if (epoch === undefined || end === undefined) throw new Error(`"${text}" must be empty or records(epoch:N,end:N)`);
  return records({ ...fields, epoch, end });
}
