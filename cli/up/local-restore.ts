import { instantText } from "#base/instant.ts";
import { type Clock, sleep } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { RestoreOptions } from "#contract/backup-options.ts";
import { type RestorePhase, type RestoreStatus, restorePinName } from "#contract/restore.ts";
import { isTransient, pointText, progressText, retentionLine } from "../backup/status-report.ts";
import { type Identity, readIdentity, type RememberedRestore, writeIdentity } from "../local/cluster-file.ts";
import { type ControllerAt, controllerStanding } from "../local/controller-client.ts";

const POLL_INTERVAL_MS = 50;
const PROGRESS_INTERVAL_MS = 2000;
const PHASES: readonly (RestorePhase | null)[] = ["Pending", "Loading", "CopyingHistory", "Completed"];

export interface RestoreChoice {
  readonly restore: RememberedRestore | null;
  /** This start has `--restore`. Without it, the partitions that are loaded keep serving while others cannot load. */
  readonly isRequested: boolean;
  /** For `Identity.failedRestore`. */
  readonly request?: string;
  /** The cluster whose failed restore this one replaces. */
  readonly replaced?: Identity | null;
}

interface RestoreHost {
  readonly clock: Clock;
  readonly directory: string;
  readonly isTemporary: boolean;
  readonly identityFile: string;
  say(line: string): void;
  isStopping(): boolean;
}

/** Follows the restore that creates a cluster on this machine, and prints its progress. */
export class LocalRestore {
  readonly #choice: RestoreChoice;
  readonly #host: RestoreHost;
  /** Null once the cluster no longer depends on a source. */
  #active: RememberedRestore | null;
  /** Null once its pin is removed. */
  #replaced: Identity | null;
  #phase: RestorePhase | null = null;
  #hasFailedEmpty = false;
  #failure = "";
  #progress = { text: "", atMs: Number.NEGATIVE_INFINITY, tenths: -1 };

  constructor(choice: RestoreChoice, host: RestoreHost) {
    this.#choice = choice;
    this.#host = host;
    this.#replaced = choice.replaced ?? null;
    this.#active = choice.restore?.isDone === true ? null : choice.restore;
  }

  get isActive(): boolean {
    return this.#active !== null;
  }

  get identityField(): Pick<Identity, "restore"> {
    return this.#choice.restore === null ? {} : { restore: this.#choice.restore };
  }

  get brokerOptions(): object {
    return this.#active === null ? {} : { restore: { source: this.#active.source, target: this.#active.target } };
  }

  controllerOptions(cluster: Omit<RestoreOptions, "allowOpen">): RestoreOptions | null {
    return this.#active === null ? null : { ...cluster, allowOpen: this.#active.allowOpen };
  }

  /** The restore has failed before it created anything, so the data directory has nothing worth keeping. */
  get hasFailedEmpty(): boolean {
    return this.#hasFailedEmpty;
  }

