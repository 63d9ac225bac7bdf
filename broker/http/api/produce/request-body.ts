import { isUtf8 } from "node:buffer";
import type { IncomingMessage } from "node:http";
import { GatheredBytes } from "#base/gathered-bytes.ts";
import type { BrokerContext } from "../../../context/context.ts";
import { badRequest, bodyTooLarge, type ApiError, serviceUnavailable } from "../api-error.ts";
import { type HttpMemory, OVER_BUDGET } from "../http-memory.ts";

/** Clients with more records send them as newline-delimited JSON (lines.ts), which is read piece by piece. */
export const BODY_BYTES_MAX = 4 * 1024 * 1024;
const BODY_MS_MAX = 60_000;

export interface Body {
  readonly text: string;
  readonly sizeBytes: number;
  /** Gives the body's bytes back to the budget. To be called once, when the request is answered. */
  release(): void;
}

/** Reads a whole body as UTF-8. Null when the client has gone before its end, or was slower than a minute. */
export async function readBody(
  request: IncomingMessage,
  { memory, broker }: { memory: HttpMemory; broker: BrokerContext },
  bytesMax = BODY_BYTES_MAX,
): Promise<Body | ApiError | null> {
  if (Number(request.headers["content-length"] ?? 0) > bytesMax) return bodyTooLarge(bytesMax);
  const deadline = broker.deadlines.after(BODY_MS_MAX, () => request.destroy());
  const gathered = new GatheredBytes();
  const holding = memory.hold(request.socket);
  holding.beginTransfer();
  let sizeBytes = 0;
  const refuse = (refusal: ApiError | null): ApiError | null => {
    holding.release();
    return refusal;
  };
  try {
    // By default, leaving this loop would close the connection before the client is told why.
    for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      if (!holding.take(chunk.length)) return refuse(serviceUnavailable(OVER_BUDGET));
      sizeBytes += chunk.length;
      if (sizeBytes > bytesMax) return refuse(bodyTooLarge(bytesMax));
      gathered.add(chunk);
    }
  } catch {
    return refuse(null);
  } finally {
    deadline.cancel();
    holding.endTransfer();
  }
  const bytes = gathered.take();
  if (!isUtf8(bytes)) return refuse(badRequest("the body is not UTF-8"));
  return { text: bytes.toString("utf8"), sizeBytes, release: () => holding.release() };
}
