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
/** Any other response is rejected above this size. */
export const RESPONSE_BYTES_MAX = 32 * 2 ** 20;
export const REQUEST_TIMEOUT_MS = 10_000;
const CONCURRENT_REQUESTS = 12;
/** The profile is requested first, and brokers that do not respond must not use up the time of the other files. */
const AFTER_PROFILE_MS = 30_000;

/** What the processes and Node write to standard error when they exit. */
const PLAIN_LOG_LINE = /^(?:tidemark[ :]|FATAL ERROR: |\s+at \S)/;
const METRIC_LINE = /^(?:# (?:HELP|TYPE) |[a-z_:][\w:]*(?:\{.*\})? \S+$)/i;

export interface Missing {
  readonly file: string;
  readonly reason: string;
}

type Render = (masked: <T>(value: T) => T) => string;

/** The files of a bundle. Every file passes a filter here. A file that cannot be read is listed as missing. */
export class BundleContents {
  readonly redactor = new Redactor();
  readonly #clock: Clock;
  readonly #deadlineMs: number;
  readonly #requests = new Semaphore(CONCURRENT_REQUESTS);
  readonly #files = new Map<string, Render>();
  readonly #missing: Missing[] = [];
  readonly #limits: BundleLimits;
  #sizeBytes = 0;
  #bulkBytes = 0;

  constructor(clock: Clock, limits = LIMITS) {
    this.#clock = clock;
    this.#limits = limits;
    this.#deadlineMs = clock.monotonic() + limits.timeMs;
  }

  /**
   * Never rejects.
   * @param reservedMs  the part of the time limit that is left to later files.
   * @returns null if `read` fails or exceeds the time limit; `file` is then listed as missing.
   */
  attempt<T>(file: string, read: () => Promise<T>, reservedMs = 0): Promise<T | null> {
    const limitMs = this.#limits.timeMs - reservedMs;
    return this.#requests.pass(async () => {
      const remainingMs = this.#deadlineMs - reservedMs - this.#clock.monotonic();
      try {
        const result = remainingMs > 0 ? await within(this.#clock, remainingMs, read()) : null;
        if (result === null) this.skip(file, `the time limit of ${limitMs / 1000} s was reached`);
        return result;
      } catch (error) {
        this.skip(file, isTidemarkError(error) ? error.message : String(error));
        return null;
      }
    });
  }

  skip(file: string, reason: string): void {
    this.#missing.push({ file, reason });
  }

  /** Adds the allowed fields of a JSON document. @returns the unfiltered document, or null. */
  async json<T extends object>(file: string, read: () => Promise<T>): Promise<T | null> {
    const document = await this.attempt(file, read);
    if (document === null) return null;
    const allowed = this.redactor.allowed(document);
    const render: Render = (masked) => `${JSON.stringify(masked(allowed), null, 1)}\n`;
    const unmasked = render((value) => value);
    this.#add(file, unmasked, render);
    return document;
  }

  /** Adds the allowed fields of the newest lines of a Tidemark process's log. */
  async log(file: string, read: () => Promise<string>): Promise<void> {
    const text = await this.attempt(file, read);
    if (text === null) return;
    const newest = text.slice(-LOG_BYTES_MAX);
    // A log's fields must not make the bundle's redactor take a secret for a name.
    const redactor = new Redactor();
    const entries = newest.split("\n").flatMap((line): unknown[] => {
      const entry = parseJson(line);
      if (isObject(entry) && "level" in entry && "timestamp" in entry) return [redactor.allowed(entry)];
      return line === "" ? [] : [PLAIN_LOG_LINE.test(line) ? line : OMITTED];
    });
    const lineOf = (entry: unknown): string => `${typeof entry === "string" ? entry : JSON.stringify(entry)}\n`;
    this.#addBulk(file, newest, (masked) => masked(entries).map(lineOf).join(""));
  }

  async metrics(file: string, read: () => Promise<string>): Promise<void> {
    const lines = (await this.attempt(file, read))?.split("\n").filter((line) => METRIC_LINE.test(line));
    if (lines === undefined) return;
    const text = `${lines.join("\n")}\n`;
    this.#addBulk(file, text, () => text);
  }

  /** A profile has the names of functions, and no values. */
  async cpuProfile(file: string, read: () => Promise<string>): Promise<void> {
    const text = await this.attempt(file, read, AFTER_PROFILE_MS);
    if (text !== null) this.#add(file, text, () => text);
  }

  /** The final text of each file, sorted by name. */
  finish(): { readonly files: ReadonlyMap<string, string>; readonly missing: readonly Missing[] } {
    const masked = this.redactor.masker();
    const files = [...this.#files].sort(([a], [b]) => (a < b ? -1 : 1));
    const missing = this.#missing.map(({ file, reason }) => ({ file, reason: masked(reason) }));
    return {
      files: new Map(files.map(([file, render]) => [file, render(masked)])),
      missing: missing.sort((a, b) => (a.file < b.file ? -1 : 1)),
    };
  }

  /** Logs and metrics grow with the number of brokers, and must leave a quarter of the size to the other files. */
  #addBulk(file: string, text: string, render: Render): void {
    const bulkBytes = this.#bulkBytes + Buffer.byteLength(text);
    if (bulkBytes > this.#limits.sizeBytes * 0.75) this.#skipForSize(file);
    else if (this.#add(file, text, render)) this.#bulkBytes = bulkBytes;
  }

  #add(file: string, text: string, render: Render): boolean {
    const sizeBytes = this.#sizeBytes + Buffer.byteLength(text);
    if (sizeBytes > this.#limits.sizeBytes) {
      this.#skipForSize(file);
      return false;
    }
    this.#sizeBytes = sizeBytes;
    this.#files.set(file, render);
    return true;
  }

  #skipForSize(file: string): void {
    this.skip(file, `the size limit of ${bytesText(this.#limits.sizeBytes)} was reached`);
  }
}
