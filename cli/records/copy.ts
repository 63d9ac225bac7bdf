import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { withoutControls } from "#base/printable.ts";
import type { BrokerAccess } from "../../client/access.ts";
import { AdminClient } from "../../client/admin/admin-client.ts";
import { offsetsLeft, TopicReader } from "../../client/consumer/topic-reader.ts";
import type { Filter } from "../../client/filters/filter.ts";
import { KafkaClient } from "../../client/kafka-client.ts";
import { TopicProducer } from "../../client/producer/topic-producer.ts";
import type { RegistrySettings } from "../../client/schemas/registry-settings.ts";
import { subjectWarnings } from "../../client/schemas/subject-check.ts";
import { brokerAccess, type ClientOptions } from "../client/broker-access.ts";
import { type RegistryOptions, registrySettings } from "../client/registry-options.ts";
import { filtersOf, RecordSelector } from "../consume/record-selector.ts";
import { rangeOf, rejectShortTime, type SelectedRange } from "../consume/selected-range.ts";
import type { SelectionOptions } from "../consume/selection-options.ts";
import type { CodecName } from "../terminal/command-options.ts";
import { isConfirmed, isInteractive } from "../client/confirmation.ts";
import { exitExplained, FAILED, INTERRUPTED, warn } from "../terminal/exit.ts";
import { onSignals, STOP_SIGNALS } from "../terminal/signals.ts";
import type { PartitionerName } from "../terminal/partitioner-option.ts";
import { amountText, StatusLine } from "../terminal/progress-line.ts";
import type { Output } from "../terminal/table.ts";
import { counted } from "../terminal/units.ts";
import { CopyPlan, type CopySettings } from "./copy-plan.ts";
import { type CopyState, copyReport } from "./copy-report.ts";
import { copyCursors, previewCursors, readSelected } from "./copy-source.ts";
import { CopyWriter } from "./copy-writer.ts";
import { targetTopic } from "./target-topic.ts";

interface CopyOptions extends ClientOptions, RegistryOptions, SelectionOptions {
  readonly partitioner?: PartitionerName;
  readonly keepTimestamps?: boolean;
  readonly compression: CodecName;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly output: Output;
}

interface Request extends SelectedRange {
  readonly source: string;
  readonly target: string;
  readonly filters: readonly Filter[];
  readonly external: RegistrySettings | null;
}

const FETCH_TIMEOUT_MS = 5000;

/** `tidemark records copy`. Ends the process. */
export async function copyRecords(topics: Pick<Request, "source" | "target">, options: CopyOptions): Promise<void> {
  rejectShortTime(options.fromTime, "--from-time");
  const range = rangeOf(options, Date.now());
  const request = { ...topics, ...range, filters: await filtersOf(options), external: registrySettings(options) };
  // A closed pipe must not change the exit code, which says whether the records were copied.
  process.stdout.on("error", () => {});
  await new Copy(await brokerAccess(options), request, options).run();
}

const secondsSince = (startedAtMs: number): number => (performance.now() - startedAtMs) / 1000;

/** Reads the selection twice, so that a record that the target would reject is found before any record is written. */
class Copy {
  readonly #access: BrokerAccess;
  readonly #request: Request;
  readonly #options: CopyOptions;
  readonly #kafka: KafkaClient;
  readonly #reader: TopicReader;
  readonly #selector: RecordSelector;
  readonly #line = new StatusLine();
  readonly #warnings: string[] = [];
  #isInterrupted = false;

