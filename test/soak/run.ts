import { setTimeout as sleep } from "node:timers/promises";
import { cpuSeconds } from "../harness/measurement/machine.ts";
import { describeGrowth, type Growth, growthOf, isLeak, PERIODS, type Sample } from "./growth.ts";
import type { Subject } from "./subject.ts";

/** The short form continues while something grows: a leak persists, but a warm-up or a backlog ends. */
const SHORT_ROUNDS_MAX = 10;
/** Before each of the last rounds, so that entries with a lifetime stop growing on a fast machine too. */
const EXPIRY_PAUSE = { fromRound: 7, durationMs: 15_000 };
const LONG_SAMPLES = 16;
const WARM_UP_SHARE = 0.25;
/** The cycles continue even if the idle processes alone exceed their share of a core. */
const PAUSE_MS_MAX = 10_000;

export interface RunOptions {
  readonly record: (sample: Sample) => void;
  readonly print: (line: string) => void;
}

/** Alternates between the cycles and the samples of one subject. */
export class SoakRun {
  readonly #subject: Subject;
  readonly #options: RunOptions;
  readonly #samples: Sample[] = [];
  #cycles = 0;

  constructor(subject: Subject, options: RunOptions) {
    this.#subject = subject;
    this.#options = options;
  }

  /** Runs a number of cycles that does not depend on the speed of the machine. A leak must grow in every round. */
  async short(pauseMs = EXPIRY_PAUSE.durationMs): Promise<Growth[]> {
    let suspects: Set<string> | undefined;
    for (let round = 1; ; round++) {
      if (round >= EXPIRY_PAUSE.fromRound) await sleep(pauseMs);
      for (let n = 0; n < this.#subject.cyclesPerRound; n++) await this.#subject.cycle(this.#cycles++);
      await this.#sample();
      const growth = this.#judge(PERIODS).filter((one) => !isLeak(one) || (suspects?.has(one.measure) ?? true));
      if (round < PERIODS) continue;
      suspects = new Set(growth.filter(isLeak).map(({ measure }) => measure));
      if (round === SHORT_ROUNDS_MAX || suspects.size === 0) return growth;
    }
  }

  async long(durationMs: number): Promise<Growth[]> {
    const endMs = performance.now() + durationMs;
    for (;;) {
      const sampleMs = Math.min(endMs, performance.now() + durationMs / LONG_SAMPLES);
      for (let n = 0; n < this.#subject.cyclesPerRound || performance.now() < sampleMs; n++) {
        await this.#paced(() => this.#subject.cycle(this.#cycles++));
      }
      await this.#paced(() => this.#sample());
      const growth = this.#judge(Math.ceil(this.#samples.length * (1 - WARM_UP_SHARE)));
      if (performance.now() >= endMs && this.#samples.length > PERIODS) return growth;
      for (const one of growth.filter(isLeak)) this.#options.print(`  so far ${describeGrowth(one)}`);
    }
  }

  #cpuMs(): number {
    return cpuSeconds(this.#subject.pids()) * 1000;
  }

  async #paced(work: () => Promise<void>): Promise<void> {
    const [startMs, startCpuMs] = [performance.now(), this.#cpuMs()];
    await work();
    const limitMs = performance.now() + PAUSE_MS_MAX;
    const dueMs = (): number => startMs + (this.#cpuMs() - startCpuMs) / this.#subject.coreShare;
    while (performance.now() < Math.min(limitMs, dueMs())) await sleep(100);
  }

  async #sample(): Promise<void> {
    const sample = { cycles: this.#cycles, measures: await this.#subject.sample() };
    this.#samples.push(sample);
    this.#options.record(sample);
  }

  #judge(newestCount: number): Growth[] {
    const samples = this.#samples.slice(-newestCount);
    const growth = growthOf(samples, this.#subject.exceptions);
    const measured = Object.keys(samples.at(-1)!.measures).length;
    const verdict = samples.length < PERIODS ? "no verdict yet" : `${growth.filter(isLeak).length} grow`;
    const usedSeconds = Math.round(this.#cpuMs() / 1000);
    this.#options.print(`${this.#cycles} cycles, ${usedSeconds} s of CPU time, ${measured} measures, ${verdict}`);
    return growth;
  }
}
