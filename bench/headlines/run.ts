import { once } from "node:events";
import { type Context, folderOf, messagesOf, note, type Pair, say } from "../figures/context.ts";
import { promptDeletion } from "../figures/topics.ts";
import { nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { digits } from "../report/report.ts";
import { isAlive, killClients, type Running, type System } from "../../test/harness/systems/system.ts";
import { defectOf } from "../measurement/disturbance.ts";
import { ATTEMPTS } from "../measurement/rounds.ts";
import { FULL_WARM_UP } from "../measurement/warm-up.ts";
import { FIGURES, type Measurements, noMeasurements, type Result } from "./result.ts";
import type { Stage, StageContext } from "./stage.ts";

/** The minimum warm-up of a new pair of clusters. */
export const FIRST_WARM_UP_MS = FULL_WARM_UP.kafkaMinimumMs + FULL_WARM_UP.tidemarkMinimumMs;
/** A warm-up may exceed its planned time by this much, because only a settled one can be published. */
const SETTLING_MS_MAX = FIRST_WARM_UP_MS;
/** A stage that is later than this is abandoned as hung. */
const OVERRUN_MS_MAX = SETTLING_MS_MAX + 180_000;
/** How long an abandoned stage may take to delete its topics. */
const CLEAN_UP_MS_MAX = 20_000;

const FULL = { runs: 5, warmUp: FULL_WARM_UP, backlogRecords: 1_000_000, oldBacklogMs: 600_000 };
const SMOKE = {
  ...FULL,
  runs: 1,
  warmUp: { roundMs: 2000, kafkaMinimumMs: 7000, tidemarkMinimumMs: 7000 },
  backlogRecords: 100_000,
  oldBacklogMs: 0,
};

/** Runs stages one after the other, and saves the result after every stage. `nowMs()` counts from the process start. */
export class HeadlineRun {
  readonly #base: Pick<Context, "systems" | "client">;
  readonly #result: Required<Result>;
  readonly #save: () => void;
  readonly #clusters = new Map<System, Running>();
  /** The stage that used the clusters last. */
  #last: Stage | undefined;
  #stageEndsAtMs = 0;

  constructor(base: Pick<Context, "systems" | "client">, result: Required<Result>, save: () => void) {
    this.#base = base;
    this.#result = result;
    this.#save = save;
  }

  /**
   * A stage that fails or hangs is noted in the result, and the next stage runs. The run ends before the first stage
   * whose planned duration would pass `untilMs`, and abandons a stage that still runs at that time.
   */
  async measure(stages: readonly Stage[], untilMs = Number.POSITIVE_INFINITY): Promise<void> {
    try {
      for (const stage of stages) {
        if (nowMs() + stage.seconds * 1000 > untilMs) return say(`no time is left for stage ${stage.name}`);
        say(`stage ${stage.name} starts at ${Math.round(nowMs() / 1000)} s`);
        await this.#stage(stage, untilMs).catch((error: unknown) => this.#fail(stage, error));
      }
    } finally {
      await this.#stopClusters();
    }
  }

  async #stopClusters(): Promise<void> {
    await Promise.all(Array.from(this.#clusters.values(), (running) => running.stop()));
    this.#clusters.clear();
  }

  #fail({ name }: Stage, error: unknown): void {
    const message = messagesOf(error).join(": ");
    say(`stage ${name} failed: ${message}`);
    this.#result.failures.push({ stage: name, error: message });
    this.#save();
  }

  async #stage(stage: Stage, untilMs: number): Promise<void> {
    this.#stageEndsAtMs = Math.max(this.#stageEndsAtMs, nowMs()) + stage.seconds * 1000;
    // A disturbed workload repeats its measured rounds.
    const hangsAtMs = this.#stageEndsAtMs + (ATTEMPTS - 1) * stage.measuredSeconds * 1000 + OVERRUN_MS_MAX;
    const limitMs = Math.min(hangsAtMs, untilMs) - nowMs();
    const signal = AbortSignal.timeout(Math.round(limitMs));
    if (stage.hasOwnClusters || stage.pair !== this.#last?.pair) await this.#stopClusters();
    this.#last = stage;
    const pairs = stage.hasOwnClusters ? [] : await this.#pairs();
    const measured = noMeasurements();
    const failureCount = this.#result.failures.length;
    const work = stage.run(this.#contextOf(stage, signal, measured), pairs);
    const overrun = once(signal, "abort").then(() => "overrun" as const);
    if ((await Promise.race([work, overrun])) !== "overrun") {
      // A resumed run forgets the failures, so it must repeat this stage.
      if (this.#result.failures.length > failureCount) throw new Error("a background task failed");
      const defect = this.#result.isSmokeTest ? undefined : defectOf(measured);
      return defect === undefined ? this.#keep(stage, measured) : say(`stage ${stage.name} is discarded: ${defect}`);
    }
    killClients();
    await Promise.race([work.catch(() => undefined), sleep(CLEAN_UP_MS_MAX)]);
    if (untilMs < hangsAtMs) return say(`no time is left to finish stage ${stage.name}`);
    throw new Error(`it did not end within ${Math.round(limitMs / 1000)} s`);
  }

  /** Only whole stages count, so that a resumed run never mixes the rounds of two pairs of clusters. */
  #keep({ name, pair }: Stage, measured: Required<Measurements>): void {
    const result = this.#result;
    if (pair === undefined) {
      Object.assign(result.figures, measured.figures);
      Object.assign(result.workloads, measured.workloads);
      result.warmUps.push(...measured.warmUps);
      result.disturbances.push(...measured.disturbances);
    } else result.otherPairs.push(measured);
    result.stages.push(name);
    this.#save();
  }

  /** The shared clusters. A cluster that has lost a process is replaced, and its warm-up starts again. */
  async #pairs(): Promise<Pair[]> {
    const options = { config: promptDeletion };
    const pairs: Pair[] = [];
    for (const system of this.#base.systems) {
      let running = this.#clusters.get(system);
      if (running?.pids.every(isAlive) !== true) {
        await running?.stop();
        running = await system.start(folderOf(system, options), options);
        this.#clusters.set(system, running);
      }
      pairs.push({ system, running });
    }
    return pairs;
  }

  #contextOf(stage: Stage, signal: AbortSignal, measured: Required<Measurements>): StageContext {
    const result = this.#result;
    const shortened = { clientWarmUpMs: Math.min(stage.times.clientWarmUpMs, 1000), windowMs: 2000 };
    const runs = result.isShort ? 3 : FULL.runs;
    let lastWorkload: string | undefined;
    return {
      ...this.#base,
      extent: result.isSmokeTest ? { ...SMOKE, ...shortened } : { ...FULL, ...stage.times, runs },
      signal,
      warmUpUntilMs: result.isSmokeTest ? 0 : this.#stageEndsAtMs - stage.measuredSeconds * 1000 + SETTLING_MS_MAX,
      onWarmUp: (warmUp) => {
        lastWorkload = warmUp.workload;
        measured.warmUps.push(warmUp);
      },
      onDisturbance: (disturbance) => void measured.disturbances.push(disturbance),
      record: (id, { system }, value) => {
        if (signal.aborted) return;
        const { figure, unit } = FIGURES[id];
        say(`${result.isSmokeTest ? "SMOKE TEST: " : ""}${system.name}: ${figure}: ${digits(value)} ${unit}`);
        measured.figures[id] ??= {};
        note(measured.figures[id], system.name, value);
        if (lastWorkload !== undefined && id !== "produceCold") measured.workloads[id] = lastWorkload;
      },
    };
  }
}
