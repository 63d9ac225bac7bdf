/** A record before it is written. */
export interface NewRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  /** In their original order. A name may appear several times. */
  readonly headers: readonly (readonly [name: Buffer, value: Buffer | null])[];
  /** Null: the partitioner chooses. */
  readonly partition: number | null;
  /** Null: the time at which it is sent. */
  readonly timestampMs: number | null;
}

export const sizeOf = ({ key, value }: NewRecord): number => (key?.length ?? 0) + (value?.length ?? 0);

/** The maximum overhead of a record with a small key, value and headers. */
const FRAME_BYTES = 16;

/** The approximate size of a record in a request. */
export function sentSizeOf(record: NewRecord): number {
  let size = FRAME_BYTES + sizeOf(record);
  for (const [name, value] of record.headers) size += FRAME_BYTES + name.length + (value?.length ?? 0);
  return size;
}
