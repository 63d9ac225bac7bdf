// Random sequences of routine operations on the simulated operator. SEEDS=7 or SEEDS=1-500 selects other seeds.
import { inspect } from "node:util";
import { expect, test } from "@jest/globals";
import { seededRandom } from "#base/testing/seeded-random.ts";
import { sampleCount } from "#testing/sample.ts";
import { isReassigning, targetOf } from "../../controller/machine/reassignment.ts";
import { topicByName } from "../../controller/machine/state.ts";
import { topicNameOf } from "../../operator/reconcilers/topic/topic-plan.ts";
import { HostedWorld } from "./hosted-world.ts";
import { BROKERS_MAX, RoutineSteps } from "./routine-steps.ts";
import { SafetyMargins } from "./safety-margins.ts";

const [FIRST_SEED = 1, LAST_SEED = FIRST_SEED] = (process.env["SEEDS"] ?? `1-${sampleCount(16)}`)
  .split("-")
  .map(Number);
const STEP_COUNT = 10;
const IDLE_WITHIN_S = 120;

/** What is left to do of the requests so far; null if the cluster is idle. */
function unfinished(world: HostedWorld, { replicas, topics, rows }: RoutineSteps): string | null {
  const { state } = world.metadata;
  const moving = rows.find((row) => isReassigning(row) || row.removed.length > 0);
  if (moving !== undefined) return `a reassignment is running: ${JSON.stringify(moving)}`;
  if (rows.some(({ moveThrottle }) => moveThrottle !== undefined)) return "a throttle has outlived its move";
  // A scale-down below a replication factor is rejected, and may keep a Topic from getting its replicas.
  const isBlocked = rows.some((row) => row.replicas.length > replicas);
  if (state.brokers.size !== replicas && !isBlocked) return `${state.brokers.size} brokers instead of ${replicas}`;
  for (const topic of topics) {
    const { replicationFactor } = topic.spec;
    const row = topicByName(state, topicNameOf(topic));
    if (row === null && (replicationFactor ?? 1) > replicas) continue;
    if (row === null || row.owner?.uid !== topic.metadata.uid) return `Topic ${topic.metadata.name} has no topic`;
    if (replicationFactor === undefined) continue;
    const isDue = (factor: number): boolean =>
      factor > replicationFactor || (factor < replicationFactor && replicationFactor <= replicas);
    if (state.partitions.get(row.topicId)!.some((one) => isDue(targetOf(one).length)))
      return `${row.name} lacks replication factor ${replicationFactor}`;
  }
  return null;
}

async function untilIdle(world: HostedWorld, steps: RoutineSteps, margins: SafetyMargins): Promise<void> {
  for (let seconds = 0; margins.violations.length === 0; seconds++) {
    await world.pass(1000);
    const left = unfinished(world, steps);
    if (left === null) return margins.onIdle();
    if (seconds === IDLE_WITHIN_S) margins.violations.push(`after ${IDLE_WITHIN_S} s: ${left}`);
  }
}

/**
 * @param log  receives the description of each step.
 * @returns the first violation.
 */
async function run(seed: number, log: string[]): Promise<string | undefined> {
  const world = new HostedWorld();
  const margins = new SafetyMargins();
  const steps = new RoutineSteps(world, { margins, random: seededRandom(seed) });
  world.metadata.onCommit = (_version, _changes, state) => margins.onCommit(state);
  world.brokers.copyMs = ({ moveThrottle }) => (moveThrottle === undefined ? 750 : 4000);
  const replicas = steps.upTo(BROKERS_MAX - 1);
  // The default delay would outlast the run.
  await world.start({ replicas, topicDeletionDelay: seed % 2 === 0 ? "0s" : "5s" });
  log.push(`start ${replicas} brokers`, await steps.createOffsetsTopic(), await steps.createTopic());
  await untilIdle(world, steps, margins);
  for (let count = 0; count < STEP_COUNT && margins.violations.length === 0; count++) {
    log.push(await steps.any());
    // Most steps begin while earlier ones are still running.
    const waitMs = steps.pick([0, 250, 1000, null]);
    log.push(waitMs === null ? "  wait until idle" : `  wait ${waitMs} ms`);
    await (waitMs === null ? untilIdle(world, steps, margins) : world.pass(waitMs));
  }
  await untilIdle(world, steps, margins);
  await world.stop();
  return margins.violations[0];
}

const seeds = Array.from({ length: LAST_SEED - FIRST_SEED + 1 }, (_, index) => FIRST_SEED + index);

test.each(seeds)("seed %i: no step deletes records or lowers fault tolerance, unless it asks to", async (seed) => {
  const log: string[] = [];
  const violation = await run(seed, log).catch((error: unknown) => inspect(error));
  const repeat = `To repeat: SEEDS=${seed} make test T=test/operations`;
  expect(violation === undefined ? [] : [violation, repeat, ...log]).toEqual([]);
});
