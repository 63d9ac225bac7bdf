import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { shellCommand, shellWord } from "#base/shell-command.ts";
import type { BrokerAccess } from "../../client/access.ts";
import { brokerAccess, type ClientOptions } from "../client/broker-access.ts";
import { warnIfCreatedByMistake } from "../client/misspellings.ts";
import { type RegistryOptions, registrySettings } from "../client/registry-options.ts";
import { KafkaClient } from "../../client/kafka-client.ts";
import { endWithReader, exitExplained, exitWith, FAILED, warn } from "../terminal/exit.ts";
import { onSignals, STOP_SIGNALS } from "../terminal/signals.ts";
import { amountText, StatusLine } from "../terminal/progress-line.ts";
import { GroupReader } from "../../client/consumer/group-reader.ts";
import type { ReadRecord } from "../../client/consumer/read-record.ts";
import type { Encoding } from "../../client/consumer/json-line.ts";
import { closedOutputCheck } from "./closed-output.ts";
import { LetterWarnings } from "./letter-warnings.ts";
import { type DecodingOptions, type Decodings, RecordDecoder } from "./record-decoding.ts";
import { type Formatter, formatter, hasFields, isPrinted } from "./record-format.ts";
import { filtersOf, RecordSelector } from "./record-selector.ts";
import { rangeOf, type SelectedRange } from "./selected-range.ts";
import type { SelectionOptions } from "./selection-options.ts";
import type { Start } from "../../client/consumer/start-position.ts";
import { type Cursor, offsetsLeft, TopicReader } from "../../client/consumer/topic-reader.ts";

interface ConsumeOptions extends ClientOptions, RegistryOptions, SelectionOptions {
  readonly group?: string;
  readonly follow?: boolean;
  readonly untilEnd?: boolean;
  readonly uncommitted?: boolean;
  readonly format: string;
  readonly output?: "json";
  readonly keyEncoding?: Encoding;
  readonly valueEncoding?: Encoding;
}

/** After that another broker is asked. A fetch waits for half a second at most, who joins a group for its members. */
const RESPONSE_TIMEOUT_MS = 5000;
const GROUP_RESPONSE_TIMEOUT_MS = 15_000;
const DECODED_PIECE_BYTES = 1024 * 1024;

const warning = (line: string): void => warn(`warning: ${line}`);

/** A group would commit records of which nothing was printed. */
function checkFormat({ output, format, group }: ConsumeOptions): void {
  if (hasFields(output ?? format)) return;
  const problem = `--format ${shellWord(format)} prints no field of a record`;
  const advice = "use value, key-value, json, or a template such as '%v\\n'";
  if (group !== undefined) throw new TidemarkError("BAD_INPUT", `${problem}; with --group, ${advice}`);
  warning(`${problem}; ${advice}`);
}

/** A group decides where its members read; it can only be told where to begin when it has committed nothing. */
function checkGroup(options: ConsumeOptions, start: Start): void {
  if (options.group === undefined) return;
  if (!/^\S+$/.test(options.group)) throw new TidemarkError("BAD_INPUT", "--group must be a name without spaces");
  const refused = (what: string): TidemarkError =>
    new TidemarkError("BAD_INPUT", `${what} cannot be used with --group`);
  if (options.partition !== undefined) throw refused("--partition");
  // The group would commit the records that a filter skips.
  if (options.search !== undefined) throw refused("--search");
  if (options.filter !== undefined) throw refused("--filter");
  if (start.kind === "beginning" || start.kind === "end") return;
  throw new TidemarkError(
    "BAD_INPUT",
    "with --group, the start must be beginning or end; " +
      "use `tidemark groups reset GROUP --topic TOPIC --to OFFSET` for other offsets",
  );
}

/** An explicit encoding asks for the bytes, so it turns decoding off for its part. */
function decodingOf(options: ConsumeOptions): DecodingOptions {
  const format = options.output ?? options.format;
  const parts = (["key", "value"] as const).filter(
    (part) => isPrinted(part, format) && options[`${part}Encoding`] === undefined,
  );
  return { external: registrySettings(options), parts, printsErrors: format === "json" };
}

