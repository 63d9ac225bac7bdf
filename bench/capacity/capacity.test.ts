import { existsSync, readFileSync } from "node:fs";
import { expect, test } from "@jest/globals";
import { CLIENTS } from "./driver-build.ts";
import { isDisturbed, missingStep } from "./plan.ts";
import { pagesOf, publishedPart, RESULT_FILE } from "./publish.ts";
import { METHOD, type Result, type Round, type Subject, SYSTEMS } from "./result.ts";
import { highestRateOf } from "./search.ts";

const cpu = { broker: 1, client: 0.5, brokerIdle: 0, clientIdle: 0.5, steal: 0, foreign: 0, parked: 0, jit: 0 };
const SUBJECT: Subject = { system: "tidemark", brokers: 1, client: "franz-go" };

/** All rounds of a system that sustains `capacity`, except in its round number `stallsAt`. */
function measured(capacity: number, { subject = SUBJECT, estimate = capacity, stallsAt = -1 } = {}): Round[] {
  const rounds: Round[] = [];
  for (;;) {
    const step = missingStep(rounds, { ...METHOD, search: true });
    if (step === undefined) return rounds;
    const isSustained = step.rate <= capacity && rounds.length !== stallsAt;
    const delivery = { deliveredRate: estimate, isSustained, latency: { p50Ms: 5, p99Ms: 1e6 / capacity } };
    rounds.push({ ...subject, ...step, ...delivery, cpu, isDisturbed: false, isTrial: false });
  }
}

const CAPACITY = { tidemark: { 1: 79_000, 3: 30_000 }, base: { 1: 500, 3: 500 }, kafka: { 1: 50_000, 3: 10_000 } };
const rounds = SYSTEMS.flatMap((system) =>
  METHOD.brokers.flatMap((brokers) =>
    CLIENTS.flatMap((client) => measured(CAPACITY[system][brokers], { subject: { system, brokers, client } })),
  ),
);
const published = (all: Round[], sizes: readonly number[] = METHOD.brokers): Result =>
  publishedPart({ date: "2030-01-01", setup: "2 × CPU", rounds: all, discarded: all }, sizes);

test.each([0, 9000, 19_000, 21_000, 90_000])("a search from %d ends within a tenth, despite one stall", (estimate) => {
  for (const stallsAt of [-1, 1, 2, 3]) {
    const { rate } = highestRateOf(measured(20_000, { estimate, stallsAt }))!;
    expect(rate).toBeLessThanOrEqual(20_000);
    expect(rate).toBeGreaterThanOrEqual(20_000 / 1.1);
  }
});

test("a search with a limit for p99 ends below it, and higher sustained rates are still measured", () => {
  const slow = measured(20_000).map((round) => ({ ...round, isSustained: true, isTooSlow: !round.isSustained }));
  expect(highestRateOf(slow)?.rate).toBe(20_000);
  expect(missingStep(slow, { search: true, rates: [30_000], rounds: 1 })).toEqual({ purpose: "latency", rate: 30_000 });
});

test("the search ends for a system that sustains nothing", () => {
  expect(highestRateOf(measured(1, { estimate: 5000 }))?.rate).toBe(0);
});

test.each(["steal", "foreign", "jit"])("%s time disturbs a round, unless a search sustained its rate", (cause) => {
  const round = { ...rounds[0]!, cpu: { ...cpu, [cause]: 0.2 } };
  const judge = (purpose: Round["purpose"], isSustained: boolean): boolean =>
    isDisturbed({ ...round, purpose, isSustained }, { stealMax: 10 });
  expect([judge("latency", true), judge("search", false), judge("search", true)]).toEqual([true, true, false]);
});

test("the README has the rows of the single broker", () => {
  const readme = pagesOf(".", published(rounds)).get("README.md");
  expect(readme).toContain("| 1 broker, franz-go | Tidemark | 79,000 | 5.00; 12.7 ms |\n");
  expect(readme).toContain("| 1 broker, librdkafka | Apache Kafka | 50,000 | 5.00; 20.0 ms |\n");
  expect(readme).not.toContain("| 3 brokers");
});

test("a rate is marked when the client was the limit", () => {
  const limited = rounds.map((round) => ({ ...round, cpu: { ...cpu, clientIdle: 0 } }));
  expect(pagesOf(".", published(limited)).get("README.md")).toContain("| ≥ 79,000 |");
});

test("the table has no latency above the highest rate", () => {
  const page = pagesOf(".", published(rounds)).get("docs/reference/benchmarks.md");
  expect(page).toContain("| 3 brokers, franz-go | Apache Kafka | 10,000 | 5.00; 100 ms | 5.00; 100 ms | overloaded |");
});

test("the rounds of a base commit are never published", () => {
  expect(JSON.stringify(published(rounds))).not.toContain("base");
});

test("a disturbed, shortened or incomplete run is not published", () => {
  expect(() => published(rounds.with(-1, { ...rounds.at(-1)!, isDisturbed: true }))).toThrow("stayed disturbed");
  expect(() => published(rounds.with(-1, { ...rounds.at(-1)!, isTrial: true }))).toThrow("shortened warm-up");
  expect(() => published(rounds.slice(0, -1))).toThrow("kafka, 1 broker, librdkafka lacks rounds");
  expect(() => published(rounds, [3])).toThrow("without the single broker");
});

test("the benchmarks page and the README have the figures of the result file, if there is one", () => {
  const pages = existsSync(RESULT_FILE) ? pagesOf(".", JSON.parse(readFileSync(RESULT_FILE, "utf8")) as Result) : [];
  for (const [file, text] of pages) expect(readFileSync(file, "utf8")).toBe(text);
});
