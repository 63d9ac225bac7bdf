/* The figures of a result. */
import { digits, markdownOf } from "../report/report.ts";
import {
  describeSize,
  describeSubject,
  hasSaturatedClient,
  latencyRounds,
  medianOf,
  productOf,
  type Result,
  type Round,
  roundsOf,
  SYSTEM_NAMES,
  type SystemName,
  variantOf,
} from "./result.ts";
import { type Criterion, exceedsCapacity, type HighestRate, highestRateOf, LIMITED_RATE_MIN } from "./search.ts";

const NAMES = { tidemark: "Tidemark", base: "base", kafka: "Apache Kafka" } as const;

const VARIANTS = { synced: "synced", "no-wal": "synced without a WAL", mixed: "beside a synced topic" } as const;

function titleOf(system: SystemName): string {
  const [name, variant] = [NAMES[productOf(system)], variantOf(system)];
  return variant === undefined ? name : `${name}, ${VARIANTS[variant]}`;
}

const CLIENT_LIMITED = "client-limited";

const marked = (text: string, rounds: readonly Round[]): string =>
  rounds.some(({ isDisturbed }) => isDisturbed) ? `${text} (disturbed)` : text;

function describeRate({ rate, isClientLimited }: HighestRate, { p99MaxMs }: Criterion): string {
  const figure = digits(Number(rate.toPrecision(3)));
  if (p99MaxMs === undefined) return isClientLimited ? `≥ ${figure}` : figure;
  if (isClientLimited) return CLIENT_LIMITED;
  return rate === 0 ? `< ${digits(LIMITED_RATE_MIN)}` : figure;
}

function rateCell(rounds: readonly Round[], criterion: Criterion): string {
  const highest = highestRateOf(rounds, criterion);
  const { search = [], confirmation = [], overload = [] } = Object.groupBy(rounds, ({ purpose }) => purpose);
  // With `--overload` there is no search, although a failed fixed rate can bound the highest rate.
  const hasOnlyOverload = overload.length > 0 && search.length === 0;
  if (highest !== undefined && !hasOnlyOverload) {
    return marked(describeRate(highest, criterion), [...search, ...confirmation]);
  }
  if (overload.length === 0) return "–";
  return marked(`${digits(medianOf(overload, ({ deliveredRate }) => deliveredRate))} under overload`, overload);
}

/** Infinity for an overloaded system, which has no rounds or could not accept their records. */
const medianLatencyMs = (rounds: readonly Round[], name: "p50Ms" | "p99Ms"): number =>
  rounds.length === 0 ? Infinity : medianOf(rounds, ({ latency }) => latency?.[name] ?? Infinity);

const isMajority = (rounds: readonly Round[], holds: (round: Round) => boolean): boolean =>
  2 * rounds.filter(holds).length > rounds.length;

/** The medians of p50 and p99. `all` has the rounds of one subject. */
function latencyCell(all: readonly Round[], rate: number, { p99MaxMs }: Criterion): string {
  const rounds = latencyRounds(all, rate);
  if (rounds.length === 0) return p99MaxMs === undefined && exceedsCapacity(all, rate) ? "overloaded" : "–";
  if (p99MaxMs !== undefined && isMajority(rounds, hasSaturatedClient)) return CLIENT_LIMITED;
  const [p50Ms, p99Ms] = [medianLatencyMs(rounds, "p50Ms"), medianLatencyMs(rounds, "p99Ms")];
  if (!Number.isFinite(p50Ms)) return marked("overloaded", rounds);
  const isGrowing = isMajority(rounds, ({ isSustained }) => !isSustained);
  return marked(`${digits(p50Ms)}; ${digits(p99Ms)} ms${isGrowing ? ", rising" : ""}`, rounds);
}

/** The rounds of each subject. Subjects that are compared are neighbours. */
function subjectsOf({ rounds }: Result): Round[][] {
  const ordered = rounds.toSorted(
    (one, other) =>
      other.brokers - one.brokers ||
      one.client.localeCompare(other.client) ||
      (variantOf(one.system) ?? "").localeCompare(variantOf(other.system) ?? "") ||
      SYSTEM_NAMES.indexOf(one.system) - SYSTEM_NAMES.indexOf(other.system),
  );
  return [...Map.groupBy(ordered, describeSubject).values()];
}

function fixedRatesOf({ rounds }: Result): number[] {
  const rates = rounds.filter(({ purpose }) => purpose === "latency").map(({ rate }) => rate);
  return [...new Set(rates)].sort((one, other) => one - other);
}

export function capacityTable(result: Result, rates: readonly number[] = fixedRatesOf(result)): string {
  const rows = subjectsOf(result).map((rounds) => {
    const { brokers, client, system } = rounds[0]!;
    const latencies = rates.map((rate) => latencyCell(rounds, rate, result));
    return [`${describeSize(brokers)}, ${client}`, titleOf(system), rateCell(rounds, result), ...latencies];
  });
  const limit = result.p99MaxMs === undefined ? "" : ` with p99 under ${result.p99MaxMs} ms`;
  const latencyHeads = rates.map((rate) => `p50; p99 at ${digits(rate)}/s`);
  return markdownOf(["on one core", "system", `highest rate${limit}, records/s`, ...latencyHeads], rows);
}

interface Comparison {
  readonly name: string;
  readonly tidemark: readonly Round[];
  readonly kafka: readonly Round[];
}

function comparisonsOf(result: Result): Comparison[] {
  const ofTidemark = subjectsOf(result).filter(([first]) => productOf(first!.system) === "tidemark");
  return ofTidemark.map((tidemark) => {
    const { brokers, client, system } = tidemark[0]!;
    const isSynced = variantOf(system) === "synced";
    const kafka = roundsOf(result, { brokers, client, system: isSynced ? "kafka-synced" : "kafka" });
    return { name: `${describeSize(brokers)}, ${client}${isSynced ? ", synced" : ""}`, tidemark, kafka };
  });
}

/** The highest rates. Several of Kafka's JVMs starve on one core, so their rate would give a misleading ratio. */
export function summaryTable(result: Result): string {
  const rows = comparisonsOf(result).map(({ name, tidemark, kafka }) => {
    const kafkaCell = tidemark[0]!.brokers === 1 ? rateCell(kafka, result) : "not comparable";
    return [name, rateCell(tidemark, result), kafkaCell];
  });
  return markdownOf(["on one core", NAMES.tidemark, NAMES.kafka], rows);
}

/** Names the figures of the table in which Kafka is better. */
export function kafkaLeadsOf(result: Result): string[] {
  return comparisonsOf(result).flatMap(({ name, tidemark, kafka }) => {
    const [own, others] = [highestRateOf(tidemark, result)!, highestRateOf(kafka, result)!];
    const hasLowerP99 = (rate: number): boolean => {
      const [ownRounds, otherRounds] = [latencyRounds(tidemark, rate), latencyRounds(kafka, rate)];
      if (isMajority(ownRounds, hasSaturatedClient)) return false;
      return medianLatencyMs(otherRounds, "p99Ms") < medianLatencyMs(ownRounds, "p99Ms");
    };
    const figures = [
      ...(others.rate > own.rate && !own.isClientLimited ? ["the highest rate"] : []),
      ...fixedRatesOf(result)
        .filter(hasLowerP99)
        .map((rate) => `p99 at ${digits(rate)}/s`),
    ];
    return figures.length === 0 ? [] : [`${figures.join(" and ")} (${name})`];
  });
}
