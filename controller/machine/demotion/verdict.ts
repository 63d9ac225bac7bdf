/* Decides from the brokers' waits which broker is degraded (docs/concepts/demotion.md). */
import type { BrokerId } from "#base/ids.ts";
import { HEARTBEAT_INTERVAL_MS } from "#contract/control.ts";
import type { DemotionObstacle, Evidence } from "#contract/demotion.ts";
import { OUTLIER_FACTOR, type WaitReport } from "#contract/wait-report.ts";
import { isNewDelay, soleWaitersOf } from "./brief-delays.ts";
import { evidenceOf, involves, longestWaitMs, otherEnd, type SlowWait, slowPeriods, slowTimeMs } from "./slow-waits.ts";

/** A broker is suspect if it was slow for `SUSPECT_MS` of the last `WINDOW_MS`, continuously or not. */
export const WINDOW_MS = 15_000;
/** Longer than the default session timeout, so that a broker that dies or freezes once is fenced instead. */
export const SUSPECT_MS = 5000;
/** Bounds the work of a verdict when a large cluster is overloaded. */
const SUSPECTS_MAX = 8;
/** A busy broker has this many times the load of the other brokers, and at least one of these loads in `SUSPECT_MS`. */
const BUSY_FACTOR = 1.5;
const BUSY_LOAD_MIN = { cpuMs: SUSPECT_MS / 4, trafficBytes: 150 * 1024 * 1024 };
/** A wait of this length is a hang, which no load explains. */
export const HANG_MS = 8000;

export interface ReceivedReport extends WaitReport {
  readonly atMs: number;
}

export interface ObservedBroker {
  readonly id: BrokerId;
  readonly node: string | undefined;
  /** The reports of the last `WINDOW_MS`. */
  readonly reports: readonly ReceivedReport[];
}

export interface Observations {
  readonly nowMs: number;
  /** The running brokers that are not demoted. The waits that involve any other broker are ignored. */
  readonly brokers: readonly ObservedBroker[];
  readonly waits: readonly SlowWait[];
  /** The nodes of the automatically demoted brokers. */
  readonly degradedNodes: ReadonlySet<string>;
  leaderCount(broker: BrokerId): number;
}

export interface Verdict {
  readonly suspects: readonly (Evidence & { readonly broker: BrokerId })[];
  /** Null if the suspects are degraded. They are then one broker, or brokers of one node. */
  readonly doubt: Extract<DemotionObstacle, "NoSingleCause" | "Busy"> | null;
}

export function degradationVerdict(all: Observations): Verdict {
  const ids = new Set(all.brokers.map(({ id }) => id));
  const observed = {
    ...all,
    waits: all.waits.filter(({ reporter, awaited }) => ids.has(reporter) && ids.has(awaited)),
  };
  const suspects = suspectsOf(observed);
  const [first] = suspects;
  if (first === undefined) return { suspects, doubt: null };
  const recent = withReports(observed, ({ atMs }) => atMs > observed.nowMs - SUSPECT_MS);
  const culprits = candidatesOf(observed, first).find((brokers) => explainsAllWaits(recent, brokers));
  if (culprits === undefined) return { suspects, doubt: "NoSingleCause" };
  const degraded = [...byBroker(observed.waits)]
    .filter(([broker]) => culprits.includes(broker))
    .map(([broker, waits]) => ({ broker, ...evidenceOf(broker, waits, observed.nowMs - WINDOW_MS) }));
  if (degraded.some(isHang)) return { suspects: degraded, doubt: null };
  if (culprits.some((id) => isBusy(recent, id))) return { suspects: degraded, doubt: "Busy" };
  // After a general overload, recent reports make the other brokers look much faster than the culprits were.
  const isConfirmed = explainsAllWaits(duringWaitsOf(observed, culprits), culprits);
  return { suspects: degraded, doubt: isConfirmed ? null : "NoSingleCause" };
}

function withReports(observed: Observations, isKept: (report: ReceivedReport) => boolean): Observations {
  const brokers = observed.brokers.map((broker) => ({ ...broker, reports: broker.reports.filter(isKept) }));
  return { ...observed, brokers };
}

/** Keeps the reports that overlap a slow wait of the culprits. */
function duringWaitsOf(observed: Observations, culprits: readonly BrokerId[]): Observations {
  const waits = observed.waits.filter((wait) => involves(wait, culprits));
  const periods = slowPeriods(waits, observed.nowMs - WINDOW_MS);
  return withReports(observed, ({ atMs }) =>
    periods.some(({ fromMs, toMs }) => atMs > fromMs && atMs - HEARTBEAT_INTERVAL_MS < toMs),
  );
}

export const isHang = ({ reason, waitMs }: Omit<Evidence, "peers">): boolean =>
  reason !== "SessionExpired" && waitMs >= HANG_MS;

/** The possible causes of the first suspect's waits, the most likely first: itself, its node, or its peers' node. */
function candidatesOf(observed: Observations, { broker, peers }: Verdict["suspects"][number]): BrokerId[][] {
  const own = [[broker], brokersOnNodeOf(observed, broker)];
  const isOnDegradedNode = (brokers: readonly BrokerId[]): boolean =>
    observed.brokers.some(
      ({ id, node }) => id === brokers[0] && node !== undefined && observed.degradedNodes.has(node),
    );
  const ofPeers = peers
    .map((peer) => brokersOnNodeOf(observed, peer))
    .filter((brokers) => brokers.length > 1 || isOnDegradedNode(brokers));
  const isAwaited = observed.waits.some(({ awaited }) => awaited === broker);
  const candidates = isAwaited ? [...own, ...ofPeers.slice(0, 1)] : [...ofPeers.slice(0, 1), ...own];
  // A node's fault shows later on its idle brokers. Blaming their peers would revert the node's first demotion.
  return candidates.sort((a, b) => Number(isOnDegradedNode(b)) - Number(isOnDegradedNode(a)));
}

