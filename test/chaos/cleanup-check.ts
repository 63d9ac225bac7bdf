/** A record of a topic with one partition. No value is sent twice. */
export interface KeyedRecord {
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
}

export interface CleanupHistory {
  /** The key of every value that was sent. */
  readonly sent: ReadonlyMap<string, string>;
  readonly acknowledged: readonly KeyedRecord[];
  /** The whole topic after the last fault, by rising offsets. */
  readonly finalRead: readonly KeyedRecord[];
}

const named = ({ offset, key, value }: KeyedRecord): string => `${key}=${value} at ${offset}`;

function wrongRecords({ sent, acknowledged, finalRead }: CleanupHistory): string[] {
  const offsets = new Map(acknowledged.map(({ value, offset }) => [value, offset]));
  return finalRead
    .filter(({ offset, key, value }) => sent.get(value ?? "") !== key || (offsets.get(value) ?? offset) !== offset)
    .map((record) => `${named(record)} was not written there`);
}

function missing({ acknowledged, finalRead }: CleanupHistory): KeyedRecord[] {
  const found = new Set(finalRead.map(({ value }) => value));
  return acknowledged.filter(({ value }) => !found.has(value));
}

/** Compaction may remove a record only if a later record has the same key. */
export function compactionAnomalies(history: CleanupHistory): string[] {
  const newest = new Map(history.finalRead.map(({ key, offset }) => [key, offset]));
  const lost = missing(history).filter(({ key, offset }) => (newest.get(key) ?? -1) <= offset);
  return [...wrongRecords(history), ...lost.map((record) => `${named(record)} is lost`)];
}

/** Retention may remove only the start of the log, and must keep the last `keptRecords` offsets. */
export function retentionAnomalies(history: CleanupHistory, keptRecords: number): string[] {
  const end = history.acknowledged.reduce((highest, { offset }) => Math.max(highest, offset + 1), 0);
  const keptFrom = Math.min(history.finalRead[0]?.offset ?? end, end - keptRecords);
  const lost = missing(history).filter(({ offset }) => offset >= keptFrom);
  return [...wrongRecords(history), ...lost.map((record) => `${named(record)} is lost`)];
}
