/* Other programs and other Clusters in the same Prometheus, which must affect no alert or panel of the Cluster. */
import { dashboards, queriesOf } from "../dashboards/all.ts";
import { withVariables } from "../dashboards/evaluate.ts";
import { knownMetrics, seriesOf } from "../generate/registry.ts";
import { metricsIn, readRules } from "./rule-file.ts";

/** An input series of promtool. */
export interface Series {
  readonly series: string;
  readonly values: string;
}

export interface ClusterName {
  readonly namespace: string;
  readonly cluster: string;
}

export const OWN_CLUSTER: ClusterName = { namespace: "shop", cluster: "log" };

/** One has the namespace of `OWN_CLUSTER`, and the other has its name. */
export const otherClusters = (name: string): ClusterName[] => [
  { ...OWN_CLUSTER, cluster: name },
  { ...OWN_CLUSTER, namespace: name },
];

/** Moves series or labels of `OWN_CLUSTER` to another Cluster. */
export const inCluster = (text: string, { namespace, cluster }: ClusterName): string =>
  text.replaceAll('"shop"', `"${namespace}"`).replace(/"log(?="|-broker-)/g, `"${cluster}`);

const OPERATOR = 'namespace="ops",pod="operator",container="operator"';
const BROKER = 'namespace="shop",pod="log-broker-0",tidemark_cluster="log"';
/** Another operator, a sidecar of Tidemark's operator, and a client application. */
const OTHER_PROGRAMS = [
  'namespace="ops",pod="database",container="operator",job="tidemark/database",instance="database:80"',
  'namespace="ops",pod="operator",container="proxy",job="mesh",instance="operator:15090"',
  'namespace="shop",pod="consumer",job="shop/tidemark-consumer",instance="consumer:80"',
];

/** The label values that queries select. */
const SELECTED: Readonly<Record<string, readonly string[]>> = {
  api: ["Produce", "Fetch"],
  condition: ["active"],
  direction: ["produce", "fetch"],
  name: ["tidemark-operator"],
  result: ["error"],
  role: ["leader"],
  state: ["alive", "fenced"],
  le: ["1", "+Inf"],
};

const panelQueries = Object.values(dashboards)
  .flatMap(queriesOf)
  .map(({ query }) => query.replaceAll("$__rate_interval", "5m"))
  .map((query) => withVariables(query, { ...OWN_CLUSTER, pod: ".*", topic: ".*", tenant: ".*" }));
const queried = new Set([...panelQueries, ...readRules().map(({ expr }) => expr)].flatMap(metricsIn));
const metrics = knownMetrics()
  .flatMap((family) => seriesOf(family).map((name) => ({ ...family, name })))
  .filter(({ name }) => queried.has(name));

/** Each metric grows at its own rate, so that no rate or difference is 0. */
function growingSeries(metric: (typeof metrics)[number], target: string, minutes: number): Series[] {
  const { name, labels } = metric;
  let selectors = [target];
  for (const label of name.endsWith("_bucket") ? [...labels, "le"] : labels) {
    const values = SELECTED[label] ?? [];
    if (values.length > 0) selectors = selectors.flatMap((one) => values.map((value) => `${one},${label}="${value}"`));
  }
  const values = `1000000+${1 + metrics.indexOf(metric)}x${minutes}`;
  return selectors.map((selector) => ({ series: `${name}{${selector}}`, values }));
}

/** Failing programs that export every queried metric whose name is not Tidemark's own. */
export function otherProgramSeries(minutes: number): Series[] {
  const generic = new Map(metrics.filter(({ name }) => !name.startsWith("tidemark_")).map((one) => [one.name, one]));
  return OTHER_PROGRAMS.flatMap((target) => [
    { series: `up{${target}}`, values: `0x${minutes}` },
    ...generic.values().flatMap((metric) => growingSeries(metric, target, minutes)),
  ]).map(({ series, values }) => ({ series: series.replace('name="tidemark-operator"', 'name="other"'), values }));
}

/** The series that belong to `OWN_CLUSTER`, copied to each of `clusters`. */
export const copiedTo = (clusters: readonly ClusterName[], own: readonly Series[]): Series[] =>
  own
    .filter(({ series }) => series.includes('namespace="shop"'))
    .flatMap(({ series, values }) => clusters.map((other) => ({ series: inCluster(series, other), values })));

/** Every query of every panel shows the series of its Cluster or operator, and none of the neighbours' series. */
export function panelIsolationTests(): object[] {
  const minutes = 6;
  const own = metrics.flatMap((metric) => {
    const ofCluster = metric.labels.includes("tidemark_cluster")
      ? ',tidemark_namespace="shop",tidemark_cluster="log"'
      : "";
    return growingSeries(metric, metric.from === "broker" ? BROKER : OPERATOR + ofCluster, minutes);
  });
  const neighbours = [
    { series: `tidemark_operator_memory_used_ratio{${OPERATOR}}`, values: `0x${minutes}` },
    ...otherProgramSeries(minutes),
    ...copiedTo(otherClusters("other"), own),
  ];
  const testOf = (name: string, series: readonly Series[], samples: readonly object[]): object => ({
    name,
    interval: "1m",
    input_series: series,
    promql_expr_test: panelQueries.map((query) => ({
      expr: `group((${query}) != 0)`,
      eval_time: `${minutes}m`,
      exp_samples: samples,
    })),
  });
  return [
    testOf("panels show their own series", own, [{ labels: "{}", value: 1 }]),
    testOf("panels show no series of neighbours", neighbours, []),
  ];
}
