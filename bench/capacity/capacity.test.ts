import { expect, test } from "@jest/globals";
import { root } from "../../test/harness/root.ts";
import { BENCHMARKS_PAGE, README, readRegions } from "../report/document.ts";
import { readResult } from "../report/run.ts";
import { loadTable } from "./load-table.ts";
import { isDisturbed, missingStep } from "./plan.ts";
import { publishedPart, regionsOf, RESULT_FILE } from "./publish.ts";
import { METHOD, type Result, type Round, type Subject, type SystemName } from "./result.ts";
import { type Criterion, highestRateOf } from "./search.ts";
import { capacityTable } from "./table.ts";

const cpu = { broker: 1, client: 0.5, brokerIdle: 0, clientIdle: 0.5, steal: 0, foreign: 0, parked: 0, jit: 0 };
const SUBJECT: Subject = { system: "tidemark", brokers: 1, client: "franz-go" };
const UNLIMITED: Criterion = { p99MaxMs: undefined };

/** All rounds of a system that passes up to `capacity`, up to `lasting` in long rounds, and not in round `stallsAt`. */
function measured(
  capacity: number,
  { subject = SUBJECT, estimate = capacity, lasting = capacity, stallsAt = -1, criterion = METHOD as Criterion } = {},
): Round[] {
  const rounds: Round[] = [];
  for (;;) {
    const step = missingStep(rounds, { ...METHOD, p99MaxMs: criterion.p99MaxMs, search: true });
    if (step === undefined) return rounds;
    const passes = step.rate <= (step.purpose === "confirmation" ? lasting : capacity) && rounds.length !== stallsAt;
    const verdict = criterion === UNLIMITED ? { isSustained: passes } : { isSustained: true, isTooSlow: !passes };
    const delivery = { deliveredRate: estimate, latency: { p50Ms: 5, p99Ms: 1e6 / capacity } };
    rounds.push({ ...subject, ...step, ...delivery, ...verdict, cpu, isDisturbed: false, isTrial: false });
  }
}

const CAPACITIES: [SystemName, single: number, three: number][] = [
  ["tidemark", 79_000, 30_000],
  ["tidemark-synced", 20_000, 15_000],
  ["base", 500, 500],
  ["kafka", 50_000, 12_300],
  ["kafka-synced", 25_000, 500],
];
const rounds = CAPACITIES.flatMap(([system, single, three]) => [
  ...measured(three, { subject: { ...SUBJECT, system, brokers: 3 } }),
  ...measured(single, { subject: { ...SUBJECT, system } }),
]);
const resultOf = (all: Round[]): Result => ({ date: "2030", setup: "CPU", p99MaxMs: 100, rounds: all, discarded: all });
const published = (all: Round[], brokers: readonly number[] = METHOD.brokers): Result =>
  publishedPart(resultOf(all), { ...METHOD, brokers });
const textOf = (page: string, all: Round[]): string => regionsOf(published(all))[page]!["capacity"]!;

function expectWithinTenth(all: readonly Round[], criterion: Criterion, capacity: number): void {
  const { rate } = highestRateOf(all, criterion)!;
  expect(rate).toBeLessThanOrEqual(capacity);
  expect(rate).toBeGreaterThanOrEqual(capacity / 1.1);
}

test.each([0, 9000, 19_000, 21_000, 90_000])("a search from %d ends within a tenth, despite one stall", (estimate) => {
  for (const stallsAt of [-1, 1, 2, 3]) {
    expectWithinTenth(measured(20_000, { estimate, stallsAt, criterion: UNLIMITED }), UNLIMITED, 20_000);
    expectWithinTenth(measured(20_000, { estimate, stallsAt: stallsAt + 5 }), METHOD, 20_000);
  }
});

test.each([19_000, 12_000, 1500])("a rate counts only if a long round confirms it, here up to %d", (lasting) => {
  expectWithinTenth(measured(20_000, { lasting }), METHOD, lasting);
});

test("the search ends for a system that sustains nothing", () => {
  expect(highestRateOf(measured(1, { estimate: 5000, criterion: UNLIMITED }), UNLIMITED)?.rate).toBe(0);
  expect(highestRateOf(measured(20_000, { lasting: 1 }), METHOD)?.rate).toBe(0);
  expect(measured(1).map(({ purpose }) => purpose)).not.toContain("search");
});

