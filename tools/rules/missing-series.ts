/* What all alerts and overview panels say when a healthy cluster's series disappear, as tests for promtool. */
import { dashboards, queriesOf } from "../dashboards/all.ts";
import { withVariables } from "../dashboards/evaluate.ts";
import { knownMetrics, seriesOf } from "../generate/registry.ts";
import { copiedTo, OWN_CLUSTER, otherClusters, otherProgramSeries, type Series } from "./neighbours.ts";
import { metricsIn, type Rule } from "./rule-file.ts";

const BROKERS = ["log-broker-0", "log-broker-1"];
const OPERATOR = "operator";
const HEALTHY_MINUTES = 5;
/** Longer than any alert waits. */
const INCIDENT_MINUTES = 35;

/** Values by metric, or by metric and labels. */
type Values = Readonly<Record<string, number>>;

interface Incident {
  readonly name: string;
  /** The pods whose series disappear. */
  readonly gone: readonly string[];
  /** The values that change in the remaining pods. */
  readonly changed?: Values;
  /** All alerts that fire. */
  readonly alerts: readonly string[];
}

const ALIVE = 'tidemark_controller_brokers state="alive"';
const FENCED = 'tidemark_controller_brokers state="fenced"';
const ACTIVE = 'tidemark_controller_condition condition="active"';
const BLOCKED = 'tidemark_controller_condition condition="blocked"';

/** Every other metric that an alert or overview panel reads is 0. */
const HEALTHY: Values = {
  [ALIVE]: 2,
  [FENCED]: 0,
  [ACTIVE]: 1,
  [BLOCKED]: 0,
  'leader_election_master_status name="tidemark-operator"': 1,
  'tidemark_partitions role="leader"': 3,
  up: 1,
  tidemark_controller_epoch: 1,
  tidemark_controller_topics: 1,
  tidemark_controller_partitions: 6,
  tidemark_controller_mirror_report_current: 1,
  tidemark_has_controller: 1,
  tidemark_disk_bytes: 100,
  tidemark_disk_free_bytes: 50,
  tidemark_disk_inodes: 100,
  tidemark_disk_free_inodes: 50,
  tidemark_object_store_available: 1,
};

const NO_SESSION = { tidemark_has_controller: 0 };
const NO_METADATA = { [ALIVE]: 0, tidemark_controller_topics: 0, tidemark_controller_partitions: 0 };

const INCIDENTS: readonly Incident[] = [
  { name: "healthy", gone: [], alerts: [] },
  { name: "no operator", gone: [OPERATOR], changed: NO_SESSION, alerts: ["ControllerMissing", "OperatorInactive"] },
  {
    name: "no operator, and one broker left",
    gone: [OPERATOR, "log-broker-1"],
    changed: NO_SESSION,
    alerts: ["ControllerMissing", "OperatorInactive"],
  },
  {
    name: "a controller without metadata",
    gone: [],
    changed: { ...NO_SESSION, ...NO_METADATA, [ACTIVE]: 0, [BLOCKED]: 1 },
    alerts: ["ControllerMissing", "MetadataBlocked"],
  },
  {
    name: "no broker pods",
    gone: BROKERS,
    changed: { [ALIVE]: 0, [FENCED]: 2, tidemark_controller_partitions_offline: 6 },
    alerts: ["BrokerLost", "PartitionsOffline"],
  },
  { name: "brokers are not scraped", gone: BROKERS, alerts: ["BrokersNotScraped"] },
  { name: "no pods", gone: [OPERATOR, ...BROKERS], alerts: ["OperatorInactive"] },
];

/** The panel shows "Unknown". */
const _ = null;

