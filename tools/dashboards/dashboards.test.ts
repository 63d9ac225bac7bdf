import { expect, test } from "@jest/globals";
import { type Known, knownMetrics, seriesOf } from "../generate/registry.ts";
import { metricsIn } from "../rules/rule-file.ts";
import { dashboards, queriesOf } from "./all.ts";

const known = knownMetrics();
const byName = new Map<string, Known[]>();
for (const one of known) for (const name of seriesOf(one)) byName.set(name, [...(byName.get(name) ?? []), one]);
/** What scraping adds to every series. */
const targetLabels = ["namespace", "pod", "container", "tidemark_cluster", "le"];

const everyQuery = Object.entries(dashboards).flatMap(([name, dashboard]) =>
  queriesOf(dashboard).map(({ panel, query }) => ({ where: `${name}: ${panel}`, query })),
);

test("there are dashboards of cluster, topic, tenant, broker and controller, and none without queries", () => {
  expect(Object.keys(dashboards).sort()).toEqual(["broker", "cluster", "controller", "tenant", "topic"]);
  for (const dashboard of Object.values(dashboards)) expect(queriesOf(dashboard).length).toBeGreaterThan(10);
});

test("the cluster dashboard opens with health, traffic and lag, and without the panels of optional features", () => {
  const cluster = dashboards["cluster"]!;
  const open = cluster.panels!.filter((panel) => !("collapsed" in panel && panel.collapsed));
  const rows = open.filter(({ type }) => type === "row").map(({ title }) => title);
  expect(rows).toEqual(["Health", "Traffic", "Consumer lag", "Replication"]);
  const metrics = queriesOf({ ...cluster, panels: open }).flatMap(({ query }) => metricsIn(query));
  expect(metrics).toContain("tidemark_group_lag_records");
  expect(metrics.filter((name) => /tiering|object_store|backup|mirror/.test(name))).toEqual([]);
});

test("an overview panel shows Unknown, and not the last value, when its series are gone", () => {
  const stats = Object.values(dashboards).flatMap(({ panels = [] }) => panels.filter(({ type }) => type === "stat"));
  expect(stats.length).toBeGreaterThan(0);
  for (const stat of stats) {
    expect(stat).toMatchObject({ targets: [{ instant: true }], fieldConfig: { defaults: { noValue: "Unknown" } } });
  }
});

test("every metric that a panel reads is one that broker or operator show", () => {
  const unknown = everyQuery.flatMap(({ where, query }) =>
    metricsIn(query)
      .filter((name) => !byName.has(name))
      .map((name) => `${where} reads ${name}`),
  );
  expect(unknown).toEqual([]);
  expect(everyQuery.filter(({ query }) => metricsIn(query).length === 0)).toEqual([]);
});

test("every label by which a panel chooses is on the metric that it chooses from", () => {
  const wrong = everyQuery.flatMap(({ where, query }) =>
    [...query.matchAll(/([a-z_]+)\{([^}]*)\}/g)].flatMap(([, name = "", selector = ""]) => {
      const labels = [...selector.matchAll(/(\w+)=~?"/g)].map((match) => match[1] as string);
      const has = (byName.get(name) ?? []).flatMap((one) => one.labels);
      return labels
        .filter((label) => !has.includes(label) && !targetLabels.includes(label))
        .map((label) => `${where}: ${name} has no ${label}`);
    }),
  );
  expect(wrong).toEqual([]);
});

test("every metric of a broker that tells of data or requests is on some panel", () => {
  const shown = new Set(everyQuery.flatMap(({ query }) => metricsIn(query)));
  const unseen = known
    .filter(({ name }) => name.startsWith("tidemark_"))
    .filter((one) => !seriesOf(one).some((name) => shown.has(name)))
    .map(({ name }) => name);
  // Bounds that nearly nobody reaches; docs/reference/metrics.md explains them.
  expect(unseen).toEqual(["tidemark_group_lag_without_series", "tidemark_partitions_without_series"]);
});
