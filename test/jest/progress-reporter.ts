import { mkdirSync, writeFileSync, writeSync } from "node:fs";
import path from "node:path";

const PROGRESS_INTERVAL_MS = 10_000;
const CPU_TIMES_FILE = ".cache/test-cpu-times.txt";

/** The part of Jest's result of one test file that is used here. */
interface FileResult {
  readonly testFilePath: string;
  /** Added by runner.ts, unless the file could not run. */
  readonly cpuMs?: number;
  readonly failureMessage?: string | null;
  readonly console?: readonly { readonly message: string }[];
}

/** The part of Jest's running totals that is used here. */
interface RunResults {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly numRuntimeErrorTestSuites: number;
  readonly numTotalTestSuites: number;
  readonly startTime: number;
}

interface FileTime {
  readonly name: string;
  readonly cpuMs: number;
}

function writeCpuTimes(files: readonly FileTime[]): void {
  const total = { name: "total", cpuMs: files.reduce((sum, { cpuMs }) => sum + cpuMs, 0) };
  const rows = [total, ...files.toSorted((a, b) => b.cpuMs - a.cpuMs)];
  const lines = rows.map(({ name, cpuMs }) => `${(cpuMs / 1000).toFixed(2).padStart(8)} s  ${name}\n`);
  mkdirSync(path.dirname(CPU_TIMES_FILE), { recursive: true });
  writeFileSync(CPU_TIMES_FILE, lines.join(""));
}

const secondsOf = ({ startTime }: RunResults): string => ((Date.now() - startTime) / 1000).toFixed(1);

/** Prints progress, failures and the console output of tests. The last line has the totals, for programs to read. */
export default class ProgressReporter {
  readonly #finishedFiles: FileTime[] = [];
  #lastProgressMs = Date.now();

  onTestFileResult(_test: unknown, file: FileResult, results: RunResults): void {
    const name = path.relative(process.cwd(), file.testFilePath);
    for (const { message } of file.console ?? []) process.stderr.write(`${name}: ${message}\n`);
    if (typeof file.failureMessage === "string") process.stderr.write(`FAIL ${name}\n${file.failureMessage}\n`);
    this.#finishedFiles.push({ name, cpuMs: file.cpuMs ?? 0 });
    if (Date.now() - this.#lastProgressMs < PROGRESS_INTERVAL_MS) return;
    this.#lastProgressMs = Date.now();
    const finished = this.#finishedFiles.length;
    process.stderr.write(`${finished} of ${results.numTotalTestSuites} files, ${secondsOf(results)} s\n`);
  }

  onRunComplete(_contexts: unknown, results: RunResults): void {
    writeCpuTimes(this.#finishedFiles);
    const broken = results.numRuntimeErrorTestSuites;
    const note = broken > 0 ? ` (${broken} files could not run)` : "";
    const counts = `${results.numPassedTests} passed, ${results.numFailedTests + broken} failed${note}`;
    const line = `${counts} in ${results.numTotalTestSuites} files, ${secondsOf(results)} s\n`;
    // Jest writes its own summary after the reporters: only at the very end is this the last line.
    process.on("exit", () => writeSync(1, line));
  }
}
