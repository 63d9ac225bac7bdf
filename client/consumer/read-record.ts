export interface ReadRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: bigint;
  readonly timestampMs: bigint;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  /** In their original order. A name may appear several times. */
  readonly headers: readonly (readonly [name: Buffer | null, value: Buffer | null])[];
}
