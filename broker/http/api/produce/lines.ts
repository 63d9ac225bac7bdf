import type { ServerResponse } from "node:http";
import { sleep } from "#base/clock.ts";
import { LineCutter } from "#base/line-cutter.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { Meter } from "../../../quotas/meter.ts";
import type { ApiCall, Reply } from "../api-call.ts";
import type { ApiContext } from "../api-context.ts";
import { type Format, NDJSON_TYPE, ndjsonProblem } from "../media-types.ts";
import { formatIn } from "../query.ts";
import {
  forbidden,
  isApiError,
  KAFKA_ERROR,
  KAFKA_RETRIABLE_ERROR,
  ApiError,
  serviceUnavailable,
  unprocessable,
} from "../api-error.ts";
import { topicToWrite } from "../topics.ts";
import type { Caller } from "../callers.ts";
import { type IncomingRecord, isFault, type RecordFault } from "./incoming-record.ts";
import { recordOfLine } from "./record-line.ts";
import { RecordRouter } from "./record-router.ts";
import { type Holding, OVER_BUDGET } from "../http-memory.ts";

/**
 * Fits the line of any record of the default maximum size, 1 MiB. JSON with its base64 form takes 2.4 MiB. A control
 * character takes six bytes as an escape, and the fields of 50,000 headers take up to 2 MiB.
 */
export const LINE_BYTES_MAX = 9 * 1024 * 1024;
/** The limit of the smallest broker, which still fits JSON with its base64 form. */
const SMALL_LINE_BYTES_MAX = 2.5 * 1024 * 1024;
/** A pool is an eighth of the heap, so a line of this share takes less than half of the heap while it is parsed. */
const LINE_POOL_SHARE = 1 / 3;
const LONG_LINE_BYTES = 64 * 1024;
/** So many records, or bytes of them, are sent to the leaders at once. */
const GATHERED_RECORDS_MAX = 1000;
const GATHERED_BYTES_MAX = 512 * 1024;
/** Quotas may change, and clients go, while a client has to wait. */
const REST_MS = 1000;
const STEP_LINES = 64;

/**
 * Appends lines of JSON for as long as the client sends them. The broker reads no further before it has appended what
 * it has read, and before the client has taken the answer. The answer has one line for each batch: its partition, the
 * offset of its first record and the number of its records. Batches of one partition stand in the order of their
 * records.
 */
export async function produceLines(api: ApiContext, call: ApiCall): Promise<Reply> {
  const { headers } = call.request;
  const types = { contentType: headers["content-type"], contentEncoding: headers["content-encoding"] };
  const problem = ndjsonProblem(types);
  if (problem !== null) return problem;
  const format = formatIn(call.query, ["format"]);
  if (isApiError(format)) return format;
  const topic = await topicToWrite(api.broker, call);
  if (isApiError(topic)) return topic;
  const intake = new LineIntake(api, call, { topic, format });
  const refused = await intake.run(call.request);
  return refused === null ? null : intake.refuse(refused);
}

type Gathered = ApiError | "full" | "end";

class LineIntake {
  readonly #api: ApiContext;
  readonly #response: ServerResponse;
  readonly #caller: Caller;
  readonly #meter: Meter;
  readonly #topic: TopicRow;
  readonly #format: Format;
  readonly #cutter = new LineCutter();
  /** Gathers records until they are sent; null while there are none. */
  #router: RecordRouter | null = null;
  #lineNumber = 0;
  readonly #holding: Holding;
  readonly #lineBytesMax: number;

  constructor(
    api: ApiContext,
    { request, response, caller, meter }: ApiCall,
    { topic, format }: { topic: TopicRow; format: Format },
  ) {
    this.#api = api;
    this.#response = response;
    this.#caller = caller;
    this.#meter = meter;
    this.#topic = topic;
    this.#format = format;
    this.#holding = api.memory.hold(request.socket);
    const shareBytes = Math.floor(api.broker.memory.http.limitBytes * LINE_POOL_SHARE);
    this.#lineBytesMax = Math.min(LINE_BYTES_MAX, Math.max(SMALL_LINE_BYTES_MAX, shareBytes));
  }

