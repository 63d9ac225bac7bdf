// Calls the handler of a decoded request, with its audit and its quota charge: now, in a later time slice, or in parts.
import { NO_LISTENER } from "../handlers/handler.ts";
import type { InFlightRequest, RequestOwner } from "./in-flight-request.ts";
import type { ConnectionIdentity } from "./connection-identity.ts";
import type { ConnectionShared } from "./connection-shared.ts";
import { handleInParts } from "./handle-in-parts.ts";
import { PRODUCE_KEY } from "./request-kinds.ts";
import type { Cut } from "./request-parts.ts";

type Shared = Pick<ConnectionShared<unknown>, "broker" | "clock" | "logger">;
type Owner = RequestOwner & ConnectionIdentity;

/** Returns the handler's promise, if it has one. An exception of the handler goes to `owner.onFailed`. */
export function callHandler(
  body: unknown,
  answer: InFlightRequest,
  owner: Owner,
  shared: Shared,
): void | Promise<void> {
  const { handler } = answer;
  // Inter-broker requests are not audited as changes by a client.
  if (owner.listener !== NO_LISTENER) answer.onResponse = shared.broker.audit.watch(handler.api, body, owner);
  const { quotaCharge } = answer;
  if (quotaCharge !== null && handler.api.key === PRODUCE_KEY) quotaCharge.produced(answer.requestBytes);
  answer.prepare(body, shared.broker);
  let running: void | Promise<void>;
  try {
    running = handler.handle(body, answer, shared.broker);
  } catch (error) {
    return owner.onFailed(answer, error);
  }
  // Throttling starts now rather than with the response, which may take a while.
  if (quotaCharge !== null) owner.onQuotaCharge(answer, quotaCharge);
  if (answer.throttleMs !== 0) owner.throttleFor(answer.throttleMs);
  return running;
}

/** Calls the handler in the next free time slice. */
export async function callHandlerLater(
  body: unknown,
  answer: InFlightRequest,
  owner: Owner,
  shared: Shared,
): Promise<void> {
  const { broker, clock } = shared;
  await broker.slices.wait();
  // A producer with acks=0 may close its connection right after the request.
  if (!answer.isOpen && answer.header.apiKey !== PRODUCE_KEY) return;
  const startMs = clock.monotonic();
  const running = callHandler(body, answer, owner, shared);
  broker.slices.spendSince(startMs);
  await running;
}

/** Calls the handler once for each part of a request with many entries. */
export function callHandlerInParts(
  { body, answer, cut }: { body: unknown; answer: InFlightRequest; cut: Cut },
  owner: Owner,
  { broker, logger }: Shared,
): Promise<void> {
  const audit = (part: unknown) => broker.audit.watch(answer.handler.api, part, owner);
  return handleInParts({ body, cut, answer, broker, logger, audit });
}
