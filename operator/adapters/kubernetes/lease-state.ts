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
  return { ...view, record, changedAtMs, isConnected: true, renewedAtMs };
}

/** It could not be read, or a write's outcome is not known. */
export const disconnected = (view: LeaseView): LeaseView => ({ ...view, isConnected: false });

/** A write of ours counts; it was sent at `sentAtMs`. */
export const renewed = (view: LeaseView, record: LeaseRecord, sentAtMs: number): LeaseView => ({
  ...view,
  record,
  changedAtMs: sentAtMs,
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

export const isHeld = (view: LeaseView): boolean => view.record?.holder === view.me && view.renewedAtMs !== null;

export const isCertain = (view: LeaseView, nowMs: number): boolean =>
  view.record !== null && isHeld(view) && nowMs - (view.renewedAtMs ?? 0) < renewDeadlineMsOf(view.record);