/** Prints records as they come, no faster than the reader of our output takes them. */
class Printer {
  readonly #format: Formatter;
  readonly #decoder: RecordDecoder;
  readonly #recordsMax: number;
  readonly #startedAtMs = performance.now();
  readonly #line = new StatusLine();
  readonly #letters = new LetterWarnings((text) => this.#line.say(`tidemark: warning: ${text}`));
  #lastPrint = Promise.resolve(0);
  records = 0;
  bytes = 0;
  /** The number of records to print; null if it is unknown. */
  total: number | null = null;
  /** Why the next record cannot be decoded. It is reported after a group has committed the printed records. */
  failure: TidemarkError | null = null;

  constructor(format: Formatter, decoder: RecordDecoder, recordsMax: number) {
    this.#format = format;
    this.#decoder = decoder;
    this.#recordsMax = recordsMax;
  }

  get isDone(): boolean {
    return this.records >= this.#recordsMax || this.failure !== null;
  }

  /** Returns how many were printed. Calls take turns, or several leaders' records could together exceed `--max`. */
  print(records: readonly ReadRecord[]): Promise<number> {
    const printing = this.#lastPrint.then(() => this.#print(records));
    this.#lastPrint = printing.catch(() => 0);
    return printing;
  }

  async #print(records: readonly ReadRecord[]): Promise<number> {
    const wanted = records.slice(0, this.#recordsMax - this.records);
    if (wanted.length === 0 || this.failure !== null) return 0;
    if (this.#decoder.mayDecode(wanted)) return this.#printDecoded(wanted);
    await this.#write(wanted.map((record) => this.#formatted(record)));
    return wanted.length;
  }

  /** Decoded records can be far larger than their batch, so they are written in pieces. */
  async #printDecoded(records: readonly ReadRecord[]): Promise<number> {
    const recordsBefore = this.records;
    const lines: Buffer[] = [];
    let sizeBytes = 0;
    try {
      for (const record of records) {
        const line = this.#formatted(record, await this.#decoder.decode(record));
        lines.push(line);
        sizeBytes += line.length;
        if (sizeBytes < DECODED_PIECE_BYTES) continue;
        await this.#write(lines.splice(0));
        sizeBytes = 0;
      }
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      this.failure = error;
    }
    await this.#write(lines);
    return this.records - recordsBefore;
  }

