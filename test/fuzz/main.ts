/*
 * node test/fuzz/main.ts [--seed N] [--inputs N] [--only TEXT]
 * The seeded property tests of all targets whose group or name contains TEXT. They run in a worker thread with a heap
 * limit, so that the main thread can name a target that hangs or exhausts the heap. fuzz.test.ts runs this program.
 */
import { inspect, parseArgs } from "node:util";
import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";

const HEAP_MEBIBYTES_MAX = 512;
const HANG_MS = 20_000;
const SHOWN_BYTES_MAX = 400;

interface Work {
  readonly seed: number;
  readonly inputs: number;
  readonly only: string;
  /** Counts the inputs. */
  readonly progress: Int32Array;
}

type Report = { readonly started: string } | { readonly failure: string } | { readonly isDone: true };

const print = (line: string): void => void process.stdout.write(`${line}\n`);

async function work({ seed, inputs, only, progress }: Work): Promise<void> {
  const [{ checkTarget }, { GROUPS }] = await Promise.all([import("./properties.ts"), import("./targets.ts")]);
  const report = (message: Report): void => parentPort?.postMessage(message);
  for (const [group, targetsOf] of Object.entries(GROUPS)) {
    for (const target of await targetsOf()) {
      if (!`${group}: ${target.name}`.includes(only)) continue;
      report({ started: target.name });
      const violation = await checkTarget(target, { seed, inputs, onInput: () => Atomics.add(progress, 0, 1) });
      if (violation === null) continue;
      const hex = Buffer.from(violation.input).toString("hex", 0, SHOWN_BYTES_MAX);
      report({ failure: `${inspect(violation.error)}\ninput of ${violation.input.length} bytes: ${hex}` });
    }
  }
  report({ isDone: true });
}

function supervise(): void {
  const text = { type: "string" } as const;
  const { values } = parseArgs({ options: { seed: text, inputs: text, only: text } });
  const [seed, inputs] = [Number(values.seed ?? 1), Number(values.inputs ?? 100)];
  const progress = new Int32Array(new SharedArrayBuffer(4));
  const data: Work = { seed, inputs, only: values.only ?? "", progress };
  const resourceLimits = { maxOldGenerationSizeMb: HEAP_MEBIBYTES_MAX };
  const worker = new Worker(import.meta.filename, { workerData: data, resourceLimits });
  let [current, targets, failures, lastProgress] = ["setup", 0, 0, -1];
  const fail = (reason: string): void => {
    failures++;
    print(`FAILED ${current}: ${reason}\nrepeat: --seed ${seed} --inputs ${inputs} --only '${current}'`);
  };
  const end = (reason?: string): never => {
    if (reason !== undefined) fail(reason);
    print(`fuzz: seed ${seed}, ${targets} targets, ${progress[0]} mutated inputs, ${failures} failures`);
    process.exit(failures === 0 && targets > 0 ? 0 : 1);
  };
  worker.on("message", (report: Report) => {
    if ("started" in report) [current, targets] = [report.started, targets + 1];
    else if ("failure" in report) fail(report.failure);
    else end();
  });
  worker.on("error", (error) => end(inspect(error)));
  worker.on("exit", () => end("a promise never settled"));
  setInterval(() => {
    if (progress[0] === lastProgress) end(`no progress for ${HANG_MS / 1000} s`);
    lastProgress = progress[0]!;
  }, HANG_MS);
}

if (isMainThread) supervise();
else await work(workerData as Work);
