import type { Readable } from "node:stream";
import { TidemarkError } from "#base/errors.ts";
import { shellCommand } from "#base/shell-command.ts";
import type { BrokerAccess } from "../../client/access.ts";
import { brokerAccess, type ClientOptions } from "../client/broker-access.ts";
import { warnIfCreatedByMistake } from "../client/misspellings.ts";
import { type RegistryOptions, registrySettings } from "../client/registry-options.ts";
import { openToRead } from "../local/files.ts";
import type { CodecName } from "../terminal/command-options.ts";
import { INTERRUPTED, lineFor, warn } from "../terminal/exit.ts";
import { onSignals } from "../terminal/signals.ts";
import { amountText, StatusLine } from "../terminal/progress-line.ts";
import { counted } from "../terminal/units.ts";
import { lastExportedPartition } from "./exported-partitions.ts";
import { INDENTED_JSON_ADVICE, startsIndentedJson } from "./indented-json.ts";
import { InputLines } from "./input-lines.ts";
import { type LineReader, lineReader, type RecordOptions } from "./line-reader.ts";
import { Partitioner } from "../../client/producer/partitioner.ts";
import { Placement } from "./placement.ts";
import { RecordEncoding } from "./record-encoding.ts";
import { TopicSchemas } from "./topic-schemas.ts";
import { RecordSender } from "./record-sender.ts";
import { type Acks, TopicProducer } from "../../client/producer/topic-producer.ts";

interface ProduceOptions extends RecordOptions, ClientOptions, RegistryOptions {
  readonly acks: string;
  readonly compression: CodecName;
}

const ACKS: Readonly<Record<string, Acks>> = { all: -1, "1": 1, "0": 0 };

/** `tidemark produce`: lines of files, or of standard input, become records. Ends the process. */
export async function produce(topic: string, files: readonly string[], options: ProduceOptions): Promise<void> {
  const schemas = new TopicSchemas(topic, registrySettings(options));
  const placement = new Placement(topic, options);
  const read = lineReader(options, { encoding: new RecordEncoding(schemas, warn), placement });
  const inputs = files.length === 0 ? [STANDARD_INPUT] : files.map(openedFile);
  const { compression } = options;
  const access = await brokerAccess(options);
  const onWait = (why: string): void => warn(`topic ${topic}: ${why}; retrying for up to two minutes`);
  const acks = ACKS[options.acks] ?? -1;
  let creationNotice = Promise.resolve();
  const onCreated = (count: number): void => void (creationNotice = reportCreation(access, topic, count));
  const producer = await TopicProducer.connected(access, { topic, acks, compression, onWait, onCreated });
  await schemas.open(producer.client, options);
  // This reads whole files, so a wrong address or password is reported first.
  const lastPartition = options.format === "json" && placement.keepsPartitions ? await lastPartitionIn(inputs) : -1;
  const hash = options.partitioner === "librdkafka" ? "librdkafka" : "java";
  const choice = new Partitioner(Math.floor(Math.random() * 2 ** 31), hash);
  const leaders = async (): Promise<readonly number[]> => {
    const current = await producer.leaders();
    const warning = placement.takeWarning(current.length);
    if (warning !== null) warn(warning);
    return current;
  };
  const sender = new RecordSender({ producer: { leaders, send: producer.send.bind(producer) }, choice });
  const feed = new Feed(inputs, sender, read, schemas);
  onSignals(["SIGINT"], { onFirst: () => feed.interrupt() });
  try {
    if (lastPartition > 0) placement.fit({ lastPartition, partitionCount: await partitionCountOf(producer, topic) });
    await feed.run();
  } catch (error) {
    await sender.drained();
    await Promise.all([schemas.awaitWarnings(), creationNotice]);
    await producer.close();
    feed.end();
    throw new TidemarkError("REFUSED", `${lineFor(error)}; ${ackedText(sender)}`, { cause: error });
  }
  await Promise.all([schemas.awaitWarnings(), creationNotice]);
  await producer.close();
  feed.end();
  if (sender.fault !== null) {
    const why = sender.fault.message;
    throw new TidemarkError(
      "REFUSED",
      `topic ${topic}: ${why}; ${sender.safe} records were acked, later ones may not be`,
    );
  }
  process.exit(feed.wasInterrupted ? INTERRUPTED : 0);
}

/** A pipe can be read only once, so its partitions are not known in advance. */
async function lastPartitionIn(inputs: readonly Input[]): Promise<number> {
  let last = -1;
  for (const { name, sizeBytes } of inputs) {
    if (sizeBytes !== null) last = Math.max(last, await lastExportedPartition(name));
  }
  return last;
}

