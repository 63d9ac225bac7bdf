import { execFileSync } from "node:child_process";
import { closeSync, openSync, readdirSync, readFileSync, readSync } from "node:fs";
import { cpus, release, totalmem } from "node:os";

/** Ticks of utime and stime in /proc: USER_HZ, 100 on every Linux that Node runs on. */
const ticksPerSecond = 100;

function statOf(pid: number): string[] {
  const text = readFileSync(`/proc/${pid}/stat`, "utf8");
  return text.slice(text.lastIndexOf(")") + 2).split(" ");
}

/** User and system time that these processes have used since they began, in seconds. */
export function cpuSeconds(pids: readonly number[]): number {
  let ticks = 0;
  for (const pid of pids) {
    const fields = statOf(pid);
    ticks += Number(fields[11]) + Number(fields[12]);
  }
  return ticks / ticksPerSecond;
}

/** The CPU time of the threads that some processes have now, to the nanosecond, and cheap enough to read often. */
export class ThreadClock implements Disposable {
  readonly #files: readonly number[];
  readonly #timesNs: number[] = [];
  readonly #text = Buffer.alloc(64);

  constructor(pids: readonly number[]) {
    const threads = pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`));
    this.#files = threads.map((thread) => openSync(`${thread}/schedstat`, "r"));
  }

  microseconds(): number {
    const text = this.#text;
    for (const [index, file] of this.#files.entries()) {
      try {
        this.#timesNs[index] = Number.parseInt(text.toString("latin1", 0, readSync(file, text, 0, text.length, 0)), 10);
      } catch (error) {
        // A thread that has exited keeps its last time.
        if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
      }
    }
    return this.#timesNs.reduce((sum, timeNs) => sum + timeNs, 0) / 1000;
  }

  [Symbol.dispose](): void {
    for (const file of this.#files) closeSync(file);
  }
}

/** How often the threads of a process have slept and were woken. */
export const wakeUpsOf = (pid: number): number =>
  readdirSync(`/proc/${pid}/task`)
    .map((thread) => readFileSync(`/proc/${pid}/task/${thread}/status`, "utf8"))
    .reduce((sum, status) => sum + Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)![1]), 0);

/** Restricts this process, and the processes that it starts afterwards, to the last CPU that it may use. */
export function keepToOneCpu(): void {
  const cpu = /^Cpus_allowed_list:.*?(\d+)$/m.exec(readFileSync("/proc/self/status", "utf8"))![1]!;
  execFileSync("taskset", ["--all-tasks", "--pid", "--cpu-list", cpu, `${process.pid}`]);
}

/** Time that this machine's processors have had nothing to do since it was started, all together, in seconds. */
export function idleSeconds(): number {
  const [, , , , idle] = (readFileSync("/proc/stat", "utf8").split("\n", 1)[0] ?? "").split(/\s+/);
  return Number(idle) / ticksPerSecond;
}

/** Resident memory of a process in bytes. */
export function residentBytes(pid: number): number {
  const match = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"));
  if (match === null) throw new Error(`process ${pid} has no resident memory: it has exited`);
  return Number(match[1]) * 1024;
}

/** Files and sockets that a process has open. */
export const openFilesOf = (pid: number): number => readdirSync(`/proc/${pid}/fd`).length;

export const describeMachine = (): string =>
  `${cpus().length} × ${cpus()[0]?.model ?? "unknown processor"}, ` +
  `${Math.round(totalmem() / 2 ** 30)} GiB, Linux ${release()}, Node ${process.versions.node}`;

export const sleep = (delayMs: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, delayMs));

export const nowMs = (): number => performance.now();