/** Each suspect explains the most of the remaining waits, so a broker that only waits for a suspect is not listed. */
function suspectsOf(observed: Observations): Verdict["suspects"] {
  const sinceMs = observed.nowMs - WINDOW_MS;
  const suspects: Verdict["suspects"][number][] = [];
  if (observed.waits.length === 0) return suspects;
  const waiters = soleWaitersOf(observed.brokers, observed.nowMs - SUSPECT_MS);
  let remaining = observed.waits;
  while (suspects.length < SUSPECTS_MAX) {
    const [worst] = [...byBroker(remaining)]
      .filter(([, waits]) => slowTimeMs(waits, sinceMs) >= SUSPECT_MS)
      .map(([broker, waits]) => ({
        ...blameOf(broker, waits, sinceMs),
        delaysOtherLink: waiters.get(broker)?.some((waiter) => isNewDelay(waiter, broker, waits)) === true,
      }))
      .sort((a, b) => compareBlame(observed, a, b));
    if (worst === undefined) break;
    suspects.push({ broker: worst.broker, ...evidenceOf(worst.broker, worst.waits, sinceMs) });
    remaining = remaining.filter((wait) => !involves(wait, [worst.broker]));
  }
  return suspects;
}

function byBroker(waits: readonly SlowWait[]): Map<BrokerId, SlowWait[]> {
  const groups = new Map<BrokerId, SlowWait[]>();
  for (const wait of waits) {
    groups.getOrInsertComputed(wait.reporter, () => []).push(wait);
    if (wait.awaited !== wait.reporter) groups.getOrInsertComputed(wait.awaited, () => []).push(wait);
  }
  return groups;
}

interface Blame {
  readonly broker: BrokerId;
  readonly waits: readonly SlowWait[];
  /** The slow time of the broker itself, plus that of each of its links. */
  readonly explainedMs: number;
  /** Since its slow waits began, a peer that has none of them usually waits for it too. */
  readonly delaysOtherLink: boolean;
  readonly isAwaited: boolean;
}

function blameOf(broker: BrokerId, waits: readonly SlowWait[], sinceMs: number): Omit<Blame, "delaysOtherLink"> {
  const byLink = Map.groupBy(waits, (wait) => otherEnd(wait, broker));
  const explainedMs = byLink.values().reduce((sumMs, link) => sumMs + slowTimeMs(link, sinceMs), 0);
  return { broker, waits, explainedMs, isAwaited: waits.some(({ awaited }) => awaited === broker) };
}

/**
 * Both ends explain a single slow link equally. Packet loss can stall one connection of a broker and only delay its
 * others, so the end that delays another link comes first; then the awaited end; then the end with fewer leaders.
 */
const compareBlame = (observed: Observations, a: Blame, b: Blame): number =>
  b.explainedMs - a.explainedMs ||
  Number(b.delaysOtherLink) - Number(a.delaysOtherLink) ||
  Number(b.isAwaited) - Number(a.isAwaited) ||
  observed.leaderCount(a.broker) - observed.leaderCount(b.broker) ||
  a.broker - b.broker;

function brokersOnNodeOf({ brokers }: Observations, broker: BrokerId): BrokerId[] {
  const { node } = brokers.find(({ id }) => id === broker)!;
  return node === undefined ? [broker] : brokers.filter((other) => other.node === node).map(({ id }) => id);
}

/** Whether the other brokers are no minority, and among themselves are rarely slow and usually much faster. */
function explainsAllWaits({ brokers, waits, nowMs }: Observations, culprits: readonly BrokerId[]): boolean {
  const sinceMs = nowMs - WINDOW_MS;
  const others = brokers.filter(({ id }) => !culprits.includes(id));
  const explained = waits.filter((wait) => involves(wait, culprits));
  const slowMs = slowTimeMs(explained, sinceMs);
  if (others.length < culprits.length || slowMs < SUSPECT_MS) return false;
  const culpritWaitMs = upperMedian(explained.map(({ waitMs }) => waitMs));
  const isComparable = (waitMs: number): boolean => OUTLIER_FACTOR * waitMs > culpritWaitMs;
  const unexplained = byBroker(waits.filter((wait) => !involves(wait, culprits) && isComparable(wait.waitMs)));
  const toleratedMs = slowMs / OUTLIER_FACTOR;
  if (unexplained.values().some((own) => slowTimeMs(own, sinceMs) > toleratedMs)) return false;
  const otherIds = new Set(others.map(({ id }) => id));
  const waitMsAmongOthers = ({ peers, diskWaitMs, pausedMs }: WaitReport): number =>
    Math.max(diskWaitMs, pausedMs, longestWaitMs(peers.filter(({ broker }) => otherIds.has(broker))));
  const usualWaitsMs = others.map(({ reports }) => upperMedian(reports.map(waitMsAmongOthers)));
  return !isComparable(upperMedian(usualWaitsMs));
}

/** A demotion would only move a busy broker's load to another broker. */
function isBusy({ brokers }: Observations, broker: BrokerId): boolean {
  return (["cpuMs", "trafficBytes"] as const).some((measure) => {
    const loadOf = ({ reports }: ObservedBroker): number => reports.reduce((sum, report) => sum + report[measure], 0);
    const load = loadOf(brokers.find(({ id }) => id === broker)!);
    const usualLoad = lowerMedian(brokers.filter(({ id }) => id !== broker).map(loadOf));
    return load >= BUSY_LOAD_MIN[measure] && load >= BUSY_FACTOR * usualLoad;
  });
}

/** Both medians are 0 without values. */
const lowerMedian = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) / 2)] ?? 0;
const upperMedian = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;
