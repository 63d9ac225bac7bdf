import { once } from "node:events";
import http, { type IncomingHttpHeaders, type IncomingMessage } from "node:http";
import https from "node:https";
import { createInterface } from "node:readline";
import { buffer } from "node:stream/consumers";
import { SESSION_HEADER, type StreamLine } from "../../api/api.ts";
import type { Credentials } from "../../api/session.ts";

type Headers = Readonly<Record<string, string>>;

export interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly bytes: Buffer;
  /** Parsed if it is JSON. */
  readonly body: unknown;
}

interface RequestOptions {
  readonly method?: string;
  readonly headers?: Headers;
  /** An array is sent in chunks, without a Content-Length. */
  readonly body?: string | Buffer | readonly Buffer[];
}

async function replyOf(response: IncomingMessage): Promise<Reply> {
  const bytes = await buffer(response);
  const { statusCode: status = 0, headers } = response;
  const isJson = headers["content-type"] === "application/json";
  return { status, headers, bytes, body: isJson ? JSON.parse(String(bytes)) : String(bytes) };
}

/** Requests like those of one browser, with any headers. */
export class ConsoleClient {
  cookie = "";
  secret = "";
  readonly #url: string;
  readonly #ca: string | undefined;

  /** @param url  Ends with the base path; a fragment is ignored. */
  constructor(url: string, { ca }: { ca?: string } = {}) {
    this.#url = url;
    this.#ca = ca;
  }

  async #send(path: string, { method = "GET", headers = {}, body }: RequestOptions): Promise<IncomingMessage> {
    const url = new URL(path, this.#url);
    // Without keep-alive the server would close the connection while a rejected body is still being sent.
    const options = { method, headers: { connection: "keep-alive", ...headers }, agent: false, ca: this.#ca };
    const request = (url.protocol === "https:" ? https : http).request(url, options);
    if (Array.isArray(body)) for (const chunk of body) request.write(chunk);
    request.end(Array.isArray(body) ? undefined : body);
    const [response] = await once(request, "response");
    request.on("error", () => {});
    return response;
  }

  async request(path: string, options: RequestOptions = {}): Promise<Reply> {
    return replyOf(await this.#send(path, options));
  }

  #post(name: string, input: unknown, options: RequestOptions): Promise<IncomingMessage> {
    const own = { "content-type": "application/json", origin: new URL(this.#url).origin };
    const headers = { ...own, cookie: this.cookie, [SESSION_HEADER]: this.secret, ...options.headers };
    return this.#send(`api/${name}`, { method: "POST", body: JSON.stringify(input), ...options, headers });
  }

  async call(name: string, input: unknown = {}, options: RequestOptions = {}): Promise<Reply> {
    return replyOf(await this.#post(name, input, options));
  }

  /** Nothing is read from the connection until the first `next`, which returns null at the end. */
  async stream(name: string): Promise<{ status: number; next(): Promise<StreamLine<unknown> | null>; close(): void }> {
    const response = (await this.#post(name, {}, {})).on("error", () => {});
    let lines: AsyncIterator<string> | undefined;
    return {
      status: response.statusCode ?? 0,
      async next() {
        lines ??= createInterface(response)
          .on("error", () => {})
          [Symbol.asyncIterator]();
        const { done, value } = await lines.next();
        return done === true ? null : JSON.parse(value);
      },
      close: () => void response.destroy(),
    };
  }

  async login(credentials: Credentials, options: RequestOptions = {}): Promise<Reply> {
    const reply = await this.call("session.login", credentials, options);
    if (reply.status !== 200) return reply;
    this.cookie = (reply.headers["set-cookie"] ?? []).map((cookie) => cookie.split(";")[0]).join("; ");
    this.secret = (reply.body as { secret: string }).secret;
    return reply;
  }

  /** Logs in with the token of a printed address. */
  open(address: string = this.#url): Promise<Reply> {
    return this.login({ kind: "address", token: new URL(address).hash.replace("#token=", "") });
  }
}
