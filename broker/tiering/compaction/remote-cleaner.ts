import { isTidemarkError } from "#base/errors.ts";
import type { Compactor } from "#ports/compactor.ts";
import { isObjectStoreError } from "#ports/object-store.ts";
import { type CleanerFigures, randomHashKey } from "../../replication/cleanup/log-cleaner.ts";
import type { LogConfig } from "../../storage/log-config.ts";
import { TermEndedError } from "../../replication/leader/term.ts";
import type { LedPartition } from "../upload/led-partition.ts";
import type { UploadContext } from "../upload/upload-context.ts";
import type { Uploads } from "../upload/uploads.ts";
import { type Need, RewriteNeed } from "./rewrite-need.ts";
import { RewriteRun } from "./rewrite-run.ts";
import { ScratchDirectory } from "../../remote/scratch-directory.ts";
import { ItemBackoffs } from "../../tasks/item-backoffs.ts";
import type { Task } from "../../tasks/task.ts";

/** The pause after a failure starts at `log.cleaner.backoff.ms`, and doubles up to this. */
const FAILURE_PAUSE_MS_MAX = 15 * 60_000;

/** One partition in one leader term. */
interface Candidate {
  readonly led: LedPartition;
  readonly need: RewriteNeed;
}

/**
 * Compacts, merges and trims the remote segments of the partitions that this broker leads: one partition at a time, the
 * dirtiest first. It has its own compactor, so a slow store does not delay the compaction of local logs.
 */
export class RemoteCleaner {
  /** Is due when `log.cleaner.backoff.ms` has passed since the last round. */
  readonly task: Task;
  readonly #figures: CleanerFigures;
  readonly #context: UploadContext;
  readonly #uploads: Uploads;
  readonly #compactor: Compactor;
  readonly #scratch: ScratchDirectory;
  readonly #candidates = new WeakMap<LedPartition, Candidate>();
  readonly #warned = new WeakSet<LedPartition>();
  readonly #backoffs: ItemBackoffs<Candidate>;
  /** Null until the first round, which removes the scratch files of the previous process. */
  #idleSinceMs: number | null = null;

  constructor(context: UploadContext, { uploads, figures }: { uploads: Uploads; figures: CleanerFigures }) {
    this.#context = context;
    this.#uploads = uploads;
    this.#figures = figures;
    this.#compactor = context.newCompactor();
    this.#scratch = new ScratchDirectory(context.disk);
    const { clock, tasks, config, onBug } = context;
    const pauseMs = (): number => config().logCleanerBackoffMs;
    this.#backoffs = new ItemBackoffs(clock, () => ({ minMs: pauseMs(), maxMs: FAILURE_PAUSE_MS_MAX }));
    this.task = tasks.add({
      isDue: () => this.#idleSinceMs === null || clock.monotonic() - this.#idleSinceMs >= pauseMs(),
      step: () => this.#round().finally(() => (this.#idleSinceMs = clock.monotonic())),
      onError: onBug,
    });
  }

  stop(): void {
    this.#compactor.release();
  }

  async #round(): Promise<void> {
    if (this.#idleSinceMs === null) await this.#clearScratch();
    for (let next = await this.#mostUrgent(); next !== null; next = await this.#mostUrgent()) {
      const { candidate, need } = next;
      await this.#attempt(candidate, () => this.#run(candidate, need));
    }
  }

