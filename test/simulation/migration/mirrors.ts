import { isTidemarkError } from "#base/errors.ts";
import type { Logger } from "#base/logging.ts";
import { runMirror } from "../../../mirror/mirror.ts";
import type { SimulatedProcess } from "../world/process.ts";
import type { SeededRandom } from "../../harness/random.ts";
import { ResponseFaults } from "./response-faults.ts";
import { untilDone } from "./retries.ts";
import type { World } from "./world.ts";

const RESTART_MS = 1000;
/** These groups keep committing in the source, which would prevent a promotion. */
const ACCEPTED = ["group:moving-*"];

/** Runs the real mirror, one process for each shard, and kills, pauses and duplicates the processes. */
export class Mirrors {
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #responses: ResponseFaults;
  readonly #shards: SimulatedProcess[] = [];
  #promote: readonly string[] = [];

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random.split("mirrors");
    this.#responses = new ResponseFaults(world);
  }

  start(): void {
    for (let index = 0; index < this.#world.plan.shardCount; index++) this.#startShard(index);
    this.#responses.start();
    this.#world.repeatFault(this.#random, this.#random.pick([8000, 20_000]), () => this.#causeFault());
  }

  /** Restarts the processes with new settings, as the operator does. */
  declarePromotion(topics: readonly string[]): void {
    this.#promote = topics;
    for (const [index, process] of this.#shards.entries()) {
      process.end();
      this.#startShard(index);
    }
  }

  #startShard(index: number): void {
    if (this.#shards[index]?.isAlive) return;
    this.#shards[index] = this.#world.spawn(`mirror-${index}`, (process) => this.#run(process, index));
  }

  #causeFault(): void {
    const [world, random] = [this.#world, this.#random];
    const index = random.below(this.#shards.length);
    const shard = this.#shards[index]!;
    const kind = random.pick(["mirrorCrashes", "mirrorPauses", "duplicateMirrors"] as const);
    const durationMs = random.between(50, random.pick([1000, 10_000]));
    world.counts[kind]++;
    world.say(`fault ${kind} of shard ${index} for ${durationMs} ms`);
    if (kind === "mirrorCrashes") {
      shard.end();
      world.after(durationMs, () => this.#startShard(index));
    } else if (kind === "mirrorPauses") {
      shard.pause();
      world.after(durationMs, () => shard.resume());
    } else {
      const duplicate = world.spawn("duplicate", (process) => this.#run(process, index));
      world.after(2 * durationMs, () => duplicate.end());
    }
  }

  async #run(process: SimulatedProcess, index: number): Promise<void> {
    const world = this.#world;
    const log: Logger["info"] = (message, fields) => world.say(`${process.name} ${message} ${JSON.stringify(fields)}`);
    const source = world.source.adminOf(process, this.#responses.filter);
    const { clusterId } = await untilDone(source, (kafka) => kafka.metadata([]));
    const selection = { topics: ["*"], groups: ["*"], copiesAcls: false, promote: this.#promote };
    try {
      await runMirror({
        settings: {
          ...selection,
          accepted: ACCEPTED,
          shard: { index, count: world.plan.shardCount },
          bytesPerSecond: null,
        },
        source,
        sourceClusterId: clusterId ?? "",
        target: world.target.adminOf(process),
        registries: null,
        clock: process.clock,
        logger: { debug: log, info: log, warn: log, error: log },
        signal: new AbortController().signal,
      });
    } catch (error) {
      // The process exits if it cannot reach a cluster at its start.
      if (!isTidemarkError(error) || !error.isRetriable) throw error;
      log("exits", { error: error.message });
      process.end();
      world.after(RESTART_MS, () => this.#startShard(index));
    }
  }
}