  async #write(lines: readonly Buffer[]): Promise<void> {
    const text = Buffer.concat(lines);
    this.records += lines.length;
    this.bytes += text.length;
    // A group commits these records next, so they must have left the process. A failed write ends the process.
    const written = new Promise<void>((resolve) => process.stdout.write(text, (error) => error ?? resolve()));
    // On a terminal the records themselves are the progress.
    if (!process.stdout.isTTY) this.#line.show(() => this.text());
    await written;
  }

  #formatted(record: ReadRecord, decodings?: Decodings): Buffer {
    this.#letters.check(record);
    try {
      return this.#format(record, decodings);
    } catch (cause) {
      if (!Error.isError(cause) || !/string length|string longer/i.test(cause.message)) throw cause;
      const { topic, partition, offset } = record;
      const says = `the record at offset ${offset} is too large for this format; use --format value and a file`;
      throw new TidemarkError("REFUSED", `${topic}-${partition}: ${says}`, { cause });
    }
  }

  text(): string {
    const share = this.total === null || this.total === 0 ? null : Math.min(1, this.records / this.total);
    const amount = { records: this.records, bytes: this.bytes, share };
    return amountText(amount, "read", (performance.now() - this.#startedAtMs) / 1000);
  }

  /** @param printsSummary  Whether to print the totals also where no progress line is shown. */
  end(printsSummary: boolean): void {
    if (!process.stdout.isTTY) this.#line.close(() => this.text());
    if (printsSummary && (process.stdout.isTTY || !process.stderr.isTTY)) process.stderr.write(`${this.text()}\n`);
  }
}

/** `tidemark consume`: prints the records of a topic. Ends the process. */
export async function consume(topic: string, options: ConsumeOptions): Promise<void> {
  const { start, until } = rangeOf(options, Date.now());
  checkGroup(options, start);
  const encodings = { key: options.keyEncoding ?? "utf8", value: options.valueEncoding ?? "utf8" } as const;
  const format = formatter(options.output ?? options.format, encodings, { isTerminal: process.stdout.isTTY === true });
  checkFormat(options);
  const filters = await filtersOf(options);
  const recordsMax = options.max ?? options.count ?? Number.POSITIVE_INFINITY;
  const decoding = decodingOf(options);
  const access = await brokerAccess(options);
  const client = new KafkaClient(access, {
    clientId: "tidemark-consume",
    requestTimeoutMs: options.group === undefined ? RESPONSE_TIMEOUT_MS : GROUP_RESPONSE_TIMEOUT_MS,
  });
  const printer = new Printer(format, new RecordDecoder(client, decoding), recordsMax);
  const selector = new RecordSelector(client, { filters, external: decoding.external, warn: warning });
  const stop = { isRequested: false };
  onSignals(STOP_SIGNALS, { onFirst: () => (stop.isRequested = true) });
  const reading = new Reading(client, { topic, access, start, until, selector, printer, stop }, options);
  endWithReader(() => reading.leaveGroup());
  try {
    await reading.run();
    selector.reportFailures();
  } catch (error) {
    printer.end(false);
    client.close();
    return exitExplained(error);
  }
  printer.end(stop.isRequested);
  client.close();
  // Flushes what was printed before the process ends.
  process.stdout.write("", () => (printer.failure === null ? process.exit(0) : exitWith(FAILED, printer.failure)));
}

interface What extends SelectedRange {
  readonly topic: string;
  readonly access: BrokerAccess;
  readonly selector: RecordSelector;
  readonly printer: Printer;
  readonly stop: { readonly isRequested: boolean };
}

/** One run of the command, alone or as a member of a group. */
class Reading {
  readonly #client: KafkaClient;
  readonly #what: What;
  readonly #options: ConsumeOptions;
  readonly #reader: TopicReader;
  #groupReader: GroupReader | null = null;
  #isOutputClosed = false;

  constructor(client: KafkaClient, what: What, options: ConsumeOptions) {
    this.#client = client;
    this.#what = what;
    this.#options = options;
    const isCommittedOnly = options.uncommitted !== true;
    this.#reader = new TopicReader(client, { ...what, from: what.access.name, isCommittedOnly, warn: warning });
  }

  run(): Promise<void> {
    return this.#options.group === undefined ? this.#alone() : this.#inGroup(this.#options.group);
  }

  /** Commits nothing more, and lets the group's next member start without waiting for the session to expire. */
  async leaveGroup(): Promise<void> {
    await this.#groupReader?.leave();
  }

  /** Up to the ends as of the start, unless it is to follow. */
  async #alone(): Promise<void> {
    const { start, selector, printer } = this.#what;
    const { partition = null, follow = false } = this.#options;
    const printing = {
      isOver: () => this.#isOver,
      onRecords: async (records: readonly ReadRecord[]) => {
        await printer.print(await selector.select(records));
      },
      onCursors(cursors: readonly Cursor[]): void {
        if (!selector.hasFilters) printer.total = offsetsLeft(cursors);
      },
    };
    if (follow) await this.#reader.read(await this.#reader.cursors(start, { partition, follows: true }), printing);
    else await this.#reader.readToEnd(start, partition, printing);
  }

  /** A member goes on until it is stopped, unless it is to end at the ends. */
  async #inGroup(group: string): Promise<void> {
    const { topic, access, start, until, printer } = this.#what;
    const follows = this.#options.untilEnd !== true && until === null;
    let nameCheck = null as Promise<void> | null;
    const onNoOffsets = (): void => {
      nameCheck ??= warnIfCreatedByMistake(access, {
        kind: "group",
        name: group,
        undo: shellCommand(["groups", "delete"], [group]),
      });
    };
    const isOutputClosed = closedOutputCheck(process.stdout.fd);
    this.#groupReader = new GroupReader(this.#client, this.#reader, { topic, group, start, follows, onNoOffsets });
    await this.#groupReader.read({
      isOver: () => this.#isOver,
      onRecords: async (records, next) => {
        const count = await printer.print(records);
        if (await isOutputClosed()) {
          this.#isOutputClosed = true;
          return records[0]!.offset;
        }
        return count === records.length ? next : (records[count]?.offset ?? next);
      },
    });
    await nameCheck;
  }

  get #isOver(): boolean {
    return this.#what.stop.isRequested || this.#what.printer.isDone || this.#isOutputClosed;
  }
}
