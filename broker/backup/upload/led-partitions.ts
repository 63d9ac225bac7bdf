import { isDeepStrictEqual } from "node:util";
import { partitionKey } from "#base/ids.ts";
import type { Pending } from "../../remote/upload/pending-bytes.ts";
import type { Replica } from "../../replication/replica.ts";
import { Pool } from "../../tasks/pool.ts";
import type { Task } from "../../tasks/task.ts";
import type { PartitionBackup, RestorePoint } from "../format/restore-point.ts";
import { BackupTerm } from "./backup-term.ts";
import { continueFrom, type PreviousEntry } from "./continuation.ts";
import { PartitionCoverage } from "./partition-coverage.ts";
import type { TailPiece } from "./tail-state.ts";
import type { BackupContext } from "./upload-context.ts";

const UPLOADS_AT_ONCE = 8;

interface Led {
  readonly coverage: PartitionCoverage;
  readonly history: Task;
  /** The entry that the leader continues, until a restore point has one of its own. */
  base: PartitionBackup | null | "superseded";
}

/** A restore point's entries by partition. */
export function entriesOf(point: RestorePoint | null): Map<string, PreviousEntry> {
  if (point === null) return new Map();
  const outdated = new Set(point.outdated.map(partitionKey));
  return new Map(
    point.partitions.map((entry) => {
      const key = partitionKey(entry);
      return [key, { entry, timeMs: outdated.has(key) ? null : point.timeMs }];
    }),
  );
}

/** The partitions that this broker backs up, from the first restore point of their leader epoch on. */
export class LedPartitions {
  readonly #context: BackupContext;
  readonly #onError: (error: unknown, term: BackupTerm) => void;
  readonly #led = new Map<Replica, Led>();
  readonly #uploads: Pool;
  #termCount = 0;

  constructor(context: BackupContext, onError: (error: unknown, term: BackupTerm) => void) {
    this.#context = context;
    this.#uploads = new Pool(context.clock, UPLOADS_AT_ONCE);
    this.#onError = onError;
  }

  get all(): PartitionCoverage[] {
    return Array.from(this.#led.values(), ({ coverage }) => coverage).filter(({ term }) => term.isCurrent);
  }

  /** The number of leader terms that have ended, also by the deletion of a topic. */
  get endedCount(): number {
    return this.#termCount - this.all.length;
  }

  /** Changes when a partition commits or deletes records, or is compacted. It allocates nothing. */
  get progress(): number {
    let sum = 0;
    for (const { highWatermark, log } of this.#led.keys())
      sum += highWatermark + log.logStart + log.compaction.rewrites;
    return sum;
  }

  get(replica: Replica): PartitionCoverage | undefined {
    return this.#current(replica)?.coverage;
  }

  /** Whether the leader has seen an entry of its own in a restore point. Until then it needs the previous one. */
  isEstablished(replica: Replica): boolean {
    return this.#current(replica)?.base === "superseded";
  }

  /**
   * Makes the leader continue `previous`. It starts again if an earlier leader has got another entry into a restore
   * point meanwhile, because that entry may have dropped objects. Rejects with ObjectStoreError or TermEndedError.
   */
  async establish(replica: Replica, previous: PreviousEntry | null, now: TailPiece["since"]): Promise<void> {
    const known = this.#current(replica);
    const entry = previous?.entry ?? null;
    const base = entry?.leaderEpoch === replica.leaderEpoch ? "superseded" : entry;
    if (known !== undefined && (base === "superseded" || isDeepStrictEqual(known.base, base))) {
      known.base = base;
      return;
    }
    known?.coverage.term.end();
    const term = new BackupTerm(this.#context, replica);
    const continuation = await continueFrom(term, previous);
    term.check();
    const coverage = new PartitionCoverage(term, continuation, now);
    this.#termCount++;
    this.#led.set(replica, { coverage, history: this.#historyTask(coverage), base });
  }

  /** Starts the remote segments and manifests that are due. Returns whether there are any. */
  tick(): boolean {
    for (const [replica, { coverage }] of this.#led) {
      if (coverage.term.isCurrent) coverage.look();
      else this.#led.delete(replica);
    }
    const backlogs: Pending[] = [];
    for (const { term, writer } of this.all) {
      const sizeBytes = term.writesHistory ? writer.pendingBytes : 0;
      if (sizeBytes > 0) backlogs.push({ sizeBytes, hurry: () => writer.hurry() });
    }
    this.#context.remote.pending.report("backup", backlogs);
    for (const { history } of this.#led.values()) history.wake();
    return this.#led.values().some(({ coverage }) => coverage.writer.isDue);
  }

  stop(): void {
    for (const { coverage } of this.#led.values()) coverage.term.end();
    this.#led.clear();
    this.#context.remote.pending.report("backup", []);
  }

  #current(replica: Replica): Led | undefined {
    const led = this.#led.get(replica);
    return led?.coverage.term.isCurrent === true ? led : undefined;
  }

  #historyTask(coverage: PartitionCoverage): Task {
    const { tasks, limits, health } = this.#context;
    return tasks.addPolled(limits.backoff, {
      owner: coverage.term,
      pool: () => this.#uploads,
      isDue: () => coverage.writer.isDue && health.isUsable,
      step: () => coverage.writer.step(),
      onError: (error) => this.#onError(error, coverage.term),
    });
  }
}
