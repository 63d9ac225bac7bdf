import { type Clock, within } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import { Semaphore } from "#base/semaphore.ts";
import { isObject, parseJson } from "#base/shape.ts";
import { bytesText } from "../../terminal/units.ts";
import { OMITTED, Redactor } from "./redactor.ts";

export interface BundleLimits {
  /** For all requests together. */
  readonly timeMs: number;
  /** For all files together, before compression. */
  readonly sizeBytes: number;
}

export const LIMITS: BundleLimits = { timeMs: 60_000, sizeBytes: 128 * 2 ** 20 };
/** A log is shortened to its newest lines. */
export const LOG_BYTES_MAX = 2 * 2 ** 20;
export const LOG_SHORTENED = "only the newest lines are included";
/** Any other response is rejected above this size. */
export const RESPONSE_BYTES_MAX = 32 * 2 ** 20;
export const REQUEST_TIMEOUT_MS = 10_000;
const CONCURRENT_REQUESTS = 12;
/** Logs and metrics grow with the number of brokers, and must leave the rest of the size to the other files. */
const BULK_SHARE = 0.75;
/** The profile is requested first, and brokers that do not respond must not use up the time of the other files. */
const AFTER_PROFILE_MS = 30_000;

/** What the processes and Node write to standard error when they exit. */
const PLAIN_LOG_LINE = /^(?:tidemark[ :]|FATAL ERROR: |\s+at \S)/;
const METRIC_LINE = /^(?:# (?:HELP|TYPE) |[a-z_:][\w:]*(?:\{.*\})? \S+$)/i;

/** Why the bundle lacks a file, or a part of it. */
export interface Gap {
  readonly file: string;
  readonly reason: string;
}

export interface Collected {
  /** The final text of each file, sorted by name. */
  readonly files: ReadonlyMap<string, string>;
  readonly missing: readonly Gap[];
  /** The parts that `files` lack. */
  readonly incomplete: readonly Gap[];
}

export interface AttemptOptions {
  /** What is read, if it is only a part of the file. */
  readonly part?: string;
  /** The part of the time limit that is left to later requests. */
  readonly reservedMs?: number;
  /** Such requests have their own queue, so that many of them do not use up the time of the others. */
  readonly mayHang?: boolean;
}

interface Entry {
  readonly render: (masked: <T>(value: T) => T) => string;
  readonly sizeBytes: number;
  /** A log or metrics. */
  readonly isBulk: boolean;
}

/** The files of a bundle. Every file passes a filter here. A file or a part that cannot be read is listed. */
export class BundleContents {
  readonly redactor = new Redactor();
  readonly #clock: Clock;
  readonly #deadlineMs: number;
  readonly #requests = new Semaphore(CONCURRENT_REQUESTS);
  readonly #hangingRequests = new Semaphore(CONCURRENT_REQUESTS);
  readonly #files = new Map<string, Entry>();
  #gaps: (Gap & { readonly part: string | undefined })[] = [];
  readonly #limits: BundleLimits;

  constructor(clock: Clock, limits = LIMITS) {
    this.#clock = clock;
    this.#limits = limits;
    this.#deadlineMs = clock.monotonic() + limits.timeMs;
  }

  /**
   * Never rejects.
   * @returns null if `read` fails or exceeds the time limit; the reason is then listed for `file`.
   */
  attempt<T>(file: string, read: () => Promise<T>, options: AttemptOptions = {}): Promise<T | null> {
    const { part, reservedMs = 0, mayHang = false } = options;
    const limitMs = this.#limits.timeMs - reservedMs;
    const run = async (): Promise<T | null> => {
      const remainingMs = this.#deadlineMs - reservedMs - this.#clock.monotonic();
      try {
        const result = remainingMs > 0 ? await within(this.#clock, remainingMs, read()) : null;
        if (result === null) this.lacks(file, `the time limit of ${limitMs / 1000} s was reached`, part);
        return result;
      } catch (error) {
        this.lacks(file, isTidemarkError(error) ? error.message : String(error), part);
        return null;
      }
    };
    const queue = mayHang ? this.#hangingRequests : this.#requests;
    return new Promise((resolve) => {
      // A long list or a retry continues, but blocks the queue no longer than one request.
      void queue.pass(() => within(this.#clock, REQUEST_TIMEOUT_MS, run().then(resolve)));
    });
  }

  /** Lists the file as incomplete if the finished bundle has it, and otherwise as missing. */
  lacks(file: string, reason: string, part?: string): void {
    this.#gaps.push({ file, reason, part });
  }

  /** Adds the allowed fields of a JSON document. */
  addJson(file: string, document: object): void {
    const allowed = this.redactor.allowed(document);
    const render: Entry["render"] = (masked) => `${JSON.stringify(masked(allowed), null, 1)}\n`;
    this.#add(file, { render, sizeBytes: Buffer.byteLength(render((value) => value)), isBulk: false });
  }

  /** Reads and adds a JSON document. @returns the unfiltered document, or null. */
  async json<T extends object>(file: string, read: () => Promise<T>): Promise<T | null> {
    const document = await this.attempt(file, read);
    if (document !== null) this.addJson(file, document);
    return document;
  }

  /** Adds the allowed fields of the newest lines of a Tidemark process's log. */
  async log(file: string, read: () => Promise<string>, options?: AttemptOptions): Promise<void> {
    const text = await this.attempt(file, read, options);
    if (text === null) return;
    const newest = text.slice(-LOG_BYTES_MAX);
    if (newest.length < text.length) this.lacks(file, LOG_SHORTENED);
    // A log's fields must not make the bundle's redactor take a secret for a name.
    const redactor = new Redactor();
    const entries = newest.split("\n").flatMap((line): unknown[] => {
      const entry = parseJson(line);
      if (isObject(entry) && "level" in entry && "timestamp" in entry) return [redactor.allowed(entry)];
      return line === "" ? [] : [PLAIN_LOG_LINE.test(line) ? line : OMITTED];
    });
    const lineOf = (entry: unknown): string => `${typeof entry === "string" ? entry : JSON.stringify(entry)}\n`;
    const render: Entry["render"] = (masked) => masked(entries).map(lineOf).join("");
    this.#add(file, { render, sizeBytes: Buffer.byteLength(newest), isBulk: true });
  }

  async metrics(file: string, read: () => Promise<string>, options?: AttemptOptions): Promise<void> {
    const lines = (await this.attempt(file, read, options))?.split("\n").filter((line) => METRIC_LINE.test(line));
    if (lines === undefined) return;
    const text = `${lines.join("\n")}\n`;
    this.#add(file, { render: () => text, sizeBytes: Buffer.byteLength(text), isBulk: true });
  }

  /** A profile has the names of functions, and no values. */
  async cpuProfile(file: string, read: () => Promise<string>): Promise<void> {
    const text = await this.attempt(file, read, { reservedMs: AFTER_PROFILE_MS });
    if (text !== null) this.#add(file, { render: () => text, sizeBytes: Buffer.byteLength(text), isBulk: false });
  }

  finish(): Collected {
    const masked = this.redactor.masker();
    const files = [...this.#files].sort(([a], [b]) => (a < b ? -1 : 1));
    const missing: Gap[] = [];
    const incomplete: Gap[] = [];
    for (const [file, gaps] of [...Map.groupBy(this.#gaps, (gap) => gap.file)].sort(([a], [b]) => (a < b ? -1 : 1))) {
      if (this.#files.has(file)) {
        const reasons = new Set(gaps.map(({ part, reason }) => (part === undefined ? reason : `${part}: ${reason}`)));
        incomplete.push(...[...reasons].map((reason) => ({ file, reason: masked(reason) })));
      } else missing.push({ file, reason: masked(gaps[0]!.reason) });
    }
    return { files: new Map(files.map(([file, { render }]) => [file, render(masked)])), missing, incomplete };
  }

  #add(file: string, entry: Entry): void {
    this.#files.set(file, entry);
    const bulk = [...this.#files].filter(([, { isBulk }]) => isBulk);
    this.#dropLargest(bulk, this.#limits.sizeBytes * BULK_SHARE);
    this.#dropLargest([...this.#files], this.#limits.sizeBytes);
  }

  /** Keeps the smallest files that fit, so that a large file that was read early does not displace many others. */
  #dropLargest(entries: readonly (readonly [string, Entry])[], limitBytes: number): void {
    let totalBytes = 0;
    for (const [file, { sizeBytes }] of entries.toSorted(([, a], [, b]) => a.sizeBytes - b.sizeBytes)) {
      totalBytes += sizeBytes;
      if (totalBytes <= limitBytes) continue;
      this.#files.delete(file);
      this.#gaps = this.#gaps.filter((gap) => gap.file !== file);
      this.lacks(file, `the size limit of ${bytesText(this.#limits.sizeBytes)} was reached`);
    }
  }
}
