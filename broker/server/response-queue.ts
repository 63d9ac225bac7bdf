import { Fifo } from "#base/fifo.ts";
import { isInMemory } from "#base/file-range.ts";
import { writeAndRelease } from "#base/memory-pool.ts";
import type { ByteStream } from "#ports/network.ts";
import type { InFlightRequest } from "./in-flight-request.ts";
import { PRODUCE_KEY } from "./request-kinds.ts";
import type { ServerMetrics } from "./server-metrics.ts";

/** After this many Produce requests without another one in flight, a producer counts as synchronous again. */
const PIPELINING_MEMORY_REQUESTS = 32;
/** A producer with longer intervals is not limited by its latency, and many such producers gain from moderation. */
const SYNCHRONOUS_INTERVAL_MS_MAX = 20;

/** The responses of one connection. They are sent in request order, regardless of which is ready first. */
export class ResponseQueue {
  readonly #answers = new Fifo<InFlightRequest>();
  /** Bytes of the requests whose responses are in the queue. */
  requestBytes = 0;
  /** Bytes of responses that are ready and not sent. */
  readyBytes = 0;
  /** The number of Produce requests since one arrived before the response to another. */
  #requestsSinceOverlap = PIPELINING_MEMORY_REQUESTS;
  #lastProduceAtMs = 0;
  #hasProducer = false;

  get length(): number {
    return this.#answers.size;
  }

  /** The next response to send. */
  get next(): InFlightRequest | undefined {
    return this.#answers.first;
  }

  /** The unsent responses, in order. */
  all(): InFlightRequest[] {
    return this.#answers.toArray();
  }

  add(answer: InFlightRequest): void {
    if (answer.header.apiKey === PRODUCE_KEY) this.#classifyProducer(answer);
    answer.sharesWithProducer = this.#hasProducer;
    this.#answers.push(answer);
    this.requestBytes += answer.requestBytes;
  }

  #classifyProducer(request: InFlightRequest): void {
    this.#hasProducer = true;
    const overlaps = this.next?.header.apiKey === PRODUCE_KEY;
    this.#requestsSinceOverlap = overlaps ? 0 : this.#requestsSinceOverlap + 1;
    const isPrompt = request.startedAtMs - this.#lastProduceAtMs <= SYNCHRONOUS_INTERVAL_MS_MAX;
    this.#lastProduceAtMs = request.startedAtMs;
    request.isSynchronous = isPrompt && this.#requestsSinceOverlap >= PIPELINING_MEMORY_REQUESTS;
  }

  /** Keeps and counts the bytes of a response that has become ready. */
  countReady(answer: InFlightRequest): void {
    answer.keepChunks(answer !== this.next);
    for (const chunk of answer.chunks) this.readyBytes += chunk.length;
  }

  /** Writes the responses that are ready and next in order. Returns whether the connection must close after them. */
  writeReady(stream: ByteStream, metrics: ServerMetrics): boolean {
    stream.cork();
    let isLast = false;
    while (!isLast) {
      const answer = this.#takeReady();
      if (answer === null) break;
      for (const chunk of answer.chunks) {
        metrics.bytesOut.add(chunk.length);
        if (isInMemory(chunk)) writeAndRelease(stream, chunk);
        else stream.writeRange!(chunk);
      }
      answer.releaseChunks();
      isLast = answer.state === "closing";
    }
    stream.uncork();
    return isLast;
  }

  /** Removes and returns the next response; null while its handler has not responded. */
  #takeReady(): InFlightRequest | null {
    const answer = this.next;
    if (answer === undefined || answer.state === "waiting") return null;
    this.#answers.shift();
    this.requestBytes -= answer.requestBytes;
    for (const chunk of answer.chunks) this.readyBytes -= chunk.length;
    return answer;
  }

  /** The client has disconnected: nothing more is sent. */
  abandonAll(): void {
    const open = this.all();
    this.#answers.clear();
    for (const answer of open) answer.abandon();
  }
}
