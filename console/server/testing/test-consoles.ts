import { silent } from "#base/logging.ts";
import { isObject } from "#base/shape.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { directDial } from "../../../client/network/dial.ts";
import type { WebAssets } from "../assets/web-assets.ts";
import { type RunningConsole, startConsole } from "../console-server.ts";
import type { ConsoleOptions } from "../options.ts";
import type { Route, StreamContext } from "../route.ts";
import { ConsoleClient } from "./console-client.ts";

export const IDLE_TIMEOUT_MS = 600_000;
export const SCRIPT = "export const text = 'a script that compresses well, well, well';";

const ASSETS: WebAssets = {
  files: new Map([["main-1.js", Buffer.from(SCRIPT)]]),
  entries: { script: "main-1.js", style: "main-2.css", icon: "icon-3.svg" },
};

/** A route that is not part of the API. Only a stream's context has `send`. */
export const testRoute = (
  kind: Route["kind"],
  name: string,
  handle: (input: never, context: StreamContext<unknown>) => Promise<unknown>,
): Route => ({ kind, name, accepts: isObject, handle }) as Route;

/** A stream that sends one event and stays open. */
export const endless = testRoute("stream", "endless", async (_, { send, signal }) => {
  await send("first");
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
});

/** Consoles without a cluster, on one fake clock. */
export class TestConsoles {
  readonly clock = new FakeClock();
  /** Every log line of every level, as JSON. */
  readonly log: string[] = [];
  readonly #running: RunningConsole[] = [];

  async start(
    overrides: Partial<ConsoleOptions> = {},
    { routes = [], loadAssets = async () => ASSETS }: { routes?: Route[]; loadAssets?: () => Promise<WebAssets> } = {},
  ): Promise<RunningConsole> {
    const record = (...parts: unknown[]): void => void this.log.push(JSON.stringify(parts));
    const options: ConsoleOptions = {
      clusterName: "shop",
      version: "1.2.3",
      access: { brokers: ["127.0.0.1:0"], name: "shop", dial: directDial, security: {}, close() {} },
      authentication: { kind: "anonymous" },
      sampler: null,
      registry: null,
      isReadOnly: false,
      listen: { host: "127.0.0.1", port: 0 },
      tls: null,
      hosts: [],
      basePath: "/",
      idleTimeoutMs: IDLE_TIMEOUT_MS,
      commandOptions: [],
      logger: { ...silent, info: record, warn: record, error: record },
      ...overrides,
    };
    const running = await startConsole(options, { clock: this.clock, routes, loadAssets });
    this.#running.push(running);
    return running;
  }

  /** A client with a session of a new anonymous console. */
  async session(routes: Route[], overrides: Partial<ConsoleOptions> = {}): Promise<ConsoleClient> {
    const client = new ConsoleClient((await this.start(overrides, { routes })).url);
    await client.login({ kind: "anonymous" });
    return client;
  }

  async close(): Promise<void> {
    await Promise.all(this.#running.map((running) => running.close()));
  }
}
