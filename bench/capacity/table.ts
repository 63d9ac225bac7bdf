/* The figures of a result. */
import { summarise } from "../../test/harness/measurement/statistics.ts";
import { digits, markdownOf } from "../report/report.ts";
import {
  describeSize,
  latencyRounds,
  productOf,
  type Result,
  type Round,
  SYSTEM_NAMES,
  type SystemName,
  variantOf,
} from "./result.ts";
import { exceedsCapacity, type HighestRate, highestRateOf } from "./search.ts";

const NAMES = { tidemark: "Tidemark", base: "base", kafka: "Apache Kafka" } as const;

const VARIANTS = { synced: "synced", "no-wal": "synced without a WAL", mixed: "beside a synced topic" } as const;

function titleOf(system: SystemName): string {
  const [name, variant] = [NAMES[productOf(system)], variantOf(system)];
  return variant === undefined ? name : `${name}, ${VARIANTS[variant]}`;
}

const medianOf = (values: readonly number[]): number => summarise(values).median;

const marked = (text: string, rounds: readonly Round[]): string =>
  rounds.some(({ isDisturbed }) => isDisturbed) ? `${text} (disturbed)` : text;

const describeRate = ({ rate, isClientLimited }: HighestRate): string =>
  `${isClientLimited ? "≥ " : ""}${digits(Number(rate.toPrecision(3)))}`;

function rateCell(rounds: readonly Round[]): string {
  const highest = highestRateOf(rounds);
  const { search = [], overload = [] } = Object.groupBy(rounds, ({ purpose }) => purpose);
  if (highest !== undefined) return marked(describeRate(highest), search);
  if (overload.length === 0) return "–";
  return marked(`${digits(medianOf(overload.map(({ deliveredRate }) => deliveredRate)))} under overload`, overload);
}

/** Infinity for an overloaded system, which has no rounds or could not accept their records. */
const medianLatencyMs = (rounds: readonly Round[], name: "p50Ms" | "p99Ms"): number =>
  rounds.length === 0 ? Infinity : medianOf(rounds.map(({ latency }) => latency?.[name] ?? Infinity));

/** The medians of p50 and p99. `all` has the rounds of one subject. */
function latencyCell(all: readonly Round[], rate: number): string {
  const rounds = latencyRounds(all, rate);
  if (rounds.length === 0) return exceedsCapacity(all, rate) ? "overloaded" : "–";
  const [p50Ms, p99Ms] = [medianLatencyMs(rounds, "p50Ms"), medianLatencyMs(rounds, "p99Ms")];
  if (!Number.isFinite(p50Ms)) return marked("overloaded", rounds);
  const isGrowing = 2 * rounds.filter(({ isSustained }) => isSustained).length < rounds.length;
  return marked(`${digits(p50Ms)}; ${digits(p99Ms)} ms${isGrowing ? ", rising" : ""}`, rounds);
}

export function capacityTable(result: Result, rates: readonly number[]): string {
  const ordered = result.rounds.toSorted(
    (one, other) =>
      one.brokers - other.brokers ||
      one.client.localeCompare(other.client) ||
      SYSTEM_NAMES.indexOf(one.system) - SYSTEM_NAMES.indexOf(other.system),
  );
  const subjects = Map.groupBy(ordered, ({ brokers, client, system }) => `${brokers} ${client} ${system}`);
  const rows = Array.from(subjects.values(), (rounds) => {
    const { brokers, client, system } = rounds[0]!;
    const latencies = rates.map((rate) => latencyCell(rounds, rate));
    return [`${describeSize(brokers)}, ${client}`, titleOf(system), rateCell(rounds), ...latencies];
  });
  const latencyHeads = rates.map((rate) => `p50; p99 at ${digits(rate)}/s`);
  return markdownOf(["on one core", "system", "highest rate, records/s", ...latencyHeads], rows);
}
