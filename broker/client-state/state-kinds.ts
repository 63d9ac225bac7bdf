/**
 * The kinds of state that clients create in a broker, each with its share of the heap in percent (docs/adr/0039). State
 * of a coordinator moves to other brokers in a failover, so its share is set aside twice. Together that is half of the
 * heap. The share of schemas is in addition: only the schema registry's leader has them (docs/adr/0072).
 */
export const STATE_KINDS = {
  groups: { percent: 11, isCoordinated: true },
  transactions: { percent: 3, isCoordinated: true },
  share_state: { percent: 2, isCoordinated: true },
  producers: { percent: 10, isCoordinated: false },
  fetch_sessions: { percent: 3, isCoordinated: false },
  share_sessions: { percent: 2.5, isCoordinated: false },
  quota_usage: { percent: 0.5, isCoordinated: false },
  metadata: { percent: 2, isCoordinated: false },
  schemas: { percent: 20, isCoordinated: true },
} as const;

export type StateKind = keyof typeof STATE_KINDS;

/** The part of the heap that all client state may take together. */
export const STATE_HEAP_SHARE = 0.5;

/** The memory of a string and a reference to it. V8 takes two bytes for each character unless all are Latin-1. */
export const stringBytes = (text: string | null): number =>
  text === null ? 0 : 32 + (NOT_LATIN_1.test(text) ? 2 : 1) * text.length;

const NOT_LATIN_1 = /[\u0100-\uffff]/;
