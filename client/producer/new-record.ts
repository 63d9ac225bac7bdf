/** A record before it is written. */
export interface NewRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  /** In their order; a name may stand there several times. */
  readonly headers: readonly (readonly [name: Buffer, value: Buffer | null])[];
  /** Null: its key decides. */
  readonly partition: number | null;
  /** Null: the time at which it is sent. */
  readonly timestampMs: number | null;
}

export const sizeOf = ({ key, value }: NewRecord): number => (key?.length ?? 0) + (value?.length ?? 0);

/** The most that a record takes beside its key, value and headers, where those are small. */
const FRAME_BYTES = 16;

/** What a record takes in a request, about. */
export function sentSizeOf(record: NewRecord): number {
  let size = FRAME_BYTES + sizeOf(record);
  for (const [name, value] of record.headers) size += FRAME_BYTES + name.length + (value?.length ?? 0);
  return size;
}