  async #mostUrgent(): Promise<{ candidate: Candidate; need: Need } | null> {
    const candidates = [...this.#ledPartitions()];
    let most: { candidate: Candidate; need: Need } | null = null;
    let ratioMax = 0;
    for (const candidate of candidates) {
      if (!this.#context.health.isUsable) return null;
      if (this.#backoffs.isPaused(candidate)) continue;
      const need = await this.#attempt(candidate, () => candidate.need.find());
      if (need === undefined) continue;
      ratioMax = Math.max(ratioMax, need.ratio);
      // A merge frees nothing, so it does not take the last free space for its scratch files.
      if (need.due === null || (need.due === "merge" && this.#context.isShortOfSpace()))
        this.#backoffs.reset(candidate);
      else if (most === null || urgencyOf(need) > urgencyOf(most.need)) most = { candidate, need };
    }
    this.#figures.dirtyRatioMax = ratioMax;
    this.#figures.uncleanable = candidates.filter((one) => this.#backoffs.hasFailed(one)).length;
    return most;
  }

  *#ledPartitions(): Generator<Candidate> {
    for (const replica of this.#context.replicas()) {
      const led = replica.log.remote === null ? undefined : this.#uploads.get(replica);
      if (led === undefined) continue;
      this.#warnIfUncompactable(led);
      // An ELR member may be offline, and the leader check at the end of a run would wait for it.
      if (!mayRewrite(led) || replica.row.elr.length > 0) continue;
      let candidate = this.#candidates.get(led);
      candidate ??= { led, need: new RewriteNeed(led.term) };
      this.#candidates.set(led, candidate);
      yield candidate;
    }
  }

  /** The controller rejects this combination of topic configs, but a broker default can still produce it. */
  #warnIfUncompactable(led: LedPartition): void {
    const { context, replica, names } = led.term;
    const { isCompacted, tiering } = replica.config;
    if (!isCompacted || tiering?.isCopyDisabled !== true || this.#warned.has(led)) return;
    this.#warned.add(led);
    context.logger.warn("partition is not compacted; set remote.log.copy.disable=false", names);
  }

  async #run(candidate: Candidate, { due }: Need): Promise<void> {
    const { random } = this.#context;
    const { led } = candidate;
    const { replica } = led.term;
    const planned = replica.config;
    const check = (): void => {
      const isWanted = due !== "compaction" || stillAllows(replica.config, planned);
      if (!mayRewrite(led) || !isWanted) throw new TermEndedError("the partition is no longer rewritten here");
    };
    check();
    const rewrite = led.uploader.beginRewrite();
    const run = new RewriteRun({ rewrite, scratch: this.#scratch, check });
    // Unless the run publishes a manifest, the partition stays due and must not be picked again immediately.
    const before = replica.log.remote;
    let hasProgress = false;
    try {
      let isCommitted = true;
      if (due === "trim") candidate.need.onTrimmed(await run.trim());
      else isCommitted = await (due === "merge" ? run.merge() : run.compact(this.#compactor, randomHashKey(random)));
      hasProgress = isCommitted && replica.log.remote !== before;
      this.#backoffs.reset(candidate);
      if (due === "compaction") this.#figures.runs++;
    } finally {
      if (!hasProgress) this.#backoffs.pause(candidate, { isFailure: false });
      this.#figures.bytesRead += run.readBytes;
      this.#figures.bytesRemoved += run.removedBytes;
      rewrite.end();
      this.#compactor.release();
      await this.#clearScratch();
    }
  }

  /** Undefined if `work` failed. */
  async #attempt<Result>(candidate: Candidate, work: () => Promise<Result>): Promise<Result | undefined> {
    const { led } = candidate;
    const { context, names } = led.term;
    try {
      return await work();
    } catch (error) {
      const isFailure = (isObjectStoreError(error) || isTidemarkError(error)) && mayRewrite(led);
      const pauseMs = this.#backoffs.pause(candidate, { isFailure });
      if (isFailure) {
        this.#figures.failures++;
        const fields = { ...names, why: error.message, triedAgainMs: pauseMs };
        context.logger.error("compaction in the object store failed", fields);
      } else led.onError(error);
      return undefined;
    }
  }

  /** The next run removes what cannot be removed now, or fails. */
  async #clearScratch(): Promise<void> {
    try {
      if (!this.#context.tasks.isStopped) await this.#scratch.clear();
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
    }
  }
}

/** `remote.log.copy.disable` makes the remote segments read-only (KIP-950). */
function mayRewrite({ term, isFenced }: LedPartition): boolean {
  const { replica } = term;
  const { remote } = replica.log;
  // Without published records, the draft may be a first upload that must not be committed yet.
  if (remote === null || remote.endOffset === remote.startOffset) return false;
  // The copy of a restored topic's history replaces the same remote segments.
  if (replica.restore !== null) return false;
  return term.isActive && !isFenced && !term.isCheckingStore && replica.config.tiering?.isCopyDisabled === false;
}

/** Whether `config` allows everything that a compaction under `planned` removes. */
const stillAllows = (config: LogConfig, planned: LogConfig): boolean =>
  config.isCompacted &&
  config.minCompactionLagMs <= planned.minCompactionLagMs &&
  config.deleteRetentionMs <= planned.deleteRetentionMs;

const urgencyOf = ({ due, ratio, isOverdue }: Need): number =>
  due === "merge" ? -1 : ratio + Number(isOverdue || due === "trim");