test("--overload reports the delivered rate of a system that misses the limit for p99 at every fixed rate", () => {
  const fixedRates = measured(500);
  const overload: Round = { ...fixedRates[0]!, purpose: "overload", deliveredRate: 7000 };
  expect(capacityTable(resultOf([overload, ...fixedRates]))).toContain("| 7,000 under overload |");
});

test.each(["steal", "foreign", "jit"])("%s time disturbs a round, unless a search sustained its rate", (cause) => {
  const round = { ...rounds[0]!, cpu: { ...cpu, [cause]: 0.2 } };
  const judge = (purpose: Round["purpose"], isSustained: boolean): boolean =>
    isDisturbed({ ...round, purpose, isSustained }, { stealMax: 10 });
  expect([judge("latency", true), judge("search", false), judge("search", true)]).toEqual([true, true, false]);
});

test("the README has Kafka's rate only for the single broker", () => {
  expect(textOf(README, rounds).match(/^\| \d.*/gm)).toEqual([
    "| 3 brokers, franz-go | 30,000 | not comparable |",
    "| 3 brokers, franz-go, synced | 15,000 | not comparable |",
    "| 1 broker, franz-go | 79,000 | 50,000 |",
    "| 1 broker, franz-go, synced | 20,000 | 25,000 |",
  ]);
});

test("the page has Kafka's three brokers too, and names the figures that Kafka wins", () => {
  const page = textOf(BENCHMARKS_PAGE, rounds);
  expect(page).toContain("| 3 brokers, franz-go | Apache Kafka | 12,300 | 5.00; 81.3 ms |");
  expect(page).toContain("| 3 brokers, franz-go | Apache Kafka, synced | < 1,000 |");
  expect(page).toMatch(/ahead\*\* in the highest rate and p99 at .* \(1 broker, franz-go, synced\)\.$/);
});

test("a cell has no figure if the client was the limit", () => {
  const limited = rounds.map((round) => (round.rate > 1000 ? { ...round, cpu: { ...cpu, clientIdle: 0 } } : round));
  expect(textOf(BENCHMARKS_PAGE, limited)).toContain("| Tidemark | client-limited | 5.00; 12.7 ms | client-limited |");
});

test("the report has the event loop delay beside the CPU use of each rate", () => {
  const table = loadTable(resultOf([{ ...rounds[0]!, eventLoopDelayMs: 2.5 }, rounds[1]!]));
  expect(table?.split("\n").slice(2)).toEqual([
    "| tidemark, 3 brokers, franz-go | 1,000 | 30,000 | 33.3 ms | 100 % | 2.50 ms |",
  ]);
});

test("the rounds of a base commit are never published", () => {
  expect(JSON.stringify(published(rounds))).not.toContain("base");
});

test("a disturbed, shortened or incomplete run is not published", () => {
  expect(() => published(rounds.with(-1, { ...rounds.at(-1)!, isDisturbed: true }))).toThrow("stayed disturbed");
  expect(() => published(rounds.with(-1, { ...rounds.at(-1)!, isTrial: true }))).toThrow("shortened warm-up");
  expect(() => published(rounds.slice(0, -1))).toThrow("kafka-synced, 1 broker, franz-go lacks rounds");
  expect(() => publishedPart({ ...resultOf(rounds), p99MaxMs: 500 }, METHOD)).toThrow("--p99-max");
  expect(() => published(rounds, [3])).toThrow("without the single broker");
});

test("the benchmarks page and the README have the figures of the result file", () => {
  const regions = regionsOf(readResult<Result>(`${root}/${RESULT_FILE}`, "discarded"));
  expect(readRegions(root, regions)).toEqual(regions);
});

test("the caption names only the clients that have published rounds", () => {
  const result = { ...published(rounds), setup: "CPU, franz-go 1.0, librdkafka 2.0" };
  expect(regionsOf(result)[BENCHMARKS_PAGE]!["capacity"]).toContain(": CPU, franz-go 1.0.");
});
