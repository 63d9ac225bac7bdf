import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { prometheusProgram } from "../../tools/debian-prometheus.ts";
import { metricsIn, readRules, ruleFile } from "../../tools/rules/rule-file.ts";

export const SCRAPE_INTERVAL_MS = 30_000;

type Labels = Readonly<Partial<Record<string, string | number>>>;

export interface Sample {
  readonly name: string;
  readonly labels: Labels;
  readonly value: number;
}

/** A pod that a PodMonitor selects. `samples` is null if the scrape failed. */
export interface Target {
  readonly labels: Labels;
  readonly samples: readonly Sample[] | null;
}

/** These alerts, and no others, must fire at some time in the `forMs` before the check. */
interface Check {
  readonly scrape: number;
  readonly forMs: number;
  readonly alerts: readonly string[];
}

const ALERTED_METRICS = new Set(readRules().flatMap(({ expr }) => metricsIn(expr)));

/** Records scrapes, and has promtool evaluate the chart's alert rules on them. */
export class Prometheus {
  /** By series: its value at each scrape. */
  readonly #series = new Map<string, (number | undefined)[]>();
  readonly #checks: Check[] = [];
  #scrapes = 0;

  record(targets: readonly Target[]): void {
    for (const { labels, samples } of targets) {
      const up = { name: "up", labels: {}, value: samples === null ? 0 : 1 };
      for (const sample of [up, ...(samples ?? [])].filter(({ name }) => ALERTED_METRICS.has(name))) {
        const pairs = Object.entries({ ...sample.labels, ...labels }).map(([key, value]) => `${key}="${value}"`);
        const series = `${sample.name}{${pairs.join(",")}}`;
        this.#series.getOrInsertComputed(series, () => [])[this.#scrapes] = sample.value;
      }
    }
    this.#scrapes++;
  }

  /** Exactly these alerts must fire at the latest scrape, or at some time in the `forMs` before it. */
  expect(alerts: readonly string[], { forMs = 1 } = {}): void {
    this.#checks.push({ scrape: this.#scrapes - 1, forMs, alerts });
  }

  /** @returns promtool's report if an expectation fails, otherwise null. */
  evaluate(): string | null {
    const interval = `${SCRAPE_INTERVAL_MS}ms`;
    const test = {
      interval,
      input_series: Array.from(this.#series, ([series, values]) => ({ series, values: this.#notation(values) })),
      promql_expr_test: this.#checks.map(({ scrape, forMs, alerts }) => ({
        expr: `group by (alertname) (max_over_time(ALERTS{alertstate="firing"}[${Math.ceil(forMs)}ms]))`,
        eval_time: `${scrape * SCRAPE_INTERVAL_MS}ms`,
        exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 })),
      })),
    };
    const directory = mkdtempSync(path.join(tmpdir(), "tidemark-drill-"));
    try {
      const file = path.join(directory, "tests.json");
      writeFileSync(file, JSON.stringify({ rule_files: [ruleFile], evaluation_interval: interval, tests: [test] }));
      const result = spawnSync(prometheusProgram("promtool"), ["test", "rules", file], { encoding: "utf8" });
      return result.status === 0 ? null : `${result.stdout}${result.stderr}`.trim();
    } finally {
      rmSync(directory, { recursive: true });
    }
  }

  /** Prometheus marks a series as stale at the first scrape that lacks it. */
  #notation(values: readonly (number | undefined)[]): string {
    const missing = (at: number): string => (values[at - 1] === undefined ? "_" : "stale");
    return Array.from({ length: this.#scrapes }, (_, at) => values[at] ?? missing(at)).join(" ");
  }
}
