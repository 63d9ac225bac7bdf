import type { Problem } from "#contract/backup.ts";
import type { BackupMetadata } from "#contract/backup-metadata.ts";
import { isBadObjectError } from "../../remote/format/bad-object.ts";
import { STORE_BACKOFF } from "../../remote/remote-limits.ts";
import type { Task } from "../../tasks/task.ts";
import type { BackupHost } from "../backup-host.ts";
import { confirmedLosses, costOf, findLosses, type Loss } from "../catalog/losses.ts";
import type { StoredBackup } from "../catalog/stored-backup.ts";
import type { PartitionBackup, RestorePoint } from "../format/restore-point.ts";
import { FAILED_ATTEMPTS_MIN, problemOf } from "./problems.ts";

const PERIOD_MS = 900_000;
/** For a new coordinator, which does not know what its predecessor had found, and after new damage. */
const SHORT_PERIOD_MS = 120_000;
/** A pass takes about two requests for each partition. */
const PARTITIONS_MAX = 500;
/** A pass starts no further download of its sample after this much. */
const SAMPLE_BYTES = 16 * 1024 * 1024;

export interface VerifierParts {
  readonly stored: StoredBackup;
  /** Null while the coordinator knows no restore point, or must not continue the backup. */
  newest(): RestorePoint | null;
  /** Without losses, the restore point's own object or its metadata is missing or damaged. */
  onDamage(losses: readonly Loss[]): void;
}

type Host = Pick<BackupHost, "clock" | "tasks" | "random" | "logger" | "config" | "onBug">;

/** Verifies the newest restore point periodically: that its objects exist, and the content of a random sample. */
export class PointVerifier {
  /** The Unix time of the last pass that found no damage. */
  verifiedMs: number | undefined;
  readonly task: Task;
  readonly #host: Host;
  readonly #parts: VerifierParts;
  #damage: Problem | undefined;
  #error: Problem | undefined;
  #failedAttempts = 0;
  /** Every pass checks these again, so that damage is reported until it is gone. */
  #losses: readonly Loss[] = [];
  #periodMs = SHORT_PERIOD_MS;
  #passedAtMs: number;
  /** Starts at random, so that short-lived coordinators reach all partitions too. */
  #nextPartition: number | null = null;

  constructor(host: Host, parts: VerifierParts) {
    const { clock } = host;
    this.#host = host;
    this.#parts = parts;
    this.#passedAtMs = clock.monotonic();
    const periodMs = (): number => Math.min(this.#periodMs, host.config().remoteOrphanCheckIntervalMs);
    this.task = host.tasks.addPolled(STORE_BACKOFF, {
      isDue: () => parts.newest() !== null && clock.monotonic() - this.#passedAtMs >= periodMs(),
      step: () => this.#pass(parts.newest()!),
      onError: (error) => this.#onError(error),
    });
  }

  get failure(): Problem | undefined {
    return this.#damage ?? this.#error;
  }

  async #pass(point: RestorePoint): Promise<void> {
    const { stored } = this.#parts;
    await this.#metadataOf(point);
    const suspected = [...this.#losses, ...(await this.#sample(this.#nextEntries(point)))];
    // Leaders may have replaced the objects during the pass, and expiry may have deleted them.
    const newest = this.#parts.newest() ?? point;
    const losses = await confirmedLosses(stored, newest.partitions, suspected);
    if (losses.length > 0) {
      const { entry, message } = losses[0]!;
      const topic = (await this.#metadataOf(newest)).topics.find(({ topicId }) => topicId === entry.topicId);
      this.#endPass(`${topic?.name}-${entry.partition}: ${message}`);
      this.#parts.onDamage(losses);
    } else this.#endPass(null);
    this.#losses = losses.slice(0, PARTITIONS_MAX);
  }

  async #metadataOf(point: RestorePoint): Promise<BackupMetadata> {
    const { stored } = this.#parts;
    await stored.requirePoint(point.id);
    return await stored.readMetadata(point);
  }

  #nextEntries({ partitions }: RestorePoint): PartitionBackup[] {
    const filled = partitions.filter(({ logStart, endOffset }) => logStart < endOffset);
    if (filled.length <= PARTITIONS_MAX) return filled;
    const first = (this.#nextPartition ?? Math.floor(this.#host.random.next() * filled.length)) % filled.length;
    this.#nextPartition = first + PARTITIONS_MAX;
    return [...filled.slice(first), ...filled.slice(0, first)].slice(0, PARTITIONS_MAX);
  }

  #sample(entries: readonly PartitionBackup[]): Promise<Loss[]> {
    const costs = entries.flatMap(({ history, tail }) => [history?.sizeBytes ?? 0, ...tail.map(costOf)]);
    const probability = SAMPLE_BYTES / costs.reduce((sum, costBytes) => sum + costBytes, 0);
    let sampledBytes = 0;
    return findLosses(this.#parts.stored, entries, {
      downloads: (_, costBytes) => {
        if (sampledBytes >= SAMPLE_BYTES || this.#host.random.next() >= probability) return false;
        sampledBytes += costBytes;
        return true;
      },
    });
  }

  #endPass(damage: string | null): void {
    const { clock, logger } = this.#host;
    const isNew = damage !== null && this.#damage === undefined;
    if (isNew) logger.error("the newest restore point is damaged", { why: damage });
    if (damage === null && this.#damage !== undefined) logger.info("the newest restore point is intact again");
    if (damage === null) this.verifiedMs = Math.floor(clock.now());
    const message = `the newest restore point is damaged: ${damage}; run \`tidemark backup verify\``;
    this.#damage = damage === null ? undefined : { reason: "BackupDamaged", message };
    this.#error = undefined;
    this.#failedAttempts = 0;
    this.#periodMs = isNew ? SHORT_PERIOD_MS : PERIOD_MS;
    this.#passedAtMs = clock.monotonic();
  }

  #onError(error: unknown): void {
    const { message } = problemOf(error, this.#host);
    if (this.#parts.newest() === null || ++this.#failedAttempts < FAILED_ATTEMPTS_MIN) return;
    if (isBadObjectError(error)) {
      this.#endPass(message);
      return this.#parts.onDamage([]);
    }
    if (this.#error === undefined)
      this.#host.logger.warn("cannot verify the newest restore point; retrying", { why: message });
    this.#error = { reason: "VerificationFailed", message: `cannot verify the newest restore point: ${message}` };
  }
}
