import type { Silence } from "./port-monitor.ts";

/** What stands in the Lease. */
export interface LeaseRecord {
  /** "" = nobody: it was given up. */
  readonly holder: string;
  /** `host:port`; null when the holder said none. */
  readonly address: string | null;
  readonly durationMs: number;
  /** See `LeaseTiming`. Equal to the duration if the holder stated none. */
  readonly failoverMs: number;
  /** Any text that changes with each renewal; never compared with a clock. */
  readonly renewed: string;
}

/** What one process knows of the Lease. Times are of its own monotonic clock. */
export interface LeaseView {
  readonly me: string;
  /** Null: never read, or there is none. */
  readonly record: LeaseRecord | null;
  /** When the record was last seen to change. What happens while nothing can be read says nothing of the holder. */
  readonly changedAtMs: number;
  /** When the record was first seen, even if that was before an outage. The holder sent no successful renewal later. */
  readonly firstSeenAtMs: number;
  /** The watch's newest record. It dates a renewal that came between the last read and an outage. */
  readonly watched: { readonly record: LeaseRecord; readonly atMs: number } | null;
  /** The last attempt reached the API server. */
  readonly isConnected: boolean;
  /** When the newest renewal that is known to count was sent; null when we do not hold it. */
  readonly renewedAtMs: number | null;
}

/** How long a standby waits for a Lease that is not renewed. */
export interface LeaseTiming {
  /** If the holder's port accepts connections: the process is alive, but slow. */
  readonly durationMs: number;
  /** If it does not: the process or its node is gone. At most `durationMs`. */
  readonly failoverMs: number;
}

export const DEFAULT_LEASE_TIMING: LeaseTiming = { durationMs: 15_000, failoverMs: 5000 };

/** Time between two renewals, and between two reads of a standby. */
export const retryMsOf = ({ failoverMs }: LeaseTiming): number => failoverMs / 5;
/** A holder that could not renew for this long suspends unfenced writes, before any standby may take over. */
const renewDeadlineMsOf = (timing: LeaseTiming): number => 3 * retryMsOf(timing);

export const firstView = (me: string): LeaseView => ({
  me,
  record: null,
  changedAtMs: 0,
  firstSeenAtMs: 0,
  watched: null,
  isConnected: false,
  renewedAtMs: null,
});

const isSameRecord = (a: LeaseRecord | null, b: LeaseRecord | null): boolean =>
  a === b || (a !== null && b !== null && a.holder === b.holder && a.renewed === b.renewed);

/** The Lease was read. */
export function seen(view: LeaseView, record: LeaseRecord | null, nowMs: number): LeaseView {
  const isUnchanged = view.isConnected && isSameRecord(view.record, record);
  const changedAtMs = isUnchanged ? view.changedAtMs : nowMs;
  const renewedAtMs = record?.holder === view.me ? view.renewedAtMs : null;
  const firstSeenAtMs = firstSeenOf(view, record) ?? nowMs;
  return { ...view, record, changedAtMs, firstSeenAtMs, isConnected: true, renewedAtMs };
}

function firstSeenOf({ record: known, firstSeenAtMs, watched }: LeaseView, record: LeaseRecord | null): number | null {
  if (isSameRecord(known, record)) return firstSeenAtMs;
  return watched !== null && isSameRecord(watched.record, record) ? watched.atMs : null;
}

/** It could not be read, or a write's outcome is not known. */
export const disconnected = (view: LeaseView): LeaseView => ({ ...view, isConnected: false });

/** A write of ours counts; it was sent at `sentAtMs`. */
export const renewed = (view: LeaseView, record: LeaseRecord, sentAtMs: number): LeaseView => ({
  ...view,
  record,
  changedAtMs: sentAtMs,
  firstSeenAtMs: sentAtMs,
  isConnected: true,
  renewedAtMs: sentAtMs,
});

/** Ours, free, or not renewed for as long as its holder has stated, by this process's own observation. */
export function mayTake(view: LeaseView, nowMs: number, { isHolderGone = false } = {}): boolean {
  const { me, record, changedAtMs, isConnected } = view;
  if (!isConnected) return false;
  if (record === null || record.holder === "" || record.holder === me) return true;
  return nowMs - changedAtMs >= (isHolderGone ? record.failoverMs : record.durationMs);
}

/** The address of another holder that has missed its renew deadline; otherwise null. */
export function overdueHolder({ me, record, changedAtMs }: LeaseView, nowMs: number): string | null {
  if (record === null || record.holder === me) return null;
  return nowMs - changedAtMs >= renewDeadlineMsOf(record) ? record.address : null;
}

/**
 * Whether the holder's port fell silent after its last known renewal. If the holder renews although its port is silent,
 * something blocks the probes, and they prove nothing.
 */
export const isSilentSinceRenewal = (view: LeaseView, silence: Silence | null): silence is Silence =>
  silence !== null && silence.fromMs >= view.firstSeenAtMs;

/**
 * Whether the holder has neither renewed nor accepted a connection for so long that an outage of the API server does
 * not excuse it. The holder is past its renew deadline by then.
 */
export function isHolderLost(view: LeaseView, silence: Silence | null, nowMs: number): boolean {
  const { record, firstSeenAtMs } = view;
  if (record === null || !isSilentSinceRenewal(view, silence)) return false;
  return nowMs - firstSeenAtMs >= record.failoverMs && silence.untilMs - silence.fromMs >= renewDeadlineMsOf(record);
}

export const isHeld = (view: LeaseView): boolean => view.record?.holder === view.me && view.renewedAtMs !== null;

export const isCertain = (view: LeaseView, nowMs: number): boolean =>
  view.record !== null && isHeld(view) && nowMs - (view.renewedAtMs ?? 0) < renewDeadlineMsOf(view.record);
