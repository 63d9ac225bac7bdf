import { DEFAULT_BALANCING, type MoveOptions } from "#contract/balancing.ts";
import type { SeededRandom } from "../../harness/random.ts";

export const COOLDOWN_MS = 6000;
/** Of the seeds with outages and without an obstacle. */
const LAST_COPY_SHARE = 0.7;

export const obstacles = [
  "disabled",
  "paused",
  "excluded",
  "fullDisk",
  "halfDown",
  "sharedNode",
  "noLeader",
  "manualMove",
  "rolling",
] as const;
/** A circumstance in which some automatic moves must not start. */
export type Obstacle = (typeof obstacles)[number];

export interface HealingPlan {
  readonly obstacle: Obstacle | null;
  /** `replica.reassign.after.ms`, unless healing is disabled. */
  readonly afterMs: number;
  /** By broker. A machine is both the broker's node and its rack. */
  readonly machineOf: readonly number[];
  readonly moves: MoveOptions;
  /** One broker is lost, just as the others lose power. It returns with records that forced elections have dropped. */
  readonly losesLastCopy: boolean;
}

export function healingPlanOf(random: SeededRandom, { hasOutages = false }: { hasOutages?: boolean }): HealingPlan {
  const obstacle = random.chance(0.6) ? random.pick(obstacles) : null;
  const isLarge = obstacle === "halfDown" || obstacle === "noLeader" || obstacle === "manualMove";
  const brokerCount = obstacle === "fullDisk" ? 4 : isLarge ? 6 : random.pick([4, 4, 5, 6]);
  const balancing = {
    ...DEFAULT_BALANCING,
    isEnabled: obstacle === "rolling" || random.chance(0.3),
    excludedTopics: obstacle === "excluded" ? ["orders"] : [],
    cooldownMs: COOLDOWN_MS,
  };
  return {
    obstacle,
    afterMs: random.pick([1500, 3000, 5000]),
    machineOf: Array.from({ length: brokerCount }, (_, id) => (obstacle === "sharedNode" ? id % 3 : id)),
    moves: { balancing, isPaused: obstacle === "paused", isRolling: obstacle === "rolling" },
    losesLastCopy: hasOutages && obstacle === null && random.split("last copy").chance(LAST_COPY_SHARE),
  };
}
