import type { ClusterEvent, EventEffect } from "#contract/cluster-events.ts";
import { CAUSES, EFFECTS, type Kind, type Severity } from "./event-wording.ts";

/** Consecutive events with one cause, in words. */
interface TimelineItem {
  /** That of the first event, so it stays the same while further events are merged. Equal on all brokers. */
  readonly id: string;
  readonly atMs: number;
  readonly kind: Kind;
  readonly severity: Severity;
  /** "The session of broker 2 timed out". */
  readonly cause: string;
  /** "12 partitions elected a new leader; 36 partitions lost an in-sync replica". */
  readonly effect: string;
  /** At most `LISTED_MAX` partitions. */
  readonly partitions: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
}

type Run = [ClusterEvent, ...ClusterEvent[]];

/** A shutdown or a catch-up takes many commits. A longer pause between them starts a new item. */
const PAUSE_MS_MAX = 5000;
/** A cause that keeps repeating must not sink below newer items. */
const RUN_MS_MAX = 60_000;
const LISTED_MAX = 2000;
const SEVERITIES: readonly Severity[] = ["info", "warning", "error"];

/**
 * Merges events that have the same cause, and words them.
 * @param events  oldest first.
 * @returns the items, newest first.
 */
export function timelineOf(events: readonly ClusterEvent[]): TimelineItem[] {
  return runsOf(events).map(itemOf).toReversed();
}

function runsOf(events: readonly ClusterEvent[]): Run[] {
  const runs: Run[] = [];
  const open = new Map<string, Run>();
  for (const event of events) {
    const key = `${event.cause} ${event.brokers.join()}`;
    for (const [other, [first]] of open)
      if (interrupts(event, first) || event.atMs - first.atMs > RUN_MS_MAX) open.delete(other);
    const run = open.get(key);
    if (run !== undefined && event.atMs - run.at(-1)!.atMs <= PAUSE_MS_MAX) run.push(event);
    else {
      const started: Run = [event];
      runs.push(started);
      open.set(key, started);
    }
  }
  return runs;
}

/** A broker that fails, restarts and fails again within seconds gets three items, and so does a recreated topic. */
function interrupts({ cause, brokers, isClusterWide }: ClusterEvent, earlier: ClusterEvent): boolean {
  if (earlier.cause === cause) return false;
  if (isClusterWide) return earlier.brokers.some((broker) => brokers.includes(broker));
  return cause.startsWith("topic-") && earlier.cause.startsWith("topic-");
}

function itemOf(run: Run): TimelineItem {
  const [{ controllerEpoch, atMs, cause, brokers }] = run;
  const wording = Object.hasOwn(CAUSES, cause) ? CAUSES[cause] : null;
  const affected = new Map<EventEffect, Map<string, Set<number>>>();
  const listed = new Map<string, Set<number>>();
  for (const { topic, effect, partitions } of run.flatMap(({ changes }) => changes)) {
    if (!affected.has(effect)) affected.set(effect, new Map());
    addTo(affected.get(effect)!, topic, partitions);
    addTo(listed, topic, partitions);
  }
  const effects = (Object.keys(EFFECTS) as EventEffect[]).filter((effect) => affected.has(effect));
  const phrases = effects.map((effect) => EFFECTS[effect].text(subjectOf(affected.get(effect)!, cause)));
  for (const [code, topics] of affected) {
    if (!Object.hasOwn(EFFECTS, code)) phrases.push(`${subjectOf(topics, cause).text}: ${code.replaceAll("-", " ")}`);
  }
  if (run.some(({ isPartial }) => isPartial)) phrases.push("further changes were not recorded");
  const severities = [wording?.severity ?? "info", ...effects.map((effect) => EFFECTS[effect].severity)];
  const effect = phrases.join("; ") || "No partition changed";
  return {
    id: `${controllerEpoch}-${atMs}`,
    atMs,
    kind: wording?.kind ?? "broker",
    severity: SEVERITIES.findLast((severity) => severities.includes(severity))!,
    cause: capitalized(wording?.text(brokersText(brokers)) ?? cause.replaceAll("-", " ")),
    effect,
    partitions: firstOf(listed),
  };
}

function addTo(topics: Map<string, Set<number>>, topic: string, partitions: readonly number[]): void {
  const known = topics.get(topic) ?? new Set();
  for (const partition of partitions) known.add(partition);
  topics.set(topic, known);
}

/** "orders-3", "4 partitions of orders", "12 partitions"; for whole topics "orders" or "3 topics". */
function subjectOf(topics: Map<string, Set<number>>, cause: string): { text: string; isPlural: boolean } {
  const count = topics.values().reduce((sum, { size }) => sum + size, 0);
  const [name, partitions] = topics.entries().next().value!;
  const counted = (n: number, noun: string): string => `${n.toLocaleString("en-US")} ${noun}s`;
  if (count === 0 || cause === "topic-created" || cause === "topic-deleted") {
    return { text: topics.size === 1 ? name : counted(topics.size, "topic"), isPlural: topics.size > 1 };
  }
  if (count === 1) return { text: `${name}-${[...partitions].join()}`, isPlural: false };
  return { text: counted(count, "partition") + (topics.size === 1 ? ` of ${name}` : ""), isPlural: true };
}

function brokersText(brokers: readonly number[]): string {
  if (brokers.length <= 1) return brokers.length === 0 ? "a broker" : `broker ${brokers[0]}`;
  return `brokers ${brokers.slice(0, -1).join(", ")} and ${brokers.at(-1)}`;
}

const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

function firstOf(topics: Map<string, Set<number>>): TimelineItem["partitions"] {
  const listed: { topic: string; partitions: number[] }[] = [];
  let left = LISTED_MAX;
  for (const [topic, all] of topics) {
    if (left <= 0) break;
    listed.push({ topic, partitions: [...all].sort((a, b) => a - b).slice(0, left) });
    left -= Math.max(1, all.size);
  }
  return listed;
}
