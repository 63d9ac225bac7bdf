import type { Clock } from "#base/clock.ts";
import { instantText } from "#base/instant.ts";
import type { BackupWindow, Problem } from "#contract/backup.ts";
import { STORE_BACKOFF } from "../../remote/remote-limits.ts";
import type { Scheduler } from "../../tasks/scheduler.ts";
import type { Task } from "../../tasks/task.ts";
import { backupGenerations } from "../catalog/backups.ts";
import { listOf } from "../catalog/resolve.ts";
import type { Pin, StoredBackup } from "../catalog/stored-backup.ts";

/** Commands and other clusters remove pins and generations without telling the coordinator. */
const REFRESH_MS = 60_000;
const NAMES_MAX = 10;

export interface DelaySources {
  readonly clock: Clock;
  readonly tasks: Scheduler;
  readonly backup: StoredBackup;
  windowMs(): number;
  mayRun(): boolean;
  onError(error: unknown): void;
  onUnpinned(): void;
}

export interface BackupHealth {
  readonly window: BackupWindow | null;
  /** Why there is no new complete restore point. */
  readonly failure: Problem | null;
  /** Why expiry deletes nothing. */
  readonly outage: Problem | undefined;
}

/** Names what keeps deleted data in the bucket beyond its deadline, for the backup coordinator's reports. */
export class ErasureDelays {
  readonly task: Task;
  readonly #sources: DelaySources;
  #pins: readonly Pin[] = [];
  #generations: readonly string[] = [];
  #prefixes: ReadonlyMap<string, string> = new Map();
  #dueAtMs = 0;

  constructor(sources: DelaySources) {
    this.#sources = sources;
    this.task = sources.tasks.addPolled(STORE_BACKOFF, {
      isDue: () => sources.mayRun() && sources.clock.monotonic() >= this.#dueAtMs,
      step: () => this.#refresh(),
      onError: sources.onError,
    });
  }

  /** After a pass of expiry, with a prefix of each generation that it has skipped. */
  onPass(prefixes: ReadonlyMap<string, string>): void {
    this.#prefixes = new Map(prefixes);
    this.#dueAtMs = 0;
  }

  /** It is due again only while there is something to remove. */
  async #refresh(): Promise<void> {
    const { clock, backup, windowMs, onUnpinned } = this.#sources;
    const prefixes = this.#prefixes;
    const pins = await backup.pins();
    const generations = new Set(await backupGenerations(backup.store, backup.id.clusterId));
    generations.delete(backup.id.generation);
    for (const [generation, prefix] of prefixes) {
      if (!generations.has(generation) && (await backup.store.list(prefix)).objects.length > 0)
        generations.add(generation);
    }
    if (this.#pins.some(({ key }) => !pins.some((pin) => pin.key === key))) onUnpinned();
    [this.#pins, this.#generations] = [pins, [...generations]];
    const delayMs = pins.length + generations.size > 0 ? Math.min(REFRESH_MS, windowMs()) : Infinity;
    if (prefixes === this.#prefixes) this.#dueAtMs = clock.monotonic() + delayMs;
  }

  /** Undefined if there are none. */
  report({ window, failure, outage }: BackupHealth): Problem[] | undefined {
    const delays: Problem[] = [];
    const add = (reason: string, message: string): void => void delays.push({ reason, message });
    const remedy = "see `tidemark backup remove --help`";
    const old = this.#pins.filter(({ timeMs }) => timeMs < (window?.fromMs ?? 0)).sort((a, b) => a.timeMs - b.timeMs);
    const pins = old.map(({ name, timeMs }) => `${name} (${instantText(timeMs)})`);
    if (pins.length > 0) add("Pinned", `pins older than the window: ${listOf(pins, NAMES_MAX)}; ${remedy}`);
    if (this.#generations.length > 0)
      add("EarlierGeneration", `generations that do not expire: ${listOf(this.#generations, NAMES_MAX)}; ${remedy}`);
    if (failure !== null && window !== null)
      add("LastRestorePoint", `the last complete restore point (${instantText(window.toMs)}) stays until the next one`);
    if (outage !== undefined) add("Outage", outage.message);
    return delays.length === 0 ? undefined : delays;
  }
}
