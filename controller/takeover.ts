import { TidemarkError } from "#base/errors.ts";
import { type BrokerId, type ControllerEpoch, controllerEpoch } from "#base/ids.ts";
import type { BackupOptions } from "#contract/backup-options.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import type { MetadataVersion } from "#contract/rows.ts";
import type { Committer } from "./commits/committer.ts";
import type { ControllerPorts } from "./controller-ports.ts";
import { apply } from "./machine/apply.ts";
import { cancelledPurges } from "./machine/backup/abandoned-backup.ts";
import { backupAtTakeover } from "./machine/backup/backup-row.ts";
import { firstPendingRow } from "./machine/backup/pending-restore.ts";
import type { Change } from "./machine/changes.ts";
import { reassignAfterMs } from "./machine/healing-guards.ts";
import { type History, withEnd } from "./machine/history.ts";
import { possiblyOldBrokers } from "./machine/old-brokers.ts";
import { CONTROLLER_EPOCHS_AHEAD, recoveredChanges, recoveredHistory } from "./machine/recovered-metadata.ts";
import { type Host, type State, stateOf } from "./machine/state.ts";
import { generationsAtTakeover } from "./machine/tiering/generations.ts";
import { MetadataRecovery, type Recovery } from "./recovery/metadata-recovery.ts";
import { ChangeIndex } from "./sessions/change-index.ts";
import { type Loaded, usedEpochOf } from "./store/metadata-store.ts";

export interface TakeoverOptions {
  readonly committer: Committer;
  /** If "", the id in the store is used, or a random id for a new store. */
  readonly clusterId: string;
  /** A recovery waits for these brokers if the store lists none. */
  readonly expectedBrokers: readonly BrokerId[];
  /** The brokers' static configuration. */
  readonly config: () => ConfigMap;
  readonly backup: () => BackupOptions;
  /** See `ControllerOptions`. */
  readonly untilOldBrokersStop: ((brokers: readonly BrokerId[]) => Promise<void>) | undefined;
}

/** The state from which a new controller continues. */
export interface TakenOver {
  readonly state: State;
  readonly changes: ChangeIndex;
}

interface Claimed {
  readonly state: State;
  /** The topics that got a new generation. */
  readonly generations: readonly Change[];
}

/**
 * Makes this controller the only writer of the metadata store. It writes a higher controller epoch to the store, which
 * fences every later write of an earlier controller.
 */
export class Takeover {
  readonly #ports: ControllerPorts;
  readonly #options: TakeoverOptions;
  #recovery: MetadataRecovery | null = null;
  #isStopped = false;

  constructor(ports: ControllerPorts, options: TakeoverOptions) {
    this.#ports = ports;
    this.#options = options;
  }

  /** The running recovery of lost metadata from the brokers; null when none is running. */
  get recovery(): MetadataRecovery | null {
    return this.#recovery;
  }

