import type { RecordMeaning } from "./record-meaning.ts";
import { entryIn } from "./entry-in.ts";

/** What permits an election to lose records of which a replica has a copy. */
export type Permit = "uncleanElection" | "forcedElection" | "expiredWait";

/** A lossy election that was permitted. */
export interface PermittedElection {
  readonly leaderEpoch: number;
  readonly permit: Permit;
  /** The replicas that it could have elected. Their copies are not excused. */
  readonly present: readonly number[];
}

/** Why a committed record is missing. `unexcused` fails the run. */
export const lossCauses = [
  "powerLoss",
  "afterGap",
  "allCopiesDamaged",
  "uncleanElection",
  "forcedElection",
  "expiredWait",
  "unexcused",
] as const;
export type LossCause = (typeof lossCauses)[number];
export type LostRecords = Record<LossCause, number>;

export const noLostRecords = (): LostRecords =>
  Object.fromEntries(lossCauses.map((cause) => [cause, 0])) as LostRecords;

export const describeLostRecords = (lost: LostRecords): string =>
  `lost records: ${lossCauses.map((cause) => `${cause} ${lost[cause]}`).join(", ")}`;

/** What the simulator knew when a committed record left the partition's log. */
export interface Evidence {
  readonly atMs: number;
  /** The brokers whose files held an intact copy. */
  readonly heldBy: readonly number[];
  /** The brokers that had deleted an intact copy. */
  readonly deletedBy: readonly number[];
  /** A disk had an intact copy after a gap in its log. StrandedCopies checks that the broker keeps and reports it. */
  readonly isStranded: boolean;
  /** Null unless the election was reported as lossy, and was permitted. */
  readonly permit: Permit | null;
  /** The replicas that the permitted election could have elected. */
  readonly present: readonly number[];
  /** Retention, deletion or compaction had already removed the record from some replica. */
  readonly isObsolete: boolean;
  /** Disk faults destroyed the copies, and an administrator skips the offset. */
  readonly isDestroyed: boolean;
  readonly hadPowerLoss: boolean;
  readonly mustBeSynced: boolean;
}

/** The rule for a missing record. Null: the record was due for removal, so it is not lost. */
export function causeOf(evidence: Evidence): LossCause | null {
  if (evidence.isObsolete) return null;
  const { heldBy, deletedBy, present } = evidence;
  if (heldBy.length + deletedBy.length > 0) {
    const isAbsent = (broker: number): boolean => !present.includes(broker);
    const isOnlyOnAbsent = heldBy.every(isAbsent) && [...heldBy, ...deletedBy].some(isAbsent);
    return (isOnlyOnAbsent ? evidence.permit : null) ?? "unexcused";
  }
  if (evidence.isDestroyed) return "allCopiesDamaged";
  if (!evidence.hadPowerLoss || evidence.mustBeSynced) return "unexcused";
  return evidence.isStranded ? "afterGap" : "powerLoss";
}

/** Identifies a record. An offset alone does not, because new records reuse the offsets that an election has lost. */
export interface RecordPlace {
  readonly offset: number;
  readonly leaderEpoch: number | undefined;
}

/** A record that a leader has written. */
export interface LedgerRecord extends RecordMeaning {
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly id: number;
  readonly writtenAtMs: number;
  /** When the oracle first learned that the record is committed. */
  committedAtMs?: number;
  /** The brokers that have truncated or removed an intact copy. */
  readonly deletedBy: number[];
  /** The brokers that have an intact copy outside their log: see StrandedCopies. */
  strandedOn?: Set<number>;
  /** Null unless the record was committed, and has left the log. */
  loss: Evidence | null;
  /** The evidence when a replica first skipped the record. A disk that reverts afterwards does not change it. */
  skip?: Evidence;
}

/** Every record that was ever committed in one partition. No election and no fault removes an entry. */
export class Ledger {
  readonly entries = new Set<LedgerRecord>();
  /** By offset: the entry that was committed last. */
  readonly latest: (LedgerRecord | undefined)[] = [];
  /** The lossy elections that were permitted, oldest first. */
  readonly permits: PermittedElection[] = [];
  /** By offset: the records of all leader epochs, committed or not. */
  readonly #written = new Map<number, LedgerRecord[]>();

  write(record: LedgerRecord): void {
    entryIn(this.#written, record.offset, () => []).push(record);
  }

  writtenAt(offset: number): readonly LedgerRecord[] {
    return this.#written.get(offset) ?? [];
  }

  /** Committed or not. */
  *written(): Generator<LedgerRecord> {
    for (const records of this.#written.values()) yield* records;
  }

  find(place: RecordPlace): LedgerRecord | undefined {
    return this.writtenAt(place.offset).find(({ leaderEpoch }) => leaderEpoch === place.leaderEpoch);
  }

  /** A later election can restore a record that an earlier one has lost. */
  commit(record: LedgerRecord): void {
    this.entries.add(record);
    this.latest[record.offset] = record;
    for (const same of this.writtenAt(record.offset)) if (same.id === record.id) same.loss = null;
  }

  /** The first permitted election after that leader epoch. */
  permitAfter(leaderEpoch: number): PermittedElection | null {
    return this.permits.find((one) => one.leaderEpoch > leaderEpoch) ?? null;
  }
}