/** What each overview panel shows, in the order of `INCIDENTS`. */
const PANELS: Readonly<Record<string, readonly (number | null)[]>> = {
  "cluster: Brokers alive": [2, 2, 1, 2, 0, 2, _],
  "cluster: Offline": [0, 0, 3, 0, 6, 0, _],
  "cluster: Under min ISR": [0, 0, 0, 0, _, _, _],
  "cluster: Under-replicated": [0, 0, 0, 0, _, _, _],
  "cluster: Unclean elections": [0, 0, 0, 0, 0, 0, 0],
  "cluster: Free disk space": [0.5, 0.5, 0.5, 0.5, _, _, _],
  "controller: Active operators": [1, 0, 0, 1, 1, 1, 0],
  "controller: Controller active": [1, 0, 0, 0, 1, 1, _],
  "controller: Controller epoch": [1, _, _, _, 1, 1, _],
  "controller: Fenced brokers": [0, _, _, _, 2, 0, _],
  "controller: Topics": [1, _, _, _, 1, 1, _],
  "controller: Partitions": [6, _, _, _, 6, 6, _],
  "broker: Connected to controller": [2, 0, 0, 0, _, _, _],
  "broker: Leaders": [6, 6, 3, 6, _, _, _],
  "broker: Offline": [0, 0, 0, 0, _, _, _],
  "broker: Connections": [0, 0, 0, 0, _, _, _],
  "broker: Free disk space": [0.5, 0.5, 0.5, 0.5, _, _, _],
  "broker: Producers throttled": [0, 0, 0, 0, _, _, _],
  "broker: Up since": [0, 0, 0, 0, _, _, _],
  "topic: Partitions": [2, 2, 1, 2, _, _, _],
  "topic: Records retained": [0, 0, 0, 0, _, _, _],
  "topic: Uncommitted records": [0, 0, 0, 0, _, _, _],
  "topic: Followers' lag": [0, 0, 0, 0, _, _, _],
};

function overviewPanels(): { readonly name: string; readonly query: string }[] {
  const chosen = { ...OWN_CLUSTER, pod: ".*", topic: ".*" };
  return Object.entries(dashboards).flatMap(([name, dashboard]) =>
    queriesOf({ ...dashboard, panels: (dashboard.panels ?? []).filter(({ type }) => type === "stat") }).map(
      ({ panel, query }) => ({ name: `${name}: ${panel}`, query: withVariables(query, chosen) }),
    ),
  );
}

const known = knownMetrics();

/** The series of the given metrics in every pod that exports them, first healthy and then during the incident. */
function inputSeries(
  metrics: readonly string[],
  { gone, changed = {} }: Pick<Incident, "gone" | "changed">,
  minutes = INCIDENT_MINUTES,
): Series[] {
  const listed = new Set(Object.keys(HEALTHY).map((key) => key.split(" ")[0]));
  const keys = [...Object.keys(HEALTHY), ...new Set(metrics.filter((metric) => !listed.has(metric)))];
  return [OPERATOR, ...BROKERS].flatMap((pod) =>
    keys.flatMap((key) => {
      const [metric = "", ...own] = key.split(" ");
      const from = pod === OPERATOR ? "operator" : "broker";
      const family = known.find((one) => one.from === from && seriesOf(one).includes(metric));
      if (family === undefined && metric !== "up") return [];
      const labels = [`pod="${pod}"`, `namespace="${pod === OPERATOR ? "ops" : "shop"}"`, ...own];
      if (family?.labels.includes("tidemark_namespace")) labels.push('tidemark_namespace="shop"');
      if (family?.labels.includes("tidemark_cluster") || from === "broker") labels.push('tidemark_cluster="log"');
      const healthy = HEALTHY[key] ?? 0;
      const after = gone.includes(pod) ? "stale" : `${changed[key] ?? healthy}x${minutes}`;
      return { series: `${metric}{${labels.join(",")}}`, values: `${healthy}x${HEALTHY_MINUTES} ${after}` };
    }),
  );
}

/** Failing programs, which must raise no alert, and healthy Clusters, which must hide none. */
export const neighbourSeries = (metrics: readonly string[], minutes: number): Series[] => [
  ...otherProgramSeries(minutes),
  ...copiedTo(otherClusters("healthy"), inputSeries(metrics, { gone: [] }, minutes)),
];

/** @throws Error if an overview panel has no row in `PANELS`. */
export function missingSeriesTests(rules: readonly Rule[]): object[] {
  const panels = overviewPanels();
  const metrics = [...rules.map(({ expr }) => expr), ...panels.map(({ query }) => query)].flatMap(metricsIn);
  const time = `${HEALTHY_MINUTES + INCIDENT_MINUTES}m`;
  return INCIDENTS.map((incident, column) => ({
    name: incident.name,
    interval: "1m",
    input_series: [...inputSeries(metrics, incident), ...neighbourSeries(metrics, HEALTHY_MINUTES + INCIDENT_MINUTES)],
    promql_expr_test: [
      {
        expr: 'max by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: time,
        exp_samples: incident.alerts.map((alert) => ({ labels: `{alertname="Tidemark${alert}"}`, value: 1 })),
      },
      ...panels.map(({ name, query }) => {
        const value = PANELS[name]?.[column];
        if (value === undefined) throw new Error(`add the panel "${name}" to PANELS in tools/rules/missing-series.ts`);
        return { expr: query, eval_time: time, exp_samples: value === null ? [] : [{ labels: "{}", value }] };
      }),
    ],
  }));
}
