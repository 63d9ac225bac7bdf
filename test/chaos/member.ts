import type { ChildProcess } from "node:child_process";
import type { Address } from "#ports/network.ts";
import { spawnLogged } from "#testing/processes.ts";
import { until } from "#testing/until.ts";
import { incarnationAt } from "../../cli/local/controller-client.ts";
import type { Command } from "../harness/program.ts";
import { pause } from "../harness/histories/faults.ts";

/** The kernel kills the program when this process exits, even by SIGKILL. */
export const tiedToThisProcess = ({ file, args, ...rest }: Command): Command => ({
  ...rest,
  file: "setpriv",
  args: ["--pdeathsig", "KILL", file, ...args],
});

export interface MemberOptions {
  readonly name: string;
  readonly command: Command;
  readonly directory: string;
  readonly logFile: string;
  readonly http: Address;
  readonly note: (event: string) => void;
  /** The process exited without a signal from the run, or did not stop cleanly. */
  readonly onFailure: (reason: string) => void;
}

export type StopSignal = "SIGKILL" | "SIGTERM";

const STOP_MS_MAX = 60_000;

/** A broker or the controller, across restarts. Faults of one member wait for each other. */
export class Member {
  readonly options: MemberOptions;
  #child: ChildProcess | null = null;
  #whenExited: Promise<number | null> = Promise.resolve(0);
  #isStopping = false;
  #queue: Promise<void> = Promise.resolve();

  constructor(options: MemberOptions) {
    this.options = options;
  }

  /** Null while the process is down. */
  get pid(): number | null {
    return this.#child?.pid ?? null;
  }

  /** @param command  replaces the member's own command until the next start. */
  start(command = this.options.command): void {
    const { name, logFile, note, onFailure } = this.options;
    const { file, args, env } = tiedToThisProcess(command);
    const child = spawnLogged({ file, args }, logFile, { env: { ...process.env, ...env }, detached: true });
    note(`${name} started with pid ${child.pid}`);
    this.#child = child;
    this.#isStopping = false;
    child.once("error", (error) => onFailure(`${name} cannot be started: ${error.message}`));
    this.#whenExited = new Promise((resolve) => {
      child.once("exit", (code, signal) => {
        this.#child = null;
        if (!this.#isStopping) onFailure(`${name} exited unexpectedly with ${signal ?? `code ${code}`}`);
        resolve(code);
      });
    });
  }

  async stop(signal: StopSignal): Promise<void> {
    const { name, note, onFailure } = this.options;
    note(`${name} gets ${signal}`);
    this.#isStopping = true;
    this.#child?.kill(signal);
    const timer = setTimeout(() => onFailure(`${name} did not stop within ${STOP_MS_MAX / 1000} s`), STOP_MS_MAX);
    const code = await this.#whenExited;
    clearTimeout(timer);
    if (signal === "SIGTERM" && code !== 0) onFailure(`${name} exited with code ${code} after SIGTERM`);
  }

  restart(signal: StopSignal, whileDown: () => void | Promise<void> = () => {}): Promise<void> {
    return this.#enqueue(async () => {
      // SIGTERM kills a process that has not installed its handler yet.
      if (signal === "SIGTERM") await this.untilListening();
      await this.stop(signal);
      await whileDown();
      this.start();
    });
  }

  pause(durationMs: number): Promise<void> {
    return this.#enqueue(() => {
      this.options.note(`${this.options.name} paused for ${durationMs} ms`);
      return pause((signal) => this.#child?.kill(signal), durationMs);
    });
  }

  /** Null while the process does not respond. */
  incarnation(): Promise<string | null> {
    const { host, port } = this.options.http;
    return incarnationAt(`http://${host}:${port}`, 1000);
  }

  untilListening(): Promise<true> {
    return until(`${this.options.name} responds`, async () => (await this.incarnation()) !== null);
  }

  #enqueue(fault: () => Promise<void>): Promise<void> {
    this.#queue = this.#queue.then(fault);
    return this.#queue;
  }
}
