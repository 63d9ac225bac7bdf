/* Kafka does not report when a group committed an offset, so the console compares successive observations. */
import type { GroupPartition, PartitionCondition } from "../../api/groups.ts";
import type { Scan } from "./next-record.ts";
import type { LogOffsets } from "./partition-logs.ts";

/** More than two auto-commit intervals of the default length. */
const STUCK_MIN_MS = 12_000;
/** Longer than the default commit intervals of Kafka Streams (30 s) and Kafka Connect (60 s). */
const STUCK_CERTAIN_MS = 90_000;
/** Bounds the allowance for a slow committer, because one long stall also looks like a commit interval. */
const STUCK_MAX_MS = 150_000;
/** Observations further apart do not show when something changed. */
const CONTINUOUS_MS = 15_000;
/** The markers that may follow a group's last record. A lag this small proves nothing if the topic is unreadable. */
const MARKERS_MAX = 2;

interface Position {
  readonly committed: number;
  /** The console saw the previous state shortly before this one. */
  isWatched: boolean;
  /** How long a record waited for the previous commit. */
  readonly commitIntervalMs: number;
  scan: Scan | null;
  wait: (NonNullable<GroupPartition["wait"]> & { readonly isBlocked: boolean }) | null;
}

interface Observation {
  readonly atMs: number;
  readonly hasMembers: boolean;
  readonly isStable: boolean;
  /** By partition key. */
  readonly committed: ReadonlyMap<string, number>;
}

interface PartitionFacts {
  readonly log: LogOffsets;
  readonly scan: Scan;
  readonly isAssigned: boolean;
  readonly isShared: boolean;
}

/** What the console has seen of one group's committed offsets. */
export class GroupProgress {
  #positions = new Map<string, Position>();
  #latest: Omit<Observation, "committed"> | null = null;
  #stableSinceMs: number | null = null;
  /** The last two times at which offsets advanced without members. A single time may be a reset. */
  #memberlessCommitsMs: number[] = [];

  get partitionCount(): number {
    return this.#positions.size;
  }

  /** Whether consumers commit without joining the group, as those of Flink and Spark do. */
  get hasStandaloneConsumers(): boolean {
    const [first, second] = this.#memberlessCommitsMs;
    return first !== undefined && second !== undefined && this.#latest!.atMs - first < 2 * STUCK_MAX_MS;
  }

  observe({ committed, ...observation }: Observation): void {
    const { atMs, hasMembers, isStable } = observation;
    const isWatched = this.#latest !== null && atMs - this.#latest.atMs <= CONTINUOUS_MS;
    const positions = new Map<string, Position>();
    let hasAdvanced = false;
    for (const [key, offset] of committed) {
      const old = this.#positions.get(key);
      if (old?.committed === offset) {
        old.isWatched = isWatched;
        positions.set(key, old);
        continue;
      }
      hasAdvanced ||= old !== undefined && offset > old.committed;
      const commitIntervalMs = isWatched && old?.wait ? atMs - old.wait.sinceMs : (old?.commitIntervalMs ?? 0);
      positions.set(key, { committed: offset, isWatched, commitIntervalMs, scan: null, wait: null });
    }
    if (hasMembers) this.#memberlessCommitsMs = [];
    else if (hasAdvanced && this.#latest?.hasMembers === false) {
      this.#memberlessCommitsMs = [...this.#memberlessCommitsMs.slice(-1), atMs];
    }
    this.#stableSinceMs = hasMembers && isStable ? (this.#stableSinceMs ?? atMs) : null;
    this.#positions = positions;
    this.#latest = observation;
  }

  /** Where the search for the next record continues. The result for an unchanged offset is reused. */
  scanOf(key: string, log: LogOffsets): Scan {
    const { committed, scan } = this.#positions.get(key)!;
    const from = Math.max(committed, log.start);
    return scan !== null && scan.offset >= from && scan.offset <= log.end ? scan : { isFound: false, offset: from };
  }

  /** The condition of an observed partition, after its scan has advanced. */
  assess(key: string, facts: PartitionFacts): Pick<GroupPartition, "condition" | "wait"> {
    const { log, scan } = facts;
    const position = this.#positions.get(key)!;
    const { atMs } = this.#latest!;
    // The record of an open transaction may yet be aborted.
    position.scan = scan.offset < log.stable ? scan : { isFound: false, offset: Math.min(scan.offset, log.stable) };
    const settled = settledCondition(position.committed, facts);
    if (settled !== null) {
      position.wait = null;
      return { condition: settled, wait: null };
    }
    const isBlocked = scan.offset === log.stable;
    if (position.wait?.isBlocked !== isBlocked) {
      position.wait = { sinceMs: atMs, isExact: position.isWatched, isBlocked };
    }
    const { sinceMs, isExact } = position.wait;
    const ageMs = scan.isFound && scan.timestampMs !== null ? atMs - scan.timestampMs : 0;
    const wait = { sinceMs, isExact };
    // Transactional producers always have a transaction open, so only an old one blocks.
    if (isBlocked) return { condition: Math.max(ageMs, atMs - sinceMs) >= STUCK_MIN_MS ? "blocked" : "lagging", wait };
    const stalledMs = atMs - Math.max(sinceMs, this.#stableSinceMs ?? atMs);
    const isStuck =
      facts.isAssigned &&
      (scan.isFound || log.end - scan.offset > MARKERS_MAX) &&
      stalledMs >= Math.min(Math.max(STUCK_MIN_MS, 2 * position.commitIntervalMs), STUCK_MAX_MS) &&
      Math.max(stalledMs, ageMs) >= STUCK_CERTAIN_MS;
    return { condition: isStuck ? "stuck" : "lagging", wait };
  }
}

/** The conditions that do not depend on time. Null if a record waits. */
function settledCondition(committed: number, { log, scan, isShared }: PartitionFacts): PartitionCondition | null {
  // The leader moves the start offset of a share partition past deleted records.
  if (committed > log.end || (committed < log.start && !isShared)) return "out-of-range";
  if (Math.max(committed, log.start) === log.end) return "caught-up";
  return scan.offset >= log.end ? "markers-only" : null;
}
