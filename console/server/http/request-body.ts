import type { IncomingMessage } from "node:http";
import type { Check } from "#base/shape.ts";
import { ProblemError } from "../../api/problem.ts";
import { HttpError } from "./problems.ts";

/** A body up to this size is always accepted, so that large requests cannot block the small ones of other sessions. */
export const SMALL_BODY_BYTES = 64 * 1024;
/** Of all larger bodies, from their first byte until their handlers return. */
const BUDGET_BYTES = 64 * 1024 * 1024;

interface BodyRules {
  readonly bytesMax: number;
  readonly accepts: Check;
}

const invalid = (message: string): ProblemError => new ProblemError({ kind: "invalid", message });

function tooLarge(bytesMax: number): HttpError {
  const limit = bytesMax < 1024 * 1024 ? `${bytesMax / 1024} KiB` : `${bytesMax / 1024 / 1024} MiB`;
  return new HttpError(413, { kind: "limit", message: `the request exceeds the console's limit of ${limit}` });
}

function parsed(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
  } catch {
    throw invalid("the request's body is not valid JSON in UTF-8");
  }
}

/** Reads the JSON bodies of requests within one memory budget. */
export class RequestBodies {
  #usedBytes = 0;

  /** Calls `use` with the checked body. @throws ProblemError */
  async with<T>(request: IncomingMessage, rules: BodyRules, use: (input: unknown) => Promise<T>): Promise<T> {
    if (Number(request.headers["content-length"]) > rules.bytesMax) throw tooLarge(rules.bytesMax);
    let chargedBytes = 0;
    const admit = (sizeBytes: number): ProblemError | null => {
      if (sizeBytes > rules.bytesMax) return tooLarge(rules.bytesMax);
      if (sizeBytes <= SMALL_BODY_BYTES) return null;
      this.#usedBytes += sizeBytes - chargedBytes;
      chargedBytes = sizeBytes;
      if (this.#usedBytes <= BUDGET_BYTES) return null;
      return new ProblemError({ kind: "limit", message: "too many large requests are in progress; retry" });
    };
    try {
      const input = parsed(await bytesOf(request, admit));
      if (!rules.accepts(input)) throw invalid("a field of the request is missing, malformed or too large");
      return await use(input);
    } finally {
      this.#usedBytes -= chargedBytes;
    }
  }
}

/** After a rejection the rest of the body is discarded: a browser reads no response until it has sent its request. */
function bytesOf(request: IncomingMessage, admit: (sizeBytes: number) => ProblemError | null): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    const onData = (chunk: Buffer): void => {
      chunks.push(chunk);
      sizeBytes += chunk.length;
      const rejection = admit(sizeBytes);
      if (rejection === null) return;
      request.off("data", onData).resume();
      chunks.length = 0;
      reject(rejection);
    };
    request.on("data", onData);
    request.once("end", () => resolve(Buffer.concat(chunks.splice(0))));
    request.once("close", () => reject(invalid("the request's body is incomplete")));
  });
}
