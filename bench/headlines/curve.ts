/* Compares the systems at each offered rate of the mix. */
import { type Figures, note } from "../figures/context.ts";
import { CURVE_RATES, MIX_PARTITIONS } from "../figures/mix.ts";
import { isDisturbed, lastWarmUpRounds } from "../measurement/disturbance.ts";
import { type Summary, summarise } from "../measurement/statistics.ts";
import { cell, digits, markdownOf } from "../report/report.ts";
import { naming, overlap } from "./lines.ts";
import { WARM_UP_RATE } from "./mix-stages.ts";
import type { MixRound, Result } from "./result.ts";

export const SYSTEMS = ["Tidemark", "Apache Kafka"] as const;
const SUSTAINED_SHARE_MIN = 0.95;
/** On a busier machine, latency mostly measures waits for a CPU. */
const IDLE_SHARE_MIN = 0.25;

type Rounds = readonly MixRound[];

/** The rounds of one load, with an entry of `sides` for each of `SYSTEMS`. */
export interface Point extends Pick<MixRound, "workload" | "partitions" | "rate"> {
  readonly sides: readonly Rounds[];
}

const pointsOf = (rounds: Rounds): Point[] =>
  [...Map.groupBy(rounds, ({ workload, partitions, rate }) => [workload, partitions, rate].join()).values()]
    .map((same) => ({ ...same[0]!, sides: SYSTEMS.map((name) => same.filter(({ system }) => system === name)) }))
    .sort((one, other) => one.workload.localeCompare(other.workload, "en") || one.rate - other.rate);

/** The points of each workload, by ascending rate. */
export const curvesOf = ({ mix = [] }: Result): Map<string, Point[]> =>
  Map.groupBy(pointsOf(mix.filter(({ partitions }) => partitions === MIX_PARTITIONS)), ({ workload }) => workload);

const summaryOf = (rounds: Rounds, key: Exclude<keyof MixRound, "workload" | "system">): Summary =>
  summarise(rounds.map((round) => round[key]));

/** Broker CPU microseconds per delivered record. Undefined if no round has delivered any. */
export function costOf(rounds: Rounds): Summary | undefined {
  const costs = rounds.map((round) => (1e6 * round.brokerCores) / round.deliveredRate).filter(Number.isFinite);
  return costs.length === 0 ? undefined : summarise(costs);
}

export const isBehind = (rounds: Rounds): boolean =>
  rounds.length > 0 && summaryOf(rounds, "deliveredRate").median < SUSTAINED_SHARE_MIN * rounds[0]!.rate;

function ratioOf({ sides }: Point): number | undefined {
  const [tidemark, kafka] = sides.map(costOf);
  return tidemark && kafka && kafka.median / tidemark.median;
}

/** Rounded down, so that a ratio never overstates Tidemark's lead. */
const ratioText = (point: Point): string => (Math.floor(ratioOf(point)! * 100) / 100).toFixed(2);

const NO_FIGURES = "The run has no figures for the mix.";

/** The points that have a ratio, starting with the least favourable to Tidemark. */
function pointsByRatio(result: Result): Point[] {
  const points = [...curvesOf(result).values()].flat().filter((point) => ratioOf(point) !== undefined);
  return points.sort((one, other) => ratioOf(one)! - ratioOf(other)!);
}

/** The README's sentence on CPU time: the least favourable ratio of the curves. */
export function cpuSummaryOf(result: Result): string {
  const worst = pointsByRatio(result).find(({ rate }) => CURVE_RATES.includes(rate));
  if (worst === undefined) return NO_FIGURES;
  return (
    `With small batches at ${CURVE_RATES[0]} to ${digits(CURVE_RATES.at(-1)!)} records/s, ` +
    `Kafka's brokers take at least ${ratioText(worst)} times the CPU time of Tidemark's.`
  );
}