  /**
   * Waits for as long as the store is unreachable, or old brokers run.
   * @param options.isRecovering  The stored metadata was lost or rolled back: the brokers' newest copy is used.
   * @returns null if the takeover was stopped.
   * @throws TidemarkError FOLDER_OF_ANOTHER_CLUSTER, STORE_CORRUPT, REFUSED when another controller was faster.
   */
  async run({ isRecovering }: { isRecovering: boolean }): Promise<TakenOver | null> {
    const { committer } = this.#options;
    let recovery: Recovery | null = null;
    for (;;) {
      const loaded = await committer.load();
      if (loaded === null || this.#isStopped) return null;
      if (isRecovering) recovery ??= await this.#askBrokers(loaded);
      if (isRecovering && recovery === null) return null;
      const brokers = recovery?.kept?.rows.brokers ?? loaded.state.brokers;
      const old = possiblyOldBrokers({ brokers, history: loaded.state.history, version: loaded.version });
      if (old.length > 0) await this.#options.untilOldBrokersStop?.(old);
      if (this.#isStopped) return null;
      const written = await this.#write(loaded, recovery);
      if (written === "overtaken") continue;
      if (written === "stopped" || this.#isStopped) return null;
      const { state, generations } = written;
      if (generations.length > 0) {
        const event = "metadata was recovered or may be a copy; tiered topics write under a new prefix";
        this.#ports.logger.warn(event, { topics: generations.length });
      }
      if (recovery !== null && reassignAfterMs(state) === "NotOptedIn") {
        this.#ports.logger.warn(`healing is off after the recovery; set ${REASSIGN_AFTER_KEY} to turn it on`);
      }
      const changes = new ChangeIndex();
      // A recovery changes every row, so brokers need a snapshot. After any other takeover, they can catch up from the
      // recent commits.
      const { recent = [{ ...loaded, changes: [] }] } = loaded;
      if (recovery === null) for (const commit of recent) changes.note(commit);
      changes.note({ version: state.version, writer: committer.writer, changes: generations });
      return { state, changes };
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#recovery?.stop();
  }

  /** Null if the takeover was stopped meanwhile. */
  async #askBrokers(loaded: Loaded): Promise<Recovery | null> {
    const { logger } = this.#ports;
    const state = stateOf(loaded.state, loaded.version, this.#options.config());
    const clusterId = loaded.state.clusterId === "" ? this.#options.clusterId : loaded.state.clusterId;
    this.#recovery = new MetadataRecovery(this.#ports, { clusterId, state, expected: this.#options.expectedBrokers });
    const found = await this.#recovery.result();
    this.#recovery = null;
    if (found === null || this.#isStopped) return null;
    if (found.kept === null) logger.info("no broker has newer metadata; recovering from the metadata store");
    else {
      const { version, rows } = found.kept;
      const what = { version, topics: rows.topics.length, brokers: rows.brokers.length };
      logger.info("recovering from the newest metadata copy on a broker", what);
    }
    return found;
  }

  async #write(loaded: Loaded, recovery: Recovery | null): Promise<Claimed | "overtaken" | "stopped"> {
    const config = this.#options.config();
    const before = stateOf(loaded.state, loaded.version, config);
    const naming = [
      ...this.#clusterChanges(loaded.state.clusterId, recovery),
      ...this.#restoreChanges(loaded, recovery),
    ];
    const epoch = nextEpoch(usedEpochOf(loaded), recovery);
    const kept = recovery?.kept?.rows ?? null;
    const recovered = recovery === null ? [] : recoveredChanges(before, { kept, epoch });
    const past: History = isNewCluster(loaded, recovery) ? { ...before.history, healsByDefault: true } : before.history;
    const ended = recovery === null ? withEnd(past, loaded.version) : recoveredHistory(past, { kept, epoch });
    const history: History = { ...ended, checkedEpoch: epoch };
    const version: MetadataVersion = { controllerEpoch: epoch, sequence: 0 };
    const continued = apply({ ...before, host: this.#host() }, [...naming, ...recovered], version);
    const generations = generationsAtTakeover(continued, { isRecovery: recovery !== null });
    const backup = backupAtTakeover(continued, { isRecovery: recovery !== null });
    const purges = backup.length === 0 ? [] : cancelledPurges(apply(continued, generations, version));
    const last: Change[] = [...generations, ...backup, ...purges, { kind: "history", history }];
    const changes = [...naming, ...recovered, ...last];
    const settled = await this.#options.committer.commit({ expected: loaded.version, version, changes });
    if (settled === "stopped" || settled === "overtaken") return settled;
    if (settled === "deposed") {
      throw new TidemarkError("REFUSED", "another controller took over the metadata store at the same time");
    }
    // The configuration may have changed while the store was written, and a new store has got its identity.
    const given = { staticConfig: this.#options.config(), backupOptions: this.#options.backup(), host: this.#host() };
    if (backup.length > 0) this.#ports.logger.warn("metadata was recovered or may be a copy; backup uses a new prefix");
    return { state: { ...apply(continued, last, version), ...given }, generations };
  }

  #host(): Host {
    return { storeIdentity: this.#ports.store.identity ?? "", incarnation: this.#options.committer.writer };
  }

  /** A restore starts in the commit that creates the store, or never: only then the cluster certainly has no data. */
  #restoreChanges(loaded: Loaded, recovery: Recovery | null): Change[] {
    const options = this.#options.backup();
    return isNewCluster(loaded, recovery) && options.restore !== null
      ? [{ kind: "restore", row: firstPendingRow(options) }]
      : [];
  }

  /** The changes that set the cluster id of a new store. */
  #clusterChanges(stored: string, recovery: Recovery | null): Change[] {
    const clusterId = this.#options.clusterId === "" ? (recovery?.clusterId ?? "") : this.#options.clusterId;
    if (stored === "") return [{ kind: "cluster", clusterId: clusterId === "" ? this.#ports.random.id() : clusterId }];
    if (clusterId === "" || stored === clusterId) return [];
    throw new TidemarkError(
      "FOLDER_OF_ANOTHER_CLUSTER",
      `the metadata store belongs to cluster ${stored}, not to ${clusterId}; use this cluster's metadata store`,
    );
  }
}

const isNewCluster = ({ state }: Loaded, recovery: Recovery | null): boolean =>
  state.clusterId === "" && state.topics.length === 0 && !recovery?.kept;

/** Higher than every epoch in the store, and after a recovery far higher than the epochs that brokers received. */
const nextEpoch = (stored: number, recovery: Recovery | null): ControllerEpoch =>
  recovery === null
    ? controllerEpoch(stored + 1)
    : controllerEpoch(Math.max(stored, recovery.toldEpochMax) + CONTROLLER_EPOCHS_AHEAD);