async function partitionCountOf(producer: TopicProducer, topic: string): Promise<number> {
  try {
    return (await producer.leaders()).length;
  } catch (cause) {
    throw new TidemarkError("REFUSED", `topic ${topic}: ${lineFor(cause)}`, { cause });
  }
}

async function reportCreation(access: BrokerAccess, topic: string, partitionCount: number): Promise<void> {
  warn(`topic ${topic} did not exist, and was created with ${counted(partitionCount, "partition")}`);
  await warnIfCreatedByMistake(access, {
    kind: "topic",
    name: topic,
    undo: shellCommand(["topics", "delete"], [topic]),
  });
}

function ackedText({ safe, taken, fault }: RecordSender): string {
  const all = safe === taken ? `the ${safe} records before it were acked` : `${safe} records were acked`;
  return fault === null ? all : `${all}, later ones may not be`;
}

/** Something to read lines from. */
interface Input {
  readonly name: string;
  readonly stream: Readable;
  /** Null of what has no end that is known: pipes. */
  readonly sizeBytes: number | null;
}

const STANDARD_INPUT: Input = {
  name: "standard input",
  get stream() {
    return process.stdin;
  },
  sizeBytes: null,
};

const openedFile = (name: string): Input => ({ name, ...openToRead(name) });

/** Inputs one after another into the sender, no faster than it takes them. */
class Feed {
  readonly #inputs: readonly Input[];
  readonly #sender: RecordSender;
  readonly #read: LineReader;
  readonly #schemas: TopicSchemas;
  readonly #totalBytes: number | null;
  readonly #line = new StatusLine();
  #startedAtMs = performance.now();
  #readBytes = 0;
  wasInterrupted = false;

  constructor(inputs: readonly Input[], sender: RecordSender, read: LineReader, schemas: TopicSchemas) {
    this.#inputs = inputs;
    this.#sender = sender;
    this.#read = read;
    this.#schemas = schemas;
    const sizes = inputs.map(({ sizeBytes }) => sizeBytes);
    this.#totalBytes = sizes.includes(null) ? null : sizes.reduce<number>((sum, size) => sum + (size ?? 0), 0);
  }

  /** What was read is sent, and nothing more is read. */
  interrupt(): void {
    this.wasInterrupted = true;
    for (const { stream } of this.#inputs) stream.destroy();
  }

  async run(): Promise<void> {
    this.#startedAtMs = performance.now();
    for (const input of this.#inputs) {
      if (this.wasInterrupted || this.#sender.fault !== null) break;
      await this.#drain(input);
    }
    await this.#sender.drained();
  }

  end(): void {
    this.#line.close(() => this.#text());
  }

  async #drain({ name, stream }: Input): Promise<void> {
    const lines = new InputLines(name);
    let count = 0;
    const add = async (batch: readonly Buffer[]): Promise<void> => {
      for (const line of batch) {
        count++;
        try {
          const result = this.#read(line);
          const record = result instanceof Promise ? await result : result;
          if (record === null) continue;
          if (count === 1 && startsIndentedJson(line)) warn(`warning: ${name}: ${INDENTED_JSON_ADVICE}`);
          this.#schemas.check(record);
          this.#sender.add(record);
        } catch (cause) {
          const advice = startsIndentedJson(line) ? `; ${INDENTED_JSON_ADVICE}` : "";
          throw new TidemarkError("BAD_INPUT", `${name}:${count}: ${lineFor(cause)}${advice}`, { cause });
        }
      }
    };
    try {
      for await (const chunk of stream as AsyncIterable<Buffer>) {
        this.#readBytes += chunk.length;
        await add(lines.push(chunk));
        this.#line.show(() => this.#text());
        if (this.#sender.isFull) await this.#sender.room();
        if (this.#sender.fault !== null) return;
      }
    } catch (error) {
      if (!this.wasInterrupted) throw error;
    }
    if (!this.wasInterrupted) await add(lines.end());
  }

  #text(): string {
    const { acked: records, ackedBytes: bytes, taken } = this.#sender;
    // What was read, less what waits to be acknowledged.
    const done = (this.#readBytes * records) / Math.max(1, taken);
    const share = this.#totalBytes === null ? null : this.#totalBytes === 0 ? 1 : done / this.#totalBytes;
    return amountText({ records, bytes, share }, "acked", (performance.now() - this.#startedAtMs) / 1000);
  }
}
