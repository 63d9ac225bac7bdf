import type { GroupState } from "../../api/cluster-state.ts";
import { GROUP_ORDER } from "../../api/cluster-update.ts";
import { rounded, sumOfAll } from "./figures.ts";
import { kept, keptList } from "./identity.ts";
import type { TrackedTopics } from "./tracked-topic.ts";

export type ListedGroup = Pick<GroupState, "id" | "type" | "state">;

export interface TopicPositions {
  readonly topic: string;
  /** A negative offset means that there is none. `lag` is reported only for share groups, and may be −1. */
  readonly partitions: readonly { readonly partition: number; readonly offset: number; readonly lag?: number }[];
}

/** A group's offsets, or that the principal may not describe the group. */
export type GroupPositions = readonly TopicPositions[] | "denied";

export interface GroupReading extends ListedGroup {
  /** Null if the offsets were not requested this time, or the coordinator did not return them. */
  readonly positions: GroupPositions | null;
}

interface TrackedGroup {
  state: GroupState;
  listedAtMs: number;
  /** When the coordinator last returned offsets or denied them. */
  readAtMs: number;
  isDenied: boolean;
  /** For each of `state.topics`. */
  lags: readonly (number | null)[];
  /** Oldest first. */
  recent: { readonly atMs: number; readonly lagRecords: number }[];
}

const TREND_SPAN_MS = { min: 4000, max: 32_000 };
/** How long a group or its lag stays in the state without being confirmed. */
const UNCONFIRMED_MS_MAX = 120_000;
/** Brokers log every denial. */
const DENIED_RETRY_MS = 300_000;
const NO_LAG = { topics: null, lagRecords: null, lagTrend: null } as const;

/** The groups that a principal may list, with their lag. All times are monotonic. */
export class TrackedGroups {
  readonly #groups = new Map<string, TrackedGroup>();
  #states: readonly GroupState[] = [];

  /** By id. */
  get states(): readonly GroupState[] {
    return this.#states;
  }

  /** The lag of each group on each of its topics. */
  *lags(): Generator<{ group: string; topic: string; lagRecords: number | null }> {
    for (const [group, { state, lags }] of this.#groups) {
      for (const [index, topic] of (state.topics ?? []).entries()) yield { group, topic, lagRecords: lags[index]! };
    }
  }

  /** The groups whose offsets should be requested, those that have waited longest first. */
  due(listed: readonly ListedGroup[], nowMs: number): ListedGroup[] {
    const readAtMs = ({ id }: ListedGroup): number => this.#groups.get(id)?.readAtMs ?? -Number.MAX_VALUE;
    return listed
      .filter((group) => this.#groups.get(group.id)?.isDenied !== true || nowMs - readAtMs(group) >= DENIED_RETRY_MS)
      .sort((a, b) => readAtMs(a) - readAtMs(b));
  }

  /** @param options.isComplete  Every broker has listed its groups, so a group that is missing no longer exists. */
  apply(
    readings: readonly GroupReading[],
    { topics, isComplete, nowMs }: { topics: TrackedTopics; isComplete: boolean; nowMs: number },
  ): void {
    for (const { positions, ...listed } of readings) {
      const group = this.#groups.get(listed.id) ?? newGroup(listed);
      this.#groups.set(listed.id, group);
      group.listedAtMs = nowMs;
      if (positions !== null) Object.assign(group, { readAtMs: nowMs, isDenied: positions === "denied" });
      const isUnknown = group.isDenied || nowMs - group.readAtMs > UNCONFIRMED_MS_MAX;
      const lag = positions === null || positions === "denied" ? {} : lagOf(group, { positions, topics, nowMs });
      group.state = kept<GroupState>(group.state, { ...group.state, ...listed, ...(isUnknown ? NO_LAG : lag) });
    }
    const listedIds = new Set(readings.map(({ id }) => id));
    for (const [id, { listedAtMs }] of this.#groups) {
      if (!listedIds.has(id) && (isComplete || nowMs - listedAtMs > UNCONFIRMED_MS_MAX)) this.#groups.delete(id);
    }
    const states = Array.from(this.#groups.values(), ({ state }) => state).sort(GROUP_ORDER.compare);
    this.#states = keptList(this.#states, states);
  }
}

const newGroup = (listed: ListedGroup): TrackedGroup => ({
  state: { ...listed, ...NO_LAG },
  listedAtMs: 0,
  readAtMs: -Number.MAX_VALUE,
  isDenied: false,
  lags: [],
  recent: [],
});

/** Also records the lag in `group`, for the trend and the sampler. */
function lagOf(
  group: TrackedGroup,
  { positions, topics, nowMs }: { positions: readonly TopicPositions[]; topics: TrackedTopics; nowMs: number },
): Pick<GroupState, "topics" | "lagRecords" | "lagTrend"> {
  const byTopic = new Map<string, number | null>();
  for (const { topic: name, partitions } of positions) {
    const topic = topics.get(name);
    if (topic === undefined) continue;
    const lags = partitions.flatMap(({ partition: index, offset, lag = -1 }) => {
      const partition = topic.partitions[index];
      if (partition === undefined || offset < 0) return [];
      return [lag >= 0 ? lag : partition.recordsFrom(offset)];
    });
    if (lags.length > 0) byTopic.set(topic.name, sumOfAll(lags));
  }
  const names = keptList(group.state.topics, [...byTopic.keys()].sort());
  group.lags = names.map((name) => byTopic.get(name) ?? null);
  const lagRecords = sumOfAll(group.lags);
  // The first offsets for another topic are no trend.
  const isComparable = names === group.state.topics && lagRecords !== null;
  group.recent = isComparable ? group.recent.filter(({ atMs }) => nowMs - atMs <= TREND_SPAN_MS.max) : [];
  if (lagRecords === null) return { topics: names, lagRecords, lagTrend: null };
  const [oldest, newest] = [group.recent[0], group.recent.at(-1)];
  if (newest === undefined || nowMs - newest.atMs >= 1000) group.recent.push({ atMs: nowMs, lagRecords });
  const hasTrend = oldest !== undefined && nowMs - oldest.atMs >= TREND_SPAN_MS.min;
  const lagTrend = hasTrend ? rounded(((lagRecords - oldest.lagRecords) * 1000) / (nowMs - oldest.atMs)) : null;
  return { topics: names, lagRecords, lagTrend };
}