  /** Null when everything was appended and answered, or when the client has gone. */
  async run(request: ApiCall["request"]): Promise<ApiError | null> {
    try {
      for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
        if (!this.#holding.take(chunk.length)) return serviceUnavailable(OVER_BUDGET);
        this.#api.metrics.bytesIn.add(chunk.length);
        const refused = await this.#take(this.#cutter.push(chunk), { endsLine: chunk.includes("\n") });
        if (refused !== null) return refused;
        if (this.#meter.charge("producer_byte_rate", chunk.length) > 0) await this.#rest();
      }
      const refused = await this.#take(this.#cutter.end(), { endsLine: true });
      if (refused !== null) return refused;
    } catch (error) {
      if (request.destroyed && !request.complete) return null;
      throw error;
    } finally {
      this.#holding.release();
    }
    if (!this.#response.headersSent) this.#begin();
    this.#response.end();
    return null;
  }

  /** Says why no more lines are taken: in the whole answer, or in its last line when the answer has begun. */
  refuse(refusal: ApiError): Reply {
    if (!this.#response.headersSent) return refusal;
    this.#response.end(`${JSON.stringify(refusal.body)}\n`);
    return null;
  }

  /** Reads no more until the client's quota allows it. */
  async #rest(): Promise<void> {
    const { clock } = this.#api.broker;
    for (;;) {
      const waitMs = this.#meter.waitMs("producer_byte_rate");
      if (waitMs === 0 || this.#response.destroyed) return;
      await sleep(clock, Math.min(waitMs, REST_MS));
    }
  }

  async #take(lines: Iterator<Buffer>, { endsLine }: { endsLine: boolean }): Promise<ApiError | null> {
    const { slices } = this.#api.broker;
    const gather = async (): Promise<Gathered> => {
      if (slices.isUsedUp) await slices.wait();
      return slices.run(this.#gather(lines));
    };
    for (;;) {
      const endsLongLine = endsLine && this.#cutter.restBytes > LONG_LINE_BYTES;
      const outcome = await (endsLongLine ? this.#inTurn(gather) : gather());
      if (outcome === "end") break;
      // The lines before one at fault are good: they are appended and answered first.
      const stopped = await this.#flush();
      if (stopped !== null || outcome !== "full") return stopped ?? (outcome as ApiError);
    }
    const { restBytes } = this.#cutter;
    if (restBytes > this.#lineBytesMax) return this.#tooLong(this.#lineNumber + 1);
    const stopped = await this.#flush();
    this.#holding.keep(restBytes);
    // An unfinished line holds memory for as long as the client takes to finish it.
    if (restBytes > 0) this.#holding.beginTransfer();
    return stopped;
  }

  #inTurn(gather: () => Promise<Gathered>): Promise<Gathered> {
    // The client is not slow while its line waits.
    this.#holding.endTransfer();
    return this.#api.memory.longLines.pass(gather);
  }

  /** Reads lines until they end, a line is at fault, or the gathered records are to be sent. */
  *#gather(lines: Iterator<Buffer>): Generator<void, Gathered> {
    for (let line = lines.next(); line.done !== true; line = lines.next()) {
      if (++this.#lineNumber % STEP_LINES === 0) yield;
      if (isBlank(line.value)) continue;
      if (line.value.length > this.#lineBytesMax) return this.#tooLong(this.#lineNumber);
      const refused = this.#put(yield* recordOfLine(line.value, this.#format));
      if (refused !== null) return refused;
      if (this.#router !== null && isLarge(this.#router)) return "full";
    }
    return "end";
  }

  #put(record: IncomingRecord | RecordFault): ApiError | null {
    if (isFault(record)) return unprocessable(`line ${this.#lineNumber}: ${record.says}`);
    this.#router ??= new RecordRouter(this.#api, this.#topic);
    const refused = this.#router.put(record);
    if (refused === null) return null;
    return new ApiError(refused, `line ${this.#lineNumber}: ${refused.message}`);
  }

  #tooLong(lineNumber: number): ApiError {
    const advice = "copy large records with format=binary, or use a Kafka client";
    return new ApiError({ status: 413 }, `line ${lineNumber}: is longer than ${this.#lineBytesMax} bytes; ${advice}`);
  }

  /** Sends the gathered records and answers them. A refusal when any of them failed: no line after them is taken. */
  async #flush(): Promise<ApiError | null> {
    if (this.#router === null) return null;
    this.#holding.endTransfer();
    const { name } = this.#topic;
    // A client may send lines for days, and lose its right meanwhile.
    if (!this.#caller.sees("WRITE", "TOPIC", name)) return forbidden("WRITE", `topic ${name}`);
    const { records } = this.#router;
    this.#router = null;
    const outcomes = await this.#api.producer.send(this.#topic, records);
    let text = "";
    let failure: ApiError | null = null;
    for (const [partition, batches] of records.batches) {
      for (const batch of batches) {
        const outcome = outcomes.get(batch)!;
        const at = { partition, count: batch.count };
        if (outcome.kind === "appended") {
          this.#api.metrics.recordsIn.add(batch.count);
          text += `${JSON.stringify({ partition, offset: outcome.baseOffset, count: batch.count })}\n`;
          continue;
        }
        const errorCode = outcome.isRetriable ? KAFKA_RETRIABLE_ERROR : KAFKA_ERROR;
        text += `${JSON.stringify({ ...at, error_code: errorCode, error: outcome.message })}\n`;
        const stopped = `stopped at line ${this.#lineNumber}: a batch failed; see the errors earlier in this response`;
        failure = new ApiError({ status: 500, errorCode }, stopped);
      }
    }
    await this.#answer(text);
    return failure;
  }

  /** Resolves when the client has taken the text, or has gone. */
  async #answer(text: string): Promise<void> {
    const response = this.#response;
    if (!response.headersSent) this.#begin();
    if (response.write(text) || response.destroyed) return;
    this.#holding.beginTransfer();
    await new Promise<void>((resolve) => {
      const done = (): void => {
        response.off("drain", done);
        response.off("close", done);
        resolve();
      };
      response.on("drain", done);
      response.on("close", done);
    });
    this.#holding.endTransfer();
  }

  #begin(): void {
    this.#response.writeHead(200, { "content-type": NDJSON_TYPE, "cache-control": "no-store" });
  }
}

const isLarge = ({ records }: RecordRouter): boolean =>
  records.count >= GATHERED_RECORDS_MAX || records.sizeBytes >= GATHERED_BYTES_MAX;

/** Clients may send empty lines to keep the connection alive. */
const isBlank = (line: Buffer): boolean =>
  line.length === 0 || (line.length < 64 && line.toString("latin1").trim() === "");