  /** Resolves when the restore has reached `phase`. @throws TidemarkError REFUSED if it cannot continue. */
  async reach(phase: RestorePhase, controller: () => ControllerAt): Promise<void> {
    while (this.#active !== null) {
      // The process is about to exit, and must not print that an incomplete restore is ready.
      if (this.#host.isStopping()) await new Promise(() => {});
      const status = (await controllerStanding(controller()))?.restore;
      if (status !== undefined) {
        // Until this restore has its own pin, the earlier one may be all that keeps the restore point.
        if (status.source !== null && this.#replaced?.restore !== undefined) {
          await this.#unpin(this.#replaced.restore, this.#replaced.clusterId);
          this.#replaced = null;
        }
        if (PHASES.indexOf(status.phase) < PHASES.indexOf("CopyingHistory")) this.#throwIfFailed(status);
        this.onStatus(status);
        if (PHASES.indexOf(status.phase) >= PHASES.indexOf(phase)) return;
      }
      await sleep(this.#host.clock, POLL_INTERVAL_MS);
    }
  }

  /** Prints what has changed. @throws TidemarkError DISK_FULL, DISK_FAILED */
  onStatus(status: RestoreStatus | undefined): void {
    if (this.#active === null || status === undefined) return;
    const failure = status.failure?.message ?? "";
    // A complete restore can only fail to remove its pin.
    const state = status.phase === "Completed" ? "" : "the restore is blocked, and keeps retrying: ";
    if (failure !== "" && failure !== this.#failure) this.#host.say(`warning: ${state}${failure}`);
    this.#failure = failure;
    if (status.source !== null && PHASES.indexOf(this.#phase) < PHASES.indexOf("Loading")) this.#announce(status);
    const isNewPhase = status.phase !== this.#phase;
    this.#phase = status.phase;
    if (status.phase === "Completed") this.#complete(status);
    else if (status.source !== null) this.#showProgress(status, isNewPhase);
  }

  /** For a cluster that is deleted: removes its pin from the source, as far as the credentials allow. */
  async abandon(clusterId: string): Promise<void> {
    if (this.#active !== null && clusterId !== "") await this.#unpin(this.#active, clusterId);
  }

  async #unpin({ source, target }: RememberedRestore, clusterId: string): Promise<void> {
    const { removePin } = await import("../backup/stored-backups.ts");
    const name = restorePinName(clusterId);
    await removePin(source, { backupId: target.clusterId ?? "", name }).catch((error: unknown) => {
      if (!isTidemarkError(error)) throw error;
      if (this.#phase === "Pending" || this.#phase === null) return;
      this.#host.say(`warning: the pin ${name} stays in the source: ${error.message}`);
    });
  }

  #throwIfFailed({ phase, failure }: RestoreStatus): void {
    if (failure === null || isTransient(failure)) return;
    if (phase === "Loading" && !this.#choice.isRequested) return;
    this.#hasFailedEmpty = phase === "Pending";
    const [identity, failedRestore] = [readIdentity(this.#host.identityFile), this.#choice.request];
    if (phase !== "Rejected" && identity !== null && identity !== "unreadable" && failedRestore !== undefined) {
      writeIdentity(this.#host.identityFile, { ...identity, failedRestore });
    }
    const remedy = "; run the command again with the cause fixed, another restore point, or --allow-partial";
    const problem = failure.message.replace(/\.$/, "");
    throw new TidemarkError(
      "REFUSED",
      `--restore: ${problem}${phase === "Loading" && !this.#host.isTemporary ? remedy : ""}`,
    );
  }

  #announce({ source, dependsOnSource }: RestoreStatus): void {
    this.#host.say(`restoring ${pointText(source!.point)}`);
    for (const warning of source!.warnings) this.#host.say(`warning: ${warning}`);
    if (source!.unpinnedUntilMs === null || !dependsOnSource) return;
    const until = instantText(source!.unpinnedUntilMs);
    this.#host.say(`warning: the restore point could not be pinned; the source may delete it after ${until}`);
  }

  /** Loading takes seconds, and gets a line every few seconds. Copying may take hours, and gets ten lines. */
  #showProgress(status: RestoreStatus, isNewPhase: boolean): void {
    const last = this.#progress;
    const [text, atMs] = [progressText(status), this.#host.clock.monotonic()];
    const tenths = Math.floor((10 * status.copiedBytes) / Math.max(1, status.historyBytes));
    const isDue = status.phase === "Loading" ? atMs - last.atMs >= PROGRESS_INTERVAL_MS : tenths !== last.tenths;
    if (text === last.text || !(isNewPhase || isDue)) return;
    this.#progress = { text, atMs, tenths };
    this.#host.say(`restore: ${text}`);
  }

  #complete(status: RestoreStatus): void {
    const identity = readIdentity(this.#host.identityFile);
    if (identity === null || identity === "unreadable") return;
    writeIdentity(this.#host.identityFile, { ...identity, restore: { ...this.#active!, isDone: true } });
    this.#active = null;
    this.#host.say("restore complete; the cluster no longer depends on the source");
    for (const line of retentionLine(status, ["--data", this.#host.directory])) this.#host.say(line);
  }
}
