import type { Agent, RequestOptions } from "node:https";
import { open } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { readBody } from "./http-question.ts";
import { nodeHttp } from "./node-http.ts";

/** Issuers have some ten keys, of a kilobyte each. */
const BYTES_MAX = 512 * 1024;
const MS_MAX = 10_000;

/** Where a document with public keys stands; see `KeysAt` of the broker. */
export type DocumentAt =
  | { readonly kind: "url"; readonly url: string; readonly authorities: string | null; readonly proxyUrl?: string }
  | { readonly kind: "file"; readonly path: string }
  | { readonly kind: "text"; readonly text: string };

/** Reads a small document, within limits of size and time. Follows no redirection. */
export async function readKeys(at: DocumentAt, env: NodeJS.ProcessEnv = process.env): Promise<string> {
  if (at.kind === "text") return at.text;
  if (at.kind === "file") return readSmallFile(at.path);
  const url = new URL(at.url);
  if (url.protocol === "file:") return readSmallFile(fileURLToPath(url));
  try {
    const proxyEnv = at.proxyUrl === undefined ? env : { HTTPS_PROXY: at.proxyUrl };
    return (await download(url, { authorities: at.authorities, proxyEnv })).replace(/^\uFEFF/, "");
  } catch (error) {
    // Node's errors quote the proxy's URL, which may contain a password.
    throw new Error(String(Error.isError(error) ? error.message : error).replace(/\S+@/g, ""), { cause: error });
  }
}

async function readSmallFile(path: string): Promise<string> {
  const file = await open(path);
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(BYTES_MAX + 1), 0, BYTES_MAX + 1, 0);
    if (bytesRead > BYTES_MAX) throw new Error(`${path} exceeds ${BYTES_MAX} bytes`);
    // A static import would bundle the decoding library with the code that every broker loads.
    const { decodeText } = await import("../base/bom-decoder.ts");
    return decodeText(buffer.subarray(0, bytesRead));
  } finally {
    await file.close();
  }
}

/** Loaded only where keys come over the network: an import would cost every broker its memory. */
const https = (): typeof import("node:https") => process.getBuiltinModule("node:https");

/** An agent that closes its connection if `result` fails. Node keeps it open when a proxy denies the tunnel. */
export function agentFor(result: Promise<unknown>, proxyEnv: NodeJS.ProcessEnv): Agent {
  const agent = new (https().Agent)({ proxyEnv, timeout: MS_MAX });
  const createConnection = agent.createConnection.bind(agent);
  agent.createConnection = (options, callback) => {
    const socket = createConnection(options, callback);
    result.catch(() => socket?.destroy());
    return socket;
  };
  return agent;
}

/** Plain HTTP is allowed only to the broker's own machine, so it never uses a proxy. */
function download(
  url: URL,
  { authorities, proxyEnv }: { authorities: string | null; proxyEnv: NodeJS.ProcessEnv },
): Promise<string> {
  const isHttps = url.protocol === "https:";
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const options: RequestOptions = {
    // Web application firewalls reject requests without a user agent.
    headers: { accept: "application/json, application/jwk-set+json", "user-agent": "tidemark" },
    agent: isHttps && agentFor(promise, proxyEnv),
    ...(authorities === null ? {} : { ca: authorities }),
  };
  const call = (isHttps ? https() : nodeHttp).request(url, options, (response) => {
    const { statusCode = 0 } = response;
    if (statusCode === 200) return void readBody(response, BYTES_MAX).then(resolve, reject);
    response.destroy();
    reject(new Error(`the server responded with status ${statusCode}`));
  });
  // A server that sends a byte now and then must not hold this up, so the limit is for all of it.
  const timer = setTimeout(() => {
    // A request that still waits for its proxy tunnel has no socket, and emits nothing when it is destroyed.
    reject(new Error(`no response in ${MS_MAX / 1000} s`));
    call.destroy();
  }, MS_MAX);
  call.on("error", reject);
  call.on("close", () => clearTimeout(timer));
  call.end();
  return promise;
}
