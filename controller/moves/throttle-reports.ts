import type { Clock } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import { LEADER_RATE_KEY, REPLICAS_KEYS, type ThrottleDelay, type ThrottleStatus } from "#contract/throttles.ts";
import { partitionOf, type State } from "../machine/state.ts";

/** A leader repeats its report every two seconds while a throttle delays a follower. */
const REPORT_EXPIRY_MS = 5000;

/** The leaders' latest reports of the throttle keys that delay their followers. Only status uses them. */
export class ThrottleReports {
  readonly #clock: Clock;
  readonly #reports = new Map<BrokerId, { readonly atMs: number; readonly delays: readonly ThrottleDelay[] }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  onReport(leader: BrokerId, delays: readonly ThrottleDelay[]): void {
    this.#reports.set(leader, { atMs: this.#clock.monotonic(), delays });
  }

  /** One entry for each setting. A key that is set for all brokers is one setting. */
  status(state: State): ThrottleStatus[] {
    const delayed: ThrottleStatus[] = [];
    for (const [leader, { atMs, delays }] of this.#reports) {
      if (this.#clock.monotonic() - atMs > REPORT_EXPIRY_MS) this.#reports.delete(leader);
      else delayed.push(...delays.flatMap((delay) => statusOf(state, leader, delay) ?? []));
    }
    // Sorted, so that a message does not change with the order of the reports.
    const sorted = delayed.sort((a, b) => a.topic.localeCompare(b.topic) || a.partition - b.partition);
    const settings = Map.groupBy(sorted, ({ key, setFor, bytesPerSecond }) => `${key} ${setFor} ${bytesPerSecond}`);
    return Array.from(settings.values(), (same) => ({
      ...same[0]!,
      replicaCount: same.reduce((sum, { replicaCount }) => sum + replicaCount, 0),
      followers: [...new Set(same.flatMap(({ followers }) => followers))].sort((a, b) => a - b),
    }));
  }
}

/** Null if the metadata shows that the delay has ended since the report. */
function statusOf(state: State, leader: BrokerId, delay: ThrottleDelay): ThrottleStatus | null {
  const { key, bytesPerSecond, follower, partitionCount, partition } = delay;
  const topic = state.topics.get(delay.topicId);
  if (topic === undefined) return null;
  if (partitionCount === 1 && partitionOf(state, delay)?.isr.includes(follower) === true) return null;
  const broker = String(key === LEADER_RATE_KEY ? leader : follower);
  const isSetFor = (name: string): boolean => state.brokerConfigs.get(name)?.[key] !== undefined;
  const setFor = isSetFor(broker) ? broker : isSetFor("") ? "all" : null;
  if (setFor === null && state.staticConfig[key] === undefined) return null;
  return {
    key,
    bytesPerSecond,
    setFor,
    isListed: (topic.config[REPLICAS_KEYS[key]] ?? "") !== "",
    replicaCount: partitionCount,
    followers: [follower],
    topic: topic.name,
    partition,
  };
}
