import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import path from "node:path";
import { hasExited, killAtExit, spawnLogged } from "#testing/processes.ts";
import { until } from "#testing/until.ts";

const START_MS_MAX = 60_000;

export interface ServerOptions {
  readonly directory: string;
  /** Default: loopback. */
  readonly host?: string;
  readonly port: number;
  readonly program: string;
  readonly args: readonly string[];
}

/** The process of an object store. It is killed when this process exits. */
export class ServerProcess {
  readonly #options: ServerOptions;
  #process: ChildProcess | null = null;

  constructor(options: ServerOptions) {
    this.#options = options;
  }

  get pid(): number | undefined {
    return this.#process?.pid;
  }

  /** `isReady` is retried, also after an error. */
  protected async launch(variables: NodeJS.ProcessEnv, isReady: () => Promise<boolean>): Promise<void> {
    const { directory, program, args } = this.#options;
    const logFile = path.join(directory, "server.log");
    const env = { ...variables, PATH: process.env["PATH"] };
    const server = spawnLogged({ file: program, args }, logFile, { cwd: directory, env });
    this.#process = server;
    killAtExit(server);
    const wait = { limitMs: START_MS_MAX, retriesErrors: true, hasExited: () => server.exitCode !== null };
    try {
      await until(`${program} starts (see ${logFile})`, isReady, wait);
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  pause(): void {
    this.#process?.kill("SIGSTOP");
  }

  resume(): void {
    this.#process?.kill("SIGCONT");
  }

  /** SIGTERM lets the server sync the objects that it has acknowledged. Use the default if the data is discarded. */
  async stop(signal: "SIGKILL" | "SIGTERM" = "SIGKILL"): Promise<void> {
    const server = this.#process;
    if (server === null || hasExited(server)) return;
    server.kill(signal);
    server.kill("SIGCONT");
    await once(server, "exit");
  }
}
