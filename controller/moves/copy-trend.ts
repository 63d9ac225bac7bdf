import type { BrokerId } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { moveThrottleOf, type ThrottleStatus } from "#contract/throttles.ts";

/** A leader sends a whole frame of up to this size, and then waits until its throttle has paid for the frame. */
const FRAME_BYTES = 1024 * 1024;

/** By partition key: the bytes that a replica has yet to copy; null until its leader has reported them. */
type MissingBytes = ReadonlyMap<string, number | null>;

interface SharedThrottle {
  readonly bytesPerSecond: number;
  /** How many frames the throttle may have to pay for between two frames to this broker. */
  readonly frames: number;
}

/**
 * The throttle of each broker whose copies are all throttled.
 * @param copying  The reassignments that wait for each broker.
 */
export function sharedThrottles(
  copying: ReadonlyMap<BrokerId, readonly PartitionRow[]>,
  keys: readonly ThrottleStatus[],
): Map<BrokerId, SharedThrottle> {
  const throttles = new Map<BrokerId, SharedThrottle>();
  const byLeader = Map.groupBy([...copying.values()].flat(), ({ leader }) => leader);
  for (const [broker, rows] of copying) {
    const keyRate = Math.min(...keys.flatMap((key) => (key.followers.includes(broker) ? key.bytesPerSecond : [])));
    const moveRate = rows.reduce((most, row) => Math.max(most, moveThrottleOf(row) ?? Number.POSITIVE_INFINITY), 0);
    const bytesPerSecond = Math.min(keyRate, moveRate);
    if (bytesPerSecond === 0 || bytesPerSecond === Number.POSITIVE_INFINITY) continue;
    // All copies from a leader share its rate, and all leaders share a follower's rate.
    const leaders = new Set(rows.map(({ leader }) => leader));
    const sharing = [...leaders].flatMap((leader) => byLeader.get(leader)!);
    const copies = sharing.reduce((sum, { adding }) => sum + Math.max(1, adding.length), 0);
    throttles.set(broker, { bytesPerSecond, frames: leaders.size + copies - rows.length });
  }
  return throttles;
}

/**
 * Whether the copies to one broker gain on their leaders. They share the broker's bandwidth and throttle, so one of
 * them may wait while another progresses.
 */
export class CopyTrend {
  #missing: MissingBytes = new Map();
  #gainedAtMs: number;
  /** The change of the missing bytes since `#gainedAtMs`. */
  #growthBytes = 0;
  /** Whether the latest gain was smaller than the growth before it. */
  #isFallingBehind = false;

  constructor(nowMs: number) {
    this.#gainedAtMs = nowMs;
  }

  /** Records a sample. Returns whether the copies progress, or only wait for their throttle. */
  observe(missing: MissingBytes, throttle: SharedThrottle | null, nowMs: number): boolean {
    let hasCompleted = false;
    let hasGained = false;
    for (const [key, before] of this.#missing) {
      const bytes = missing.get(key);
      if (bytes === undefined) hasCompleted = true;
      else if (bytes !== null && before !== null) {
        hasGained ||= bytes < before;
        this.#growthBytes += bytes - before;
      }
    }
    this.#missing = missing;
    if (hasCompleted || hasGained) {
      this.#isFallingBehind = throttle !== null && !hasCompleted && this.#growthBytes >= 0;
      this.#gainedAtMs = nowMs;
      this.#growthBytes = 0;
      return !this.#isFallingBehind;
    }
    if (throttle === null || this.#isFallingBehind) return false;
    const allowedBytes = (throttle.bytesPerSecond * (nowMs - this.#gainedAtMs)) / 1000;
    return this.#growthBytes <= allowedBytes && allowedBytes < throttle.frames * FRAME_BYTES;
  }
}