  constructor(access: BrokerAccess, request: Request, options: CopyOptions) {
    const { source: topic, until, filters, external } = request;
    this.#access = access;
    this.#request = request;
    this.#options = options;
    this.#kafka = new KafkaClient(access, { clientId: "tidemark-copy", requestTimeoutMs: FETCH_TIMEOUT_MS });
    this.#reader = new TopicReader(this.#kafka, {
      topic,
      until,
      from: access.name,
      isCommittedOnly: true,
      warn: this.#warn,
    });
    this.#selector = new RecordSelector(this.#kafka, { filters, external, warn: this.#warn });
  }

  readonly #warn = (text: string): void => {
    this.#warnings.push(text);
    this.#line.say(`tidemark: warning: ${withoutControls(text)}`);
  };

  async run(): Promise<void> {
    const { source, target } = this.#request;
    const plan = await this.#preview(await this.#settings());
    const preview = { source, plan, skipped: this.#selector.failures, warnings: this.#warnings, writer: null };
    const errors = [...plan.errors(Date.now())];
    for (const error of errors) warn(error);
    if (errors.length > 0) process.exit(FAILED);
    if (this.#options.dryRun === true || isInteractive(this.#options.output)) await this.#print(preview);
    if (this.#options.dryRun === true) process.exit(0);
    const question = `Copy ${counted(plan.records, "record")} to topic ${target}?`;
    if (plan.records > 0 && !(await isConfirmed(question, this.#options, this.#access))) {
      throw new TidemarkError("REFUSED", "nothing was copied");
    }
    const producer = await TopicProducer.connected(this.#access, {
      topic: target,
      acks: -1,
      compression: this.#options.compression,
      createsTopic: false,
      onWait: (reason) => this.#warn(`waiting for topic ${target}: ${reason}`),
    });
    const writer = new CopyWriter(producer, plan);
    const failure = await this.#copy(plan, writer).then(
      () => null,
      (error: Error) => error,
    );
    await this.#print({ ...preview, writer });
    if (failure !== null) return exitExplained(failure);
    process.exit(writer.records < plan.records ? INTERRUPTED : 0);
  }

  #print(state: CopyState): Promise<unknown> {
    return new Promise((resolve) => process.stdout.write(copyReport(state, this.#options.output), resolve));
  }

  async #settings(): Promise<CopySettings> {
    const { source, target } = this.#request;
    const { partitioner, keepTimestamps = false, compression } = this.#options;
    const admin = new AdminClient(this.#access);
    try {
      return {
        sourcePartitionCount: await admin.partitionCount(source),
        target: await targetTopic(admin, target, "WRITE"),
        partitioner: partitioner ?? (source === target ? "same" : null),
        keepsTimestamps: keepTimestamps,
        compression,
      };
    } finally {
      admin.close();
    }
  }

  async #preview(settings: CopySettings): Promise<CopyPlan> {
    const { start, until, external } = this.#request;
    const { partition = null, max, count } = this.#options;
    const recordsMax = max ?? count ?? Number.POSITIVE_INFINITY;
    const cursors = await previewCursors(this.#reader, this.#request, partition);
    if (cursors.length > 1 && (start.kind === "offset" || until?.kind === "offset")) {
      this.#warn(`the offsets apply to each of ${cursors.length} partitions; --partition selects one`);
    }
    const plan = new CopyPlan(settings);
    const [total, startedAtMs] = [Math.max(1, offsetsLeft(cursors)), performance.now()];
    const progress = (): string => {
      const share = plan.records >= recordsMax ? 1 : 1 - offsetsLeft(cursors) / total;
      return amountText({ records: plan.records, bytes: plan.bytes, share }, "selected", secondsSince(startedAtMs));
    };
    await readSelected(this.#reader, cursors, {
      selector: this.#selector,
      isOver: () => plan.records >= recordsMax,
      onSelected: (records) => {
        plan.add(records.slice(0, recordsMax - plan.records));
        this.#line.show(progress);
      },
    }).finally(() => this.#line.close(progress));
    this.#selector.reportFailures();
    for (const warning of plan.warnings(Date.now())) this.#warn(warning);
    const target = { topic: settings.target.name, kafka: this.#kafka, external };
    for (const { text } of await subjectWarnings(plan.schemaIds, target)) this.#warn(text);
    return plan;
  }

  /** Resolves when every planned record is copied, or after an interruption. */
  async #copy(plan: CopyPlan, writer: CopyWriter): Promise<void> {
    const cursors = await copyCursors(this.#reader, plan.ranges);
    const startedAtMs = performance.now();
    const progress = (): string => {
      const { records, bytes } = writer;
      return amountText(
        { records, bytes, share: records / Math.max(1, plan.records) },
        "copied",
        secondsSince(startedAtMs),
      );
    };
    const copying = readSelected(this.#reader, cursors, {
      selector: this.#selector,
      isOver: () => this.#isInterrupted || writer.failure !== null,
      onSelected: async (records) => {
        if (!this.#isInterrupted) await writer.write(records);
        this.#line.show(progress);
      },
    });
    await Promise.race([copying, this.#secondSignal()]).finally(() => this.#line.close(progress));
    const cause = writer.failure;
    if (isTidemarkError(cause)) {
      throw new TidemarkError(cause.code, `cannot write to topic ${this.#request.target}: ${cause.message}`, { cause });
    }
    if (cause !== null) throw cause;
    if (this.#isInterrupted || writer.records >= plan.records) return;
    const missing = counted(plan.records - writer.records, "selected record");
    throw new TidemarkError(
      "REFUSED",
      `${missing} could not be read again; check the source's retention and compaction`,
    );
  }

  /** The first signal only stops the reading, so that the summary is exact. */
  #secondSignal(): Promise<void> {
    return new Promise((resolve) => {
      const onFirst = (): void => {
        this.#line.say("tidemark: waiting for the records in flight; a second ctrl-C does not wait");
        this.#isInterrupted = true;
      };
      onSignals(STOP_SIGNALS, { onFirst, onAgain: () => resolve() });
    });
  }
}
