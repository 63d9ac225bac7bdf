import { sleep, within } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { BackupRow } from "#contract/backup.ts";
import { FLUSH_MS_MAX } from "#contract/backup-control.ts";
import { isInternalTopic } from "#contract/internal-topics.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { Replica } from "../../replication/replica.ts";
import { backupRound } from "#protocol/apis/32005-backup-round.ts";
import type { BackupHost } from "../backup-host.ts";
import type { BackupFigures } from "../backup-metrics.ts";
import { StoredBackup } from "../catalog/stored-backup.ts";
import type { BackupLimits } from "../upload/backup-limits.ts";
import { BackupUploads } from "../upload/backup-uploads.ts";
import { BackupAge } from "./backup-age.ts";
import { BackupCoordinator } from "./backup-coordinator.ts";
import { encodeMessage, type FlushRequest, type RoundRequest } from "./round-messages.ts";
import { RoundParticipant } from "./round-participant.ts";

/** Brokers also look for changes by themselves, so that the age is right while no coordinator runs. */
const CHECK_MS = 5000;
const COVER_RETRY_MS = 200;
/** A round fails if another broker stops during it. */
const LAST_FLUSH_DELAYS_MS = [0, 100, 200, 400, 800];

export interface RunningOptions {
  readonly row: BackupRow;
  readonly figures: BackupFigures;
  readonly limits: BackupLimits;
  nextSequence(): number;
}

/** One generation of the cluster's backup on one broker, while backup is enabled. */
export class RunningBackup {
  readonly generation: string;
  readonly uploads: BackupUploads;
  readonly #host: BackupHost;
  readonly #options: RunningOptions;
  readonly #stored: StoredBackup;
  readonly #age: BackupAge;
  readonly #participant: RoundParticipant;
  #row: BackupRow;
  /** Null unless this broker is the backup coordinator. */
  #coordinator: BackupCoordinator | null = null;
  #coordinatorId: BrokerId | undefined;
  #attempts = 0;

  constructor(host: BackupHost & { readonly store: ObjectStore }, options: RunningOptions) {
    const { row, limits, nextSequence } = options;
    const backupId = { clusterId: host.session.clusterId, generation: row.generation };
    this.generation = row.generation;
    this.#host = { ...host, tasks: host.tasks.child() };
    this.#options = options;
    this.#row = row;
    this.#stored = new StoredBackup(host.store, backupId);
    const windowMs = (): number => this.#row.windowMs;
    this.uploads = new BackupUploads({ ...host, nextSequence, windowMs }, { backupId, limits });
    this.#age = new BackupAge(host.clock);
    this.#participant = new RoundParticipant(host, { uploads: this.uploads, stored: this.#stored, age: this.#age });
    this.#host.tasks.every(CHECK_MS, () => {
      this.#participant.check();
      this.#coordinator?.updateAge(CHECK_MS).catch(host.onBug);
    });
  }

  get ageMs(): number {
    this.#participant.check();
    return this.#age.ageMs;
  }

  get coordinator(): BackupCoordinator | null {
    return this.#coordinator;
  }

  /** The metadata has changed. `row` is of this generation. */
  refresh(row: BackupRow): void {
    const { cluster, me } = this.#host;
    if (row.intervalMs !== this.#row.intervalMs) void this.#coordinator?.flush();
    this.#row = row;
    this.#coordinatorId = cluster.coordinatingBroker;
    if (this.#coordinatorId === me) this.#coordinator ??= this.#newCoordinator();
    else this.#stopCoordinator();
  }

  /** Null unless the request names the coordinator of this broker's metadata. */
  respond(request: RoundRequest | FlushRequest): object | Promise<object> | null {
    if (request.generation !== this.generation || request.coordinator !== this.#coordinatorId) return null;
    if (request.step !== "flush") return this.#participant.respond(request);
    return this.#coordinator?.flush().then(() => ({})) ?? null;
  }

  /** Asks the coordinator for a round now, and waits a limited time for its end. The round may fail. */
  async flush(): Promise<void> {
    const coordinator = this.#coordinatorId;
    if (coordinator === undefined) return;
    const request: FlushRequest = { step: "flush", generation: this.generation, coordinator };
    const body = { message: encodeMessage(request) };
    const question = { api: backupRound, version: 0, body, timeoutMs: FLUSH_MS_MAX, lane: "backup-flush" };
    await within(this.#host.clock, FLUSH_MS_MAX, this.#host.ask(coordinator, question));
  }

  /**
   * On the coordinator: resolves to true once a complete restore point covers everything. It retries for a limited
   * time, because any election or deletion can fail a round, but not while backup keeps failing.
   */
  async cover(): Promise<boolean> {
    const { clock } = this.#host;
    const untilMs = clock.monotonic() + FLUSH_MS_MAX;
    while (this.#coordinator !== null && clock.monotonic() < untilMs) {
      if (await this.#coordinator.flush()) return true;
      if (this.#coordinator?.isFailing === true) break;
      await sleep(clock, COVER_RETRY_MS);
    }
    return false;
  }

  /**
   * Asks for a restore point before `depart`, while all brokers may still run. Clients write during `depart`, for many
   * seconds if the controller was deleted, so the partitions that no other broker took over then get another one.
   */
  async flushAround(depart: () => Promise<void>): Promise<void> {
    const replicas = (): Replica[] => [...this.#host.replicas()];
    const committed = (): number => replicas().reduce((sum, { highWatermark }) => sum + highWatermark, 0);
    const before = committed();
    await this.flush();
    const wasCovered = this.ageMs === 0;
    await depart();
    const led = replicas().filter(({ isLeading }) => isLeading);
    if (led.length === 0 || (wasCovered && committed() === before)) return;
    for (const replica of led) if (!isInternalTopic(replica.topic)) replica.writes.pauseAppends();
    await within(this.#host.clock, FLUSH_MS_MAX, this.#flushUntilCovered());
  }

  async #flushUntilCovered(): Promise<void> {
    for (const delayMs of LAST_FLUSH_DELAYS_MS) {
      await sleep(this.#host.clock, delayMs);
      await this.flush();
      if (this.#coordinatorId === undefined || this.#participant.check() !== "records") return;
    }
  }

  stop(): void {
    this.#coordinatorId = undefined;
    this.#host.tasks.stop();
    this.#stopCoordinator();
    this.#participant.stop();
    this.uploads.stop();
  }

  #newCoordinator(): BackupCoordinator {
    const { figures } = this.#options;
    const { writer } = this.uploads;
    return new BackupCoordinator(this.#host, {
      ...{ writer, figures },
      stored: this.#stored,
      age: this.#age,
      row: () => this.#row,
      newAttemptId: () => `${writer}-${++this.#attempts}`,
    });
  }

  #stopCoordinator(): void {
    this.#coordinator?.stop();
    this.#coordinator = null;
  }
}
