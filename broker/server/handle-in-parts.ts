import { assert } from "#base/assert.ts";
import type { Logger } from "#base/logging.ts";
import type { BrokerContext } from "../context/context.ts";
import type { Call } from "../handlers/handler.ts";
import { EncodedArray } from "#protocol/encoded-array.ts";
import { type InFlightRequest, unencodable } from "./in-flight-request.ts";
import { firstErrorIn } from "./first-error.ts";
import { type Cut, hasError, joinResults, type Part, partsOf } from "./request-parts.ts";

type Struct = Readonly<Record<string, unknown>>;

/** Metadata for the 200,000 partitions that a cluster may have takes about 10 MB. */
const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;

interface LargeRequest {
  readonly body: unknown;
  readonly cut: Cut;
  readonly answer: InFlightRequest;
  readonly broker: BrokerContext;
  readonly logger: Logger;
  /** Starts the audit of one part; the result is to be called with the part's response. */
  audit(part: unknown): ((response: unknown) => void) | null;
}

/**
 * Runs the handler on one part of a large request after the other, each in a time slice, and answers once. Results
 * are encoded as they come, so the heap holds only those of one part. The controller gets small requests, too.
 */
export async function handleInParts(large: LargeRequest): Promise<void> {
  const { cut, answer, broker } = large;
  const { slices, clock } = broker;
  const encoded = new EncodedArray(answer.handler.api, { field: cut.results, version: answer.header.apiVersion });
  const encode = (elements: readonly unknown[]): void => {
    try {
      encoded.add(elements);
    } catch (cause) {
      throw unencodable(cause);
    }
  };
  const parts = partsOf(large.body as Struct, cut);
  /** The last result may be continued by the next part, so it is not encoded yet. */
  const results: unknown[] = [];
  let head: Struct | null = null;
  for (;;) {
    const part = await slices.run(nextOf(parts));
    if (part === null) break;
    if (slices.isUsedUp) await slices.wait();
    if (!answer.isOpen) return;
    const response = await handlePart(large, part);
    const startMs = clock.monotonic();
    if (head === null || !hasError(head)) head = response;
    answer.errorCode ||= firstErrorIn(response);
    joinResults(results, response[cut.results] as unknown[], part.continuedLevels);
    encode(results.splice(0, results.length - 1));
    slices.spendSince(startMs);
    if (encoded.sizeBytes > RESPONSE_BYTES_MAX) {
      const fields = { api: answer.handler.api.name, host: answer.remoteHost, sizeMax: RESPONSE_BYTES_MAX };
      large.logger.warn("response would be too large; closing the connection", fields);
      return answer.close();
    }
    answer.expectResponse(encoded.sizeBytes);
    if (slices.isUsedUp) await slices.wait();
  }
  const startMs = clock.monotonic();
  encode(results);
  answer.answer({ ...head, [cut.results]: encoded });
  slices.spendSince(startMs);
}

function* nextOf(parts: Iterator<Part | null>): Generator<void, Part | null> {
  for (let step = parts.next(); step.done !== true; step = parts.next()) {
    if (step.value !== null) return step.value;
    yield;
  }
  return null;
}

async function handlePart(large: LargeRequest, { request }: Part): Promise<Struct> {
  const { answer, broker } = large;
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  const onResponse = large.audit(request);
  const startMs = broker.clock.monotonic();
  const running = answer.handler.handle(request, callFor(answer, { resolve, reject }), broker);
  const [response] = await Promise.all([promise, running]);
  // Handlers continue in microtasks, so their time is known only now. Time spent waiting costs one slice too many.
  broker.slices.spendSince(startMs);
  onResponse?.(response);
  return response as Struct;
}

/** A call that has the client's identity, and hands the response to `resolve`. */
function callFor(
  whole: InFlightRequest,
  to: { resolve(response: unknown): void; reject(error: unknown): void },
): Call<unknown> {
  const unexpected = (): void => assert(false, "an API that is handled in parts has a response to each request");
  const { header, listener, remoteHost, session, quotaCharge } = whole;
  return {
    ...{ header, listener, remoteHost, session, quotaCharge },
    acceptsRanges: false,
    throttleFor: (ms) => whole.throttleFor(ms),
    may: (...what) => whole.may(...what),
    mayAny: (...what) => whole.mayAny(...what),
    holds: (...what) => whole.holds(...what),
    sees: (...what) => whole.sees(...what),
    get atDisconnect() {
      return whole.atDisconnect;
    },
    get isOpen() {
      return whole.isOpen;
    },
    answer: (response) => to.resolve(response),
    fail: (error) => to.reject(error),
    answerLast: unexpected,
    answerNothing: unexpected,
    close: unexpected,
    expectResponse: () => {},
    onGone: () => {},
    onHurry: () => {},
  };
}
