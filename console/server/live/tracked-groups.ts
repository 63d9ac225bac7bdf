import { type PartialSum, sumOf } from "#base/partial-sum.ts";
import type { GroupPosition } from "#protocol/lag.ts";
import type { GroupState } from "../../api/cluster-state.ts";
import { GROUP_ORDER } from "../../api/cluster-update.ts";
import { partOf, rounded, totalOf } from "./figures.ts";
import { kept, keptList } from "./identity.ts";
import type { TrackedTopics } from "./tracked-topic.ts";

export type ListedGroup = Pick<GroupState, "id" | "type" | "state">;

export interface TopicPositions {
  readonly topic: string;
  /** A negative offset means that there is none, unless `isUnknown`. */
  readonly partitions: readonly (GroupPosition & { readonly partition: number; readonly isUnknown?: boolean })[];
}

/** A group's offsets, or that the principal may not describe the group, or that the coordinator returned an error. */
export type GroupPositions = readonly TopicPositions[] | "denied" | "unavailable";

export interface GroupReading extends ListedGroup {
  /** Null if the offsets were not requested this time. */
  readonly positions: GroupPositions | null;
}

interface TrackedGroup {
  state: GroupState;
  listedAtMs: number;
  /** When the coordinator last returned offsets or denied them. */
  readAtMs: number;
  isDenied: boolean;
  /** For each of `state.topics`. */
  lags: readonly PartialSum[];
  /** Oldest first. */
  recent: { readonly atMs: number; readonly lagRecords: number }[];
}

const TREND_SPAN_MS = { min: 4000, max: 32_000 };
/** How long a group stays in the state without being listed, and its lag while other groups have their turn. */
const UNCONFIRMED_MS_MAX = 120_000;
/** Brokers log every denial. */
const DENIED_RETRY_MS = 300_000;
const NO_LAG = { topics: null, lagRecords: null, isLagPartial: false, lagTrend: null } as const;

/** The groups that a principal may list, with their lag. All times are monotonic. */
export class TrackedGroups {
  readonly #groups = new Map<string, TrackedGroup>();
  #states: readonly GroupState[] = [];

  /** By id. */
  get states(): readonly GroupState[] {
    return this.#states;
  }

  /** The lag of each group on each of its topics. */
  *lags(): Generator<{ group: string; topic: string; lag: PartialSum }> {
    for (const [group, { state, lags }] of this.#groups) {
      for (const [index, topic] of (state.topics ?? []).entries()) yield { group, topic, lag: lags[index]! };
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
      if (positions !== null && positions !== "unavailable") {
        Object.assign(group, { readAtMs: nowMs, isDenied: positions === "denied" });
      }
      const lag = lagOf(group, { positions, topics, nowMs });
      group.state = kept<GroupState>(group.state, { ...group.state, ...listed, ...lag });
    }
    const listedIds = new Set(readings.map(({ id }) => id));
    for (const [id, group] of this.#groups) {
      if (listedIds.has(id)) continue;
      if (isComplete || nowMs - group.listedAtMs > UNCONFIRMED_MS_MAX) this.#groups.delete(id);
      else {
        const lag = lagOf(group, { positions: "unavailable", topics, nowMs });
        group.state = kept<GroupState>(group.state, { ...group.state, ...lag });
      }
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

/** The changes of the group's state. Also records the lag in `group`, for the trend and the sampler. */
function lagOf(
  group: TrackedGroup,
  { positions, topics, nowMs }: { positions: GroupPositions | null; topics: TrackedTopics; nowMs: number },
): Partial<Pick<GroupState, keyof typeof NO_LAG>> {
  if (group.isDenied) return NO_LAG;
  if (positions === null && nowMs - group.readAtMs <= UNCONFIRMED_MS_MAX) return {};
  if (positions === null || typeof positions === "string") {
    Object.assign(group, { lags: group.lags.map(() => partOf(null)), recent: [] });
    return { lagRecords: null, isLagPartial: true, lagTrend: null };
  }
  const byTopic = new Map<string, PartialSum>();
  for (const { topic: name, partitions } of positions) {
    const topic = topics.get(name);
    if (topic === undefined) continue;
    const lags = partitions.flatMap((position) => {
      if (position.isUnknown === true) return [null];
      const partition = topic.partitions[position.partition];
      return partition === undefined || position.offset < 0 ? [] : [partition.lagAt(position)];
    });
    if (lags.length > 0) byTopic.set(topic.name, sumOf(lags));
  }
  const names = keptList(group.state.topics, [...byTopic.keys()].sort());
  group.lags = names.map((name) => byTopic.get(name)!);
  const { value, isPartial: isLagPartial } = totalOf(group.lags);
  const lagRecords = names.length === 0 ? null : value;
  // The first offsets for another topic are no trend.
  const isComparable = names === group.state.topics && !isLagPartial;
  group.recent = isComparable ? group.recent.filter(({ atMs }) => nowMs - atMs <= TREND_SPAN_MS.max) : [];
  if (lagRecords === null || isLagPartial) return { topics: names, lagRecords, isLagPartial, lagTrend: null };
  const [oldest, newest] = [group.recent[0], group.recent.at(-1)];
  if (newest === undefined || nowMs - newest.atMs >= 1000) group.recent.push({ atMs: nowMs, lagRecords });
  const hasTrend = oldest !== undefined && nowMs - oldest.atMs >= TREND_SPAN_MS.min;
  const lagTrend = hasTrend ? rounded(((lagRecords - oldest.lagRecords) * 1000) / (nowMs - oldest.atMs)) : null;
  return { topics: names, lagRecords, isLagPartial, lagTrend };
}
