/** The offsets between which a partition has records for consumers. `end` is exclusive. */
export interface LogBounds {
  readonly start: number;
  readonly end: number;
}

/** By topic and partition. */
export type TopicBounds = ReadonlyMap<string, ReadonlyMap<number, LogBounds>>;

/**
 * The records of a partition that a group can still read. Deleted records are not counted.
 * @param position  the committed offset. For a share group: its start offset plus the finished records after it.
 */
export const partitionLag = (position: number, { start, end }: LogBounds): number =>
  Math.max(0, end - Math.max(position, start));
