import { CompactMap } from "#base/compact-map.ts";
import type { Clock } from "#base/clock.ts";
import { LinearPattern } from "#base/linear-pattern.ts";
import type { ResolvedRegex } from "./group-changes.ts";
import type { GroupTables } from "./group-tables-state.ts";

export interface ResolutionPorts {
  readonly clock: Clock;
  /** The names of all topics. */
  topicNames(): Iterable<string>;
  /** The result. It may come after the group has changed. */
  onResolved(found: ReadonlyMap<string, ResolvedRegex>): void;
}

/** Looking through all topics costs time, whatever it finds. */
const PAUSE_MS = 10_000;
/** Kafka looks again so often: the client's rights may have changed. */
const FRESH_MS = 600_000;

/** Finds the topics that the regular expressions of one group stand for. Heartbeats set it going. */
export class RegexResolution {
  readonly #ports: ResolutionPorts;
  /** For each expression, which topics the last client that named it may see. */
  readonly #sees = new CompactMap<string, (topic: string) => boolean>();
  #isRunning = false;
  #lastAtMs = Number.NEGATIVE_INFINITY;
  #haveTopicsChanged = false;

  constructor(ports: ResolutionPorts) {
    this.#ports = ports;
  }

  onTopicsChanged(): void {
    this.#haveTopicsChanged = true;
  }

  /** A member with a regular expression has sent a heartbeat. */
  look({ regexes, regexReaders }: GroupTables, regex: string, sees: (topic: string) => boolean): void {
    // An earlier coordinator may have looked for its topics last, before others appeared.
    if (!this.#sees.has(regex)) this.#haveTopicsChanged = true;
    this.#sees.set(regex, sees);
    if (this.#sees.size > regexReaders.size) this.#forgetUnread(regexReaders);
    const sinceMs = this.#ports.clock.monotonic() - this.#lastAtMs;
    const isDue = this.#haveTopicsChanged || regexes.size < regexReaders.size || sinceMs >= FRESH_MS;
    if (!isDue || this.#isRunning || sinceMs < PAUSE_MS) return;
    this.#forgetUnread(regexReaders);
    this.#isRunning = true;
    this.#haveTopicsChanged = false;
    this.#lastAtMs = this.#ports.clock.monotonic();
    void this.#resolve();
  }

  #forgetUnread(readers: ReadonlyMap<string, number>): void {
    for (const known of this.#sees.keys()) if (!readers.has(known)) this.#sees.delete(known);
  }

  async #resolve(): Promise<void> {
    const { clock } = this.#ports;
    const names = [...this.#ports.topicNames()];
    const found = new Map<string, ResolvedRegex>();
    for (const [regex, sees] of [...this.#sees]) {
      const topics = (await LinearPattern.from(regex)?.among(names, clock)) ?? [];
      found.set(regex, { topics: topics.filter((topic) => sees(topic)).sort(), atMs: clock.now() });
    }
    this.#isRunning = false;
    this.#ports.onResolved(found);
  }
}
