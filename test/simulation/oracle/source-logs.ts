import type { HostedReplica } from "../../../broker/replication/hosted-replica.ts";
import type { BrokerSlot } from "../world/hosts.ts";
import type { Owner } from "../world/scheduler.ts";
import { entryIn } from "./entry-in.ts";
import type { Facts, LossyElection, PartitionFacts } from "./facts.ts";
import { type LoggedRecord, loggedRecordsOf } from "./logged-record.ts";
import { type MissedTombstones, missedTombstonesOf } from "./missed-tombstones.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

/** The committed log of one leader. */
export interface Term {
  readonly leaderEpoch: number;
  /** By offset. */
  readonly records: (LoggedRecord | undefined)[];
  /** Ascending. */
  readonly highWatermarks: { readonly atMs: number; readonly offset: number }[];
  /** The last one that the leader had. */
  logStart: number;
  /** At the leader's election. */
  readonly missedTombstones: MissedTombstones;
}

/** The history of one partition of a cluster that is backed up. */
export class SourceLog {
  /** By leader epoch and offset: every record that was ever on a disk. */
  readonly written = new Map<number, LoggedRecord[]>();
  readonly terms = new Map<number, Term>();

  /** The highest high watermark that any leader had at that time, without the records that `elections` have lost. */
  committedEndAt(timeMs: number, elections: readonly LossyElection[]): number {
    const ends = this.terms.values().map(({ highWatermarks, leaderEpoch }) => {
      const kept = elections.filter((one) => one.leaderEpoch > leaderEpoch).map(({ keptTo }) => keptTo);
      return Math.min(highWatermarks.findLast(({ atMs }) => atMs <= timeMs)?.offset ?? 0, ...kept);
    });
    return Math.max(0, ...ends);
  }

  /** When a high watermark first passed the offset; infinite if none did. */
  committedAtMs(offset: number): number {
    const times = this.terms.values().map((term) => term.highWatermarks.find((one) => one.offset > offset));
    return Math.min(...times.map((time) => time?.atMs ?? Number.POSITIVE_INFINITY));
  }
}

/**
 * Remembers what each leader has committed, and when. The other invariants know only the current log, but a restore
 * point also has records that were since deleted, compacted or lost.
 */
export class SourceLogs {
  /** The highest producer id in any log that is not mirrored. */
  producerIdMax = -1;
  readonly #facts: Facts;
  readonly #brokers: readonly BrokerSlot[];
  readonly #logs = new Map<PartitionFacts, SourceLog>();

  constructor(facts: Facts, brokers: readonly BrokerSlot[]) {
    this.#facts = facts;
    this.#brokers = brokers;
  }

  of(partition: PartitionFacts): SourceLog {
    return entryIn(this.#logs, partition, () => new SourceLog());
  }

  /** The first write of a batch is its leader's, so it has all its records. */
  mirrorGrew(partition: PartitionFacts, mirror: ReplicaMirror, fromOffset: number): void {
    const { written } = this.of(partition);
    for (const { file, batches } of mirror.files) {
      const first = batches.findLastIndex(({ baseOffset, count }) => baseOffset + count <= fromOffset) + 1;
      for (const { at, baseOffset, leaderEpoch, producerId, isIntact } of batches.slice(first)) {
        const records = entryIn(written, leaderEpoch, () => []);
        if (!isIntact || records[baseOffset] !== undefined) continue;
        if (partition.sourceGaps === null) this.producerIdMax = Math.max(this.producerIdMax, producerId);
        for (const record of loggedRecordsOf(file.content, at)) records[record.offset] ??= record;
      }
    }
  }

  /** Must be called after every event, with the process that it happened to. */
  poll(owner: Owner | null): void {
    const slot = this.#brokers.find(({ life }) => life?.process === owner);
    const replicas = slot?.life?.broker.gateway?.broker.replicas;
    if (slot === undefined || replicas === undefined) return;
    for (const partition of this.#facts.partitions.values()) {
      const replica = replicas.get(partition.topicId as never, partition.partition);
      if (replica?.isReadyAsLeader === true) this.#read(partition, replica, slot.id);
    }
  }

  #read(partition: PartitionFacts, { leaderEpoch, highWatermark, log }: HostedReplica, broker: number): void {
    const { terms, written } = this.of(partition);
    const term = entryIn(terms, leaderEpoch, (): Term => {
      const mirror = partition.isCompacted ? partition.mirrors.get(broker) : undefined;
      const missedTombstones = mirror === undefined ? new Map() : missedTombstonesOf(this.#facts, partition, mirror);
      return { leaderEpoch, records: [], highWatermarks: [], logStart: 0, missedTombstones };
    });
    term.logStart = log.logStart;
    const from = term.highWatermarks.at(-1)?.offset ?? -1;
    if (from >= highWatermark) return;
    term.highWatermarks.push({ atMs: this.#facts.nowMs, offset: highWatermark });
    for (let offset = Math.max(from, log.logStart); offset < highWatermark; offset++) {
      term.records[offset] = written.get(log.epochAt(offset as never))?.[offset];
    }
  }
}