/** The least favourable ratio of the curves, and that of the higher rates if it is lower still. */
function headlineOf(result: Result): string {
  const points = pointsByRatio(result);
  const [lowest, worst] = [points[0]!, points.find(({ rate }) => CURVE_RATES.includes(rate))];
  if (worst === undefined) return NO_FIGURES;
  const placeOf = ({ workload, rate }: Point): string => `${digits(rate)} records/s from ${workload}`;
  return (
    `Between ${CURVE_RATES[0]} and ${digits(CURVE_RATES.at(-1)!)} offered records/s, Kafka takes ` +
    `**${ratioText(worst)} times Tidemark's broker CPU time per record at the point least favourable to Tidemark:** ` +
    `${placeOf(worst)}.${lowest === worst ? "" : ` A single round at ${placeOf(lowest)} gave ${ratioText(lowest)}.`}`
  );
}

function costRowOf(point: Point): string[] {
  const [tidemark, kafka] = point.sides.map(costOf);
  const behind = point.sides
    .filter(isBehind)
    .map((side) => `${side[0]!.system} fell behind (${digits(summaryOf(side, "deliveredRate").median)}/s)`);
  const caveats = [...(overlap(tidemark, kafka) ? ["ranges overlap"] : []), ...behind].join("; ");
  const ratio = tidemark && kafka ? `${ratioText(point)} ×` : "–";
  return [digits(point.rate), cell(tidemark, "µs"), cell(kafka, "µs"), ratio, caveats || "–"];
}

function warmUpCaveatsOf({ warmUps, mix = [] }: Result, workload: string): string {
  const own = warmUps.filter((warmUp) => warmUp.workload === workload);
  const measured: Figures = {};
  for (const round of mix.filter((one) => one.workload === workload && one.rate === WARM_UP_RATE)) {
    note(measured, round.system, round.deliveredRate / round.brokerCores);
  }
  const warm = Object.fromEntries(own.map(({ system, rounds }) => [system, lastWarmUpRounds(rounds)]));
  const unsettled = own.filter(({ isSettled }) => !isSettled);
  return [...naming(unsettled, "not settled"), ...(isDisturbed(measured, warm) ? ["disturbed"] : [])].join("; ");
}

function sustainedCellsOf(sides: readonly Rounds[]): string[] {
  const index = sides.findLastIndex((side) => side.length > 0 && !isBehind(side));
  const [rate, next = []] = [index < 0 ? "none" : digits(sides[index]![0]!.rate), sides[index + 1]];
  if (next.length === 0) return [`at least ${rate}`, "–", "–"];
  const of = (key: Parameters<typeof summaryOf>[1]): number => summaryOf(next, key).median;
  const cores = `brokers ${of("brokerCores").toFixed(2)} cores, client ${of("clientCores").toFixed(2)}`;
  return [rate, digits(of("deliveredRate")), `${cores}, ${Math.round(100 * of("idleShare"))} % idle`];
}

function latencyTableOf({ mix = [] }: Result): string {
  const cellOf = (side: Rounds): string =>
    `${cell(summaryOf(side, "p50Ms"), "ms")}; ${cell(summaryOf(side, "p99Ms"), "ms")}`;
  const rows = pointsOf(mix.filter(({ idleShare }) => idleShare >= IDLE_SHARE_MIN))
    .filter(({ sides }) => sides.every((side) => side.length > 0))
    .map(({ workload, partitions, rate, sides }) => [workload, `${partitions}`, digits(rate), ...sides.map(cellOf)]);
  if (rows.length === 0) return "No load left enough CPU time idle with both systems.";
  return markdownOf(["client", "partitions", "records/s", ...SYSTEMS.map((name) => `${name}: p50; p99`)], rows);
}

/** The Markdown of the mix, by the name of its region in the benchmarks page. */
export function curveRegionsOf(result: Result): Record<string, string> {
  const curves = [...curvesOf(result)];
  const costs = curves.flatMap(([workload, points]) => [
    [`**${workload}**`, "", "", "", warmUpCaveatsOf(result, workload)],
    ...points.map(costRowOf),
  ]);
  const rates = curves.flatMap(([workload, points]) =>
    SYSTEMS.map((name, index) => [workload, name, ...sustainedCellsOf(points.map(({ sides }) => sides[index]!))]),
  );
  return {
    headline: headlineOf(result),
    curve: markdownOf(["offered records/s", ...SYSTEMS, "Kafka ÷ Tidemark", "caveats"], costs),
    rates: markdownOf(
      ["client", "system", "sustained records/s", "delivered at the next rate", "CPU use there"],
      rates,
    ),
    latency: latencyTableOf(result),
  };
}
