import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { type EventOf, type InputOf, type OutputOf, SESSION_HEADER, type StreamLine } from "../../console/api/api.ts";
import { packagedCommand } from "../../test/harness/systems/packaged.ts";
import { end, endsWithBench, type Running } from "../../test/harness/systems/system.ts";
import { DIRECTORY } from "./bench.ts";

const JSON_TYPE = { "content-type": "application/json" };

export interface ConsoleProcess extends AsyncDisposable {
  readonly pid: number;
  readonly url: string;
  /** Logs in one browser, or one `ApiSession`. */
  readonly address: string;
}

/** Starts `tidemark console`, as it is packaged. */
export async function startConsole({ brokers }: Running): Promise<ConsoleProcess> {
  const bootstrap = brokers.map(({ host, port }) => `${host}:${port}`).join(",");
  const args = [await packagedCommand(), "console", "--bootstrap", bootstrap, "--port", "0"];
  const child = spawn(process.execPath, args, { cwd: DIRECTORY, stdio: ["ignore", "pipe", "inherit"] });
  endsWithBench(child);
  const pid = child.pid!;
  for await (const address of createInterface({ input: child.stdout })) {
    return { pid, address, url: address.replace(/#.*/, ""), [Symbol.asyncDispose]: () => end([pid], 5000) };
  }
  throw new Error("the console exited before it printed its address");
}

/** Uses the console's API as a page does, without a browser that would compete for the cores. */
export class ApiSession {
  readonly #url: string;
  readonly #headers: Readonly<Record<string, string>>;

  private constructor(url: string, headers: Readonly<Record<string, string>>) {
    this.#url = url;
    this.#headers = headers;
  }

  static async logIn({ url, address }: ConsoleProcess): Promise<ApiSession> {
    const token = new URLSearchParams(new URL(address).hash.slice(1)).get("token") ?? "";
    const response = await new ApiSession(url, {}).#post("session.login", { kind: "address", token });
    const { secret } = (await response.json()) as OutputOf<"session.login">;
    const [cookie = ""] = (response.headers.get("set-cookie") ?? "").split(";");
    return new ApiSession(url, { cookie, [SESSION_HEADER]: secret });
  }

  async *read(input: InputOf<"records.read">): AsyncGenerator<EventOf<"records.read">> {
    const { body } = await this.#post("records.read", input);
    for await (const text of createInterface({ input: Readable.from(body!) })) {
      const { event, problem } = JSON.parse(text) as StreamLine<EventOf<"records.read">>;
      if (problem !== undefined) throw new Error(`the search failed: ${problem.message}`);
      if (event !== undefined) yield event;
    }
  }

  async #post(name: string, input: object): Promise<Response> {
    const request = { method: "POST", headers: { ...JSON_TYPE, ...this.#headers }, body: JSON.stringify(input) };
    const response = await fetch(`${this.#url}api/${name}`, request);
    if (!response.ok) throw new Error(`${name} failed: ${await response.text()}`);
    return response;
  }
}
