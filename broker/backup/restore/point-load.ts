import { type Clock, sleep } from "#base/clock.ts";
import { FIRST_OFFSET, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { Semaphore } from "#base/semaphore.ts";
import { isInternalTopic } from "#contract/internal-topics.ts";
import type { BackedUpTopic } from "#contract/backup-metadata.ts";
import type { TopicRow } from "#contract/rows.ts";
import { endsBeforeClosing } from "../../replication/producers/closing-markers.ts";
import type { Replica } from "../../replication/replica.ts";
import type { ResolvedPoint } from "../catalog/resolve.ts";
import { readTails } from "../catalog/tail-reader.ts";
import type { PartitionBackup } from "../format/restore-point.ts";
import { restartPointOf } from "../history/restart-point.ts";
import { type Closing, closingBatches } from "./closing-batches.ts";
import { historyBatches } from "./history-batches.ts";
import { doubtfulProducers } from "./holes.ts";
import { type PreparedCommits, readPreparedCommits } from "./prepared-commits.ts";
import { ReplicaLoad } from "./replica-load.ts";

/** Logs that are restarted or synced at the same time. */
const LOGS_AT_ONCE = 32;
/** Each download of history holds 4 MiB, and each replay holds the state of a coordinator's partition. */
const HISTORIES_AT_ONCE = 8;
const UNWRITTEN_BYTES_MAX = 32 * 1024 * 1024;
const WRITE_WAIT_MS = 5;
const NO_PRODUCERS: ReadonlySet<number> = new Set();

/** A leader that must load its partition, and the row of its topic, which has `restore`. */
export interface AwaitedReplica {
  readonly replica: Replica;
  readonly topic: TopicRow;
}

export interface PointLoadHost {
  readonly clock: Clock;
  readonly logger: Logger;
  /** The replica may start to lead. */
  onLoaded(replica: Replica, entry: PartitionBackup): void;
}

/** Loads partitions from one restore point. */
export class PointLoad {
  readonly #host: PointLoadHost;
  readonly #resolved: ResolvedPoint;
  readonly #entries: ReadonlyMap<string, PartitionBackup>;
  readonly #topics: ReadonlyMap<string, BackedUpTopic>;
  readonly #logTurns = new Semaphore(LOGS_AT_ONCE);
  readonly #historyTurns = new Semaphore(HISTORIES_AT_ONCE);
  #commits: Promise<PreparedCommits> | null = null;
  /** The logs that were appended to since the last wait for the disk, and the bytes. */
  readonly #appended = new Set<Replica>();
  #appendedBytes = 0;
  #errors: unknown[] = [];

  constructor(host: PointLoadHost, resolved: ResolvedPoint) {
    this.#host = host;
    this.#resolved = resolved;
    this.#entries = new Map(resolved.point.partitions.map((entry) => [partitionKey(entry), entry]));
    this.#topics = new Map(resolved.metadata.topics.map((topic) => [topic.topicId, topic]));
  }

  /**
   * Loads as many of the partitions as possible, and resolves to the errors that stopped the others. The next call
   * continues them. Calls must not overlap.
   */
  async run(awaited: readonly AwaitedReplica[]): Promise<readonly unknown[]> {
    this.#errors = [];
    const loads = awaited.map(({ replica, topic }) => new ReplicaLoad(replica, topic, this.#entryOf(replica, topic)));
    // The other partitions do not wait for the history of internal topics.
    const groups = Map.groupBy(loads, (load) => !load.isTiered && (load.entry.history?.endOffset ?? 0) > load.next);
    await Promise.all([...groups.values()].map((group) => this.#load(group)));
    if (this.#errors.length > 0) this.#commits = null;
    return this.#errors;
  }

  /** `openPoint` has checked that only outdated partitions lack an entry. They start empty. */
  #entryOf({ partition, leaderEpoch }: Replica, { restore }: TopicRow): PartitionBackup {
    const name = { topicId: restore!.topicId, partition };
    const empty = { logStart: FIRST_OFFSET, endOffset: FIRST_OFFSET, history: null, tail: [], epochs: [] };
    return this.#entries.get(partitionKey(name)) ?? { ...name, leaderEpoch, ...empty };
  }

  async #load(loads: readonly ReplicaLoad[]): Promise<void> {
    const open = new Map<PartitionBackup, ReplicaLoad>();
    const finishing: Promise<unknown>[] = [];
    const start = async (load: ReplicaLoad): Promise<void> => {
      if (!(await this.#attempt(() => this.#loadHistory(load))) || !load.isWanted) return;
      if (load.hasAllRecords) finishing.push(this.#attempt(() => this.#finish(load)));
      else open.set(load.remainder, load);
    };
    await Promise.all(loads.map(start));
    await this.#attempt(async () => {
      for await (const event of readTails(this.#resolved.backup, [...open.keys()])) {
        const load = open.get(event.entry);
        if (load === undefined) continue;
        if (event.kind === "end") finishing.push(this.#attempt(() => this.#finish(load)));
        if (event.kind === "failed") this.#errors.push(event.error);
        const continues = event.kind === "batches" && (await this.#attempt(() => this.#append(load, event.batches)));
        if (!continues || !load.isWanted) open.delete(event.entry);
        if (open.size === 0) break;
      }
    });
    await Promise.all(finishing);
  }

  async #attempt(work: () => Promise<void>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      this.#errors.push(error);
      return false;
    }
  }

  async #loadHistory(load: ReplicaLoad): Promise<void> {
    const { backup } = this.#resolved;
    const { entry, topic } = load;
    if (load.isTiered && !load.hasStart) {
      await this.#logTurns.pass(async () => {
        const point = load.isWanted ? await restartPointOf(backup, { topic, entry }) : null;
        if (point !== null) await load.restartAt(point);
      });
    }
    if ((entry.history?.endOffset ?? 0) <= load.next) return;
    await this.#historyTurns.pass(async () => {
      if (!load.isWanted) return;
      for await (const batches of historyBatches(backup, entry, load.next)) {
        await this.#append(load, batches);
        if (!load.isWanted) return;
      }
    });
  }

  /** Downloads wait while the disk is behind. */
  async #append(load: ReplicaLoad, batches: Uint8Array): Promise<void> {
    await load.append(batches);
    this.#appended.add(load.replica);
    this.#appendedBytes += batches.length;
    if (this.#appendedBytes < UNWRITTEN_BYTES_MAX) return;
    for (const replica of this.#appended) {
      while (!replica.isClosed && replica.log.unwrittenBytes > 0) await sleep(this.#host.clock, WRITE_WAIT_MS);
      this.#appended.delete(replica);
    }
    this.#appendedBytes = 0;
  }

  async #finish(load: ReplicaLoad): Promise<void> {
    const { clock, logger } = this.#host;
    const { replica, entry } = load;
    const { log, topic } = replica;
    await load.skipHole();
    if (!load.isWanted) return;
    if (!load.hasAllRecords) throw load.errorOf("records are missing");
    const { logStart, endOffset } = entry;
    const producers = this.#producersOf(load);
    // The transaction state says nothing of another cluster's producers.
    const committed = producers === "kept" || producers === "forgotten" ? await this.#committedIn(load) : NO_PRODUCERS;
    const closing = { clock, logger, topic, log, logStart, endOffset, producers, committed };
    await (isInternalTopic(topic) ? this.#historyTurns : this.#logTurns).pass(async () => {
      if (await load.finish(() => closingBatches(closing), clock.now())) this.#host.onLoaded(replica, entry);
    });
  }

  #producersOf({ replica, entry, topic }: ReplicaLoad): Closing["producers"] {
    if (topic.mirror !== undefined) return "mirrored";
    const source = this.#topics.get(entry.topicId);
    // A restore point's metadata is newer than its end offsets, so it may have a promotion that the log lacks.
    const lacksMarkers = endsBeforeClosing(replica.log, source?.closedLogs?.[entry.partition], entry.endOffset);
    if (source?.mirror !== undefined || lacksMarkers) return "promoted";
    return topic.restore!.scope === "topic" ? "forgotten" : "kept";
  }

  async #committedIn({ replica, entry, topic }: ReplicaLoad): Promise<ReadonlySet<number>> {
    if (!replica.log.producers.hasOpenTransaction) return NO_PRODUCERS;
    this.#commits ??= readPreparedCommits(this.#resolved, { skipsDamage: topic.restore!.lost !== undefined });
    const prepared = (await this.#commits).get(partitionKey(entry)) ?? NO_PRODUCERS;
    const doubtful = doubtfulProducers(replica.log, entry.holes);
    return new Set([...prepared].filter((producerId) => !doubtful.has(producerId)));
  }
}
