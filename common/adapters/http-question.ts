import type { ClientRequest, IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { nodeClock } from "./node-clock.ts";
import { TidemarkError } from "../base/errors.ts";
import type { Address } from "../ports/network.ts";
import { nodeHttp } from "./node-http.ts";
import type { Credentials } from "./tls/credentials.ts";
import { dial } from "./tls/secure-dial.ts";

/** Limit for a body that another process of the cluster sends. */
const BODY_BYTES_MAX = 64 * 1024 * 1024;

/** @throws TidemarkError PEER_MALFORMED for a body of more than `bytesMax`. */
export async function readBody(message: IncomingMessage, bytesMax = BODY_BYTES_MAX): Promise<string> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of message as AsyncIterable<Buffer>) {
    sizeBytes += chunk.length;
    if (sizeBytes > bytesMax) throw new TidemarkError("PEER_MALFORMED", `the body exceeds ${bytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString("utf8");
}

/** `errorCode` is the code of the system (ECONNREFUSED) or of OpenSSL, or "BROKEN" when there is none. */
export type Reply = { readonly status: number; readonly text: string } | { readonly errorCode: string };

export interface Question {
  readonly method: "GET" | "POST";
  readonly path: string;
  /** JSON. */
  readonly body: string | null;
  readonly timeoutMs: number;
  /** "" sends no token. */
  readonly token: string;
}

export const bearer = (token: string): Record<string, string> =>
  token === "" ? {} : { authorization: `Bearer ${token}` };

/** Sends one small request to another process. Uses TLS when `credentials` are given. */
export function ask(
  address: Address,
  question: Question,
  { credentials, bytesMax = BODY_BYTES_MAX }: { credentials: Credentials | null; bytesMax?: number },
): Promise<Reply> {
  return new Promise((resolve) => {
    const { method, body, token, timeoutMs } = question;
    const { host, port } = address;
    const type = body === null ? {} : { "content-type": "application/json", "content-length": Buffer.byteLength(body) };
    let socket: Socket | null = null;
    const createConnection = (_: unknown, onOpen: (error: Error | null, socket: Socket) => void): undefined => {
      const opening = dial(address, { credentials }, () => onOpen(null, opening));
      opening.once("error", (error) => onOpen(error, opening));
      socket = opening;
    };
    const call: ClientRequest = nodeHttp.request({
      host,
      port,
      method,
      path: `${address.path ?? ""}${question.path}`,
      headers: { ...type, ...bearer(token) },
      createConnection,
    });
    const timer = nodeClock.after(timeoutMs, () => socket?.destroy(new Error("timed out")));
    const settle = (reply: Reply): void => {
      timer.cancel();
      resolve(reply);
    };
    call.on("response", (response) => {
      readBody(response, bytesMax).then(
        (text) => settle({ status: response.statusCode ?? 0, text }),
        () => settle({ errorCode: "BROKEN" }),
      );
    });
    call.on("error", (error: NodeJS.ErrnoException) => settle({ errorCode: error.code ?? "BROKEN" }));
    call.end(body ?? undefined);
  });
}
