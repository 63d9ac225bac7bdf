import { type ChildProcess, spawn } from "node:child_process";
import { closeSync } from "node:fs";
import path from "node:path";
import { fileURLToPath } from "node:url";
import { type Clock, every, type Timer } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { IDENTITY_FILE, readIdentity } from "../local/cluster-file.ts";
import { consoleFileIn } from "../local/console-files.ts";
import type { ConsoleStart, ConsoleStarted } from "../local/console-messages.ts";
import { boundLog, readText, removeFile, writeJson } from "../local/files.ts";
import { lineFor } from "../terminal/exit.ts";
import { childEnvironment, openToAppend } from "./child-process.ts";
import { LOCAL_HOST } from "./listener-plan.ts";

const PROGRAM = new URL("../console/up-main.ts", import.meta.url);
/** Above the first internal port: brokers that are added later get the ports in between. */
const PORT_DISTANCE = 200;
const RESTARTS_MAX = 3;
const RESTARTS_WINDOW_MS = 60_000;
const LOG_BYTES_MAX = 32 * 1024 * 1024;
const LOG_CHECK_MS = 5000;

interface ConsoleProcessOptions extends Pick<ConsoleStart, "data" | "registry" | "listen" | "publicUrl"> {
  readonly clock: Clock;
  readonly say: (line: string) => void;
  readonly onLogFile: (file: string) => void;
}

/** Runs the console of a local cluster in a child process. No method throws: the cluster does not need its console. */
export class ConsoleProcess {
  readonly #options: ConsoleProcessOptions;
  readonly #logFile: string;
  /** Not in `identity.json`, from which an older version would remove the port. */
  readonly #portFile: string;
  #child: ChildProcess | null = null;
  #whenGone: Promise<void> = Promise.resolve();
  #logCheck: Timer | null = null;
  #restartsAtMs: number[] = [];
  #isStopping = false;

  constructor(options: ConsoleProcessOptions) {
    this.#options = options;
    this.#logFile = path.join(options.data, "logs", "console.log");
    this.#portFile = path.join(options.data, "run", "console-port");
  }

  /** Returns at once. The address, or the reason for a failure, is printed later. */
  start(): void {
    if (this.#isStopping) return;
    this.#options.onLogFile(this.#logFile);
    try {
      this.#spawn(this.#request());
    } catch (error) {
      return this.#reportFailure(lineFor(error));
    }
    this.#logCheck ??= every(this.#options.clock, LOG_CHECK_MS, () => {
      ignoringErrors(() => boundLog(this.#logFile, LOG_BYTES_MAX));
    });
  }

  /** The console stores nothing, so it is killed. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#logCheck?.cancel();
    this.#child?.kill("SIGKILL");
    await this.#whenGone;
  }

  #request(): ConsoleStart {
    const { data, registry, listen, publicUrl } = this.#options;
    const file = path.join(data, IDENTITY_FILE);
    const identity = readIdentity(file);
    if (identity === null || identity === "unreadable") throw new TidemarkError("DISK_FAILED", `${file} is unreadable`);
    const { kafka, http, api, controller } = identity.ports;
    const kept = Number(readText(this.#portFile));
    return {
      data,
      registry,
      listen,
      publicUrl,
      clusterName: identity.name,
      brokers: kafka.map((port) => `${LOCAL_HOST}:${port}`),
      keptPort: Number.isInteger(kept) && kept > 0 && kept <= 65_535 ? kept : null,
      firstPort: Math.min(controller, ...http) + PORT_DISTANCE,
      reservedPorts: [...kafka, ...http, ...api, controller],
    };
  }

  #spawn(request: ConsoleStart): void {
    const log = openToAppend(this.#logFile);
    let child: ChildProcess;
    try {
      // In its own session, so that ctrl-C reaches only `tidemark up`.
      child = spawn(process.execPath, ["--disable-warning=ExperimentalWarning", fileURLToPath(PROGRAM)], {
        detached: true,
        windowsHide: true,
        env: childEnvironment(),
        stdio: ["ignore", log ?? "ignore", log ?? "ignore", "ipc"],
      });
    } finally {
      if (log !== null) closeSync(log);
    }
    let outcome: ConsoleStarted | null = null;
    child.once("message", (started: ConsoleStarted) => {
      outcome = started;
      if ("failure" in started) child.kill("SIGKILL");
      else this.#announce(started);
    });
    this.#child = child;
    this.#whenGone = new Promise<string>((resolve) => {
      child.on("error", (error) => resolve(`failed: ${error.message}`));
      child.once("exit", (code, signal) => resolve(signal ? `was killed by ${signal}` : `exited with code ${code}`));
    }).then((how) => this.#onGone(outcome, how));
    // If the message is lost, the process has exited, which is reported.
    if (child.connected) child.send(request, () => {});
  }

  #announce({ address, port }: { address: string; port: number }): void {
    if (this.#isStopping) return;
    ignoringErrors(() => writeJson(this.#portFile, port, { survivesPowerCut: false }));
    this.#options.say(`console ${address}`);
  }

  #onGone(outcome: ConsoleStarted | null, how: string): void {
    this.#child = null;
    ignoringErrors(() => removeFile(consoleFileIn(this.#options.data)));
    if (this.#isStopping) return;
    if (outcome === null) return this.#reportFailure(`it ${how}`);
    if ("failure" in outcome) return this.#reportFailure(outcome.failure);
    const nowMs = this.#options.clock.monotonic();
    this.#restartsAtMs = [...this.#restartsAtMs.filter((atMs) => nowMs - atMs < RESTARTS_WINDOW_MS), nowMs];
    const restarts = this.#restartsAtMs.length <= RESTARTS_MAX;
    const next = restarts ? "restarting it" : "it stays down, and the cluster keeps running";
    this.#options.say(`warning: the console ${how}; ${next} (log: ${this.#logFile})`);
    if (restarts) this.start();
  }

  #reportFailure(reason: string): void {
    this.#options.say(`warning: the console could not start: ${reason} (log: ${this.#logFile})`);
  }
}

/** For writes to the data directory. The cluster reports a full or failed disk itself. */
function ignoringErrors(write: () => void): void {
  try {
    write();
  } catch {
    // The console works without the file.
  }
}
