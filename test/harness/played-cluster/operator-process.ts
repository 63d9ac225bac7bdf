import type { ChildProcess } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import path from "node:path";
import type { Address } from "#ports/network.ts";
import { hasExited, killAtExit, spawnLogged } from "#testing/processes.ts";
import { cpuSeconds, residentBytes } from "../measurement/machine.ts";
import { applicationEntries } from "../../../tools/image/production-files.ts";
import { builtFiles } from "../../../package/files.ts";
import { OPERATOR_NODE_FLAGS } from "../../../operator/adapters/v8-settings.ts";

export const HOST = "127.0.0.1";

/**
 * Writes the programs of the image into a directory, and returns the operator's. Run from its sources, the
 * operator would also hold Node's compiler for TypeScript in memory.
 */
export async function buildOperator({ root, folder }: { root: string; folder: string }): Promise<string> {
  for (const entry of applicationEntries(root, await builtFiles(root))) {
    if (entry.content === undefined) continue;
    const file = path.join(folder, entry.path);
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, entry.content);
  }
  // Native libraries are not bundled, and the directory may be outside the checkout.
  symlinkSync(path.join(root, "node_modules"), path.join(folder, "node_modules"));
  return path.join(folder, "app/dist/operator-main.js");
}

export interface OperatorStart {
  /** Of its pod. */
  readonly name: string;
  readonly program: string;
  readonly port: number;
  /** Its log goes here. */
  readonly folder: string;
  /** For Node, besides those of every operator. */
  readonly flags: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

/** One operator as a process of this machine. */
export class OperatorProcess {
  readonly name: string;
  readonly address: Address;
  readonly logFile: string;
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;

  constructor({ name, program, port, folder, flags, environment }: OperatorStart) {
    this.name = name;
    this.address = { host: HOST, port };
    this.logFile = path.join(folder, `${name}.log`);
    const own = { POD_NAME: name, POD_UID: name, POD_IP: HOST, TIDEMARK_LISTEN_ON: String(port), TMPDIR: folder };
    const command = { file: process.execPath, args: [...OPERATOR_NODE_FLAGS, ...flags, program] };
    this.#child = spawnLogged(command, this.logFile, { cwd: folder, env: { ...own, ...environment } });
    killAtExit(this.#child);
    this.#ended = new Promise((resolve) => this.#child.once("exit", resolve));
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get isRunning(): boolean {
    return !hasExited(this.#child);
  }

  get cpuSeconds(): number {
    return cpuSeconds([this.pid]);
  }

  get residentBytes(): number {
    return residentBytes(this.pid);
  }

  /** The most resident memory since its start. */
  get peakBytes(): number {
    const status = readFileSync(`/proc/${this.#child.pid}/status`, "utf8");
    return Number(/^VmHWM:\s+(\d+) kB$/m.exec(status)?.[1]) * 1024;
  }

  get(page: string, headers: Record<string, string> = {}): Promise<Response> {
    return fetch(`http://${HOST}:${this.address.port}${page}`, { headers });
  }

  async end(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    this.#child.kill(signal);
    await this.#ended;
  }
}
