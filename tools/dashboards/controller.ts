import { board, controllerValue, graph, ofCluster, ofController, stat } from "./kit.ts";

const c = ofController();

/** Keeps the series of Tidemark's operator. Other programs export metrics of the same names. */
const ofOperator = (query: string): string =>
  `${query} and on (namespace, pod, instance) tidemark_operator_memory_used_ratio`;
const operatorRate = (metric: string): string => ofOperator(`rate(${metric}[$__rate_interval])`);
const operatorP99 = ({ by, buckets }: { by: string; buckets: string }): string =>
  `histogram_quantile(0.99, sum by (${by}, le) (${operatorRate(buckets)}))`;

const now = [
  stat({
    title: "Active operators",
    description: "Exactly one operator should hold the Lease.",
    query: 'sum(leader_election_master_status{name="tidemark-operator"}) or vector(0)',
    goodFrom: 1,
  }),
  stat({
    title: "Controller active",
    description: "1 while the cluster's controller is active.",
    query:
      `max(tidemark_controller_condition${ofController('condition="active"')})` +
      ` or max(tidemark_has_controller${ofCluster()})`,
    goodFrom: 1,
  }),
  stat({
    title: "Controller epoch",
    description: "Increases by 1 at each controller failover.",
    query: controllerValue("tidemark_controller_epoch"),
  }),
  stat({
    title: "Fenced brokers",
    description: "Registered brokers without a controller session.",
    query: controllerValue("tidemark_controller_brokers", 'state="fenced"'),
    badFrom: 1,
  }),
  stat({
    title: "Topics",
    description: "In the cluster's metadata.",
    query: controllerValue("tidemark_controller_topics"),
  }),
  stat({
    title: "Partitions",
    description: "In the cluster's metadata.",
    query: controllerValue("tidemark_controller_partitions"),
  }),
];

const cluster = [
  graph({
    title: "Partitions by state",
    description: "As seen by the controller.",
    lines: [
      { query: `max(tidemark_controller_partitions_offline${c})`, legend: "offline" },
      { query: `max(tidemark_controller_partitions_under_min_isr${c})`, legend: "under min ISR" },
      { query: `max(tidemark_controller_partitions_under_replicated${c})`, legend: "under-replicated" },
      { query: `max(tidemark_controller_partitions_moving${c})`, legend: "moving" },
      { query: `max(tidemark_controller_partitions_damaged${c})`, legend: "damaged" },
      { query: `max(tidemark_controller_partitions_without_intact_copy${c})`, legend: "no intact copy" },
    ],
  }),
  graph({
    title: "Controller state",
    description: "1 for the controller's current state.",
    lines: [{ query: `max by (condition) (tidemark_controller_condition${c})`, legend: "{{condition}}" }],
  }),
  graph({
    title: "Brokers",
    description: "By whether they have a session.",
    lines: [{ query: `max by (state) (tidemark_controller_brokers${c})`, legend: "{{state}}" }],
  }),
  graph({
    title: "Topics pending deletion",
    description: "Scheduled topics still work, and can be kept. Deleted topics have data that is not yet removed.",
    lines: [
      { query: `max(tidemark_controller_pending_topic_deletions${c})`, legend: "scheduled" },
      {
        query: `sum(max by (topic) (tidemark_controller_pending_deletion_partitions${c})) or vector(0)`,
        legend: "scheduled partitions",
      },
      { query: `max(tidemark_controller_deletions${c})`, legend: "deleted" },
    ],
  }),
];

const reconciling = [
  graph({
    title: "Stalled resources",
    description: "Resources whose Stalled condition is True, and 1 while a roll has failed or backup needs action.",
    lines: [
      { query: `sum by (kind, reason) (tidemark_stalled_resources${c})`, legend: "{{kind}} {{reason}}" },
      { query: `max(tidemark_cluster_roll_failed${c})`, legend: "roll failed" },
      { query: `max(tidemark_cluster_backup_waiting${c})`, legend: "backup waiting" },
      { query: `max(tidemark_cluster_newer_backup_exists${c})`, legend: "newer backup exists" },
    ],
  }),
  graph({
    title: "Mirror issues",
    description: "What is selected but not copied, by kind. Runbook: tidemark-mirror-incomplete.",
    lines: [
      { query: `max by (kind) (tidemark_controller_mirror_issues${c})`, legend: "{{kind}}" },
      { query: `1 - min(tidemark_controller_mirror_report_current${c})`, legend: "report is not current" },
    ],
  }),
  graph({
    title: "Security",
    description: "1 while every broker enforces a protection, or while a protection was lost.",
    lines: [
      { query: `min by (protection) (tidemark_cluster_protection_enforced${c})`, legend: "{{protection}} enforced" },
      { query: `max by (protection) (tidemark_cluster_protection_lost${c})`, legend: "{{protection}} lost" },
    ],
  }),
  graph({
    title: "Reconciles per second",
    description: "By reconciler and result.",
    unit: "cps",
    lines: [
      {
        query: `sum by (controller, result) (${operatorRate("controller_runtime_reconcile_total")})`,
        legend: "{{controller}} {{result}}",
      },
    ],
  }),
  graph({
    title: "Reconcile duration, p99",
    description: "By reconciler.",
    unit: "s",
    lines: [
      {
        query: operatorP99({ by: "controller", buckets: "controller_runtime_reconcile_time_seconds_bucket" }),
        legend: "{{controller}}",
      },
    ],
  }),
  graph({
    title: "Work queue depth",
    description: "Objects waiting to be reconciled, by reconciler.",
    lines: [{ query: `max by (name) (${ofOperator("workqueue_depth")})`, legend: "{{name}}" }],
  }),
  graph({
    title: "Watch staleness",
    description: "Time since the last message from the API server, by kind.",
    unit: "s",
    lines: [{ query: "max by (kind) (tidemark_watch_staleness_seconds)", legend: "{{kind}}" }],
  }),
];

const resources = [
  graph({
    title: "Operator memory",
    description: "Resident memory.",
    unit: "bytes",
    lines: [{ query: `sum by (pod) (${ofOperator("process_resident_memory_bytes")})`, legend: "{{pod}}" }],
  }),
  graph({
    title: "Memory use relative to limit",
    description: "For each operator, and for the heap of a controller that has its own thread (otherwise 0).",
    unit: "percentunit",
    lines: [
      { query: "max by (pod) (tidemark_operator_memory_used_ratio)", legend: "{{pod}}" },
      {
        query: `max(tidemark_controller_heap_bytes${c} / tidemark_controller_heap_limit_bytes${c}) or vector(0)`,
        legend: "controller",
      },
    ],
  }),
  graph({
    title: "Controller restarts",
    description: "Since this operator became active, by reason.",
    lines: [{ query: `sum by (reason) (tidemark_controller_restarts_total${c})`, legend: "{{reason}}" }],
  }),
  graph({
    title: "Operator event loop delay, p99",
    description: "How late timers fire.",
    unit: "s",
    lines: [
      {
        query: operatorP99({ by: "pod", buckets: "tidemark_event_loop_delay_seconds_bucket" }),
        legend: "{{pod}}",
      },
    ],
  }),
];

export const controller = board(
  {
    uid: "tidemark-controller",
    title: "Tidemark: controller",
    description: "The operator, and the controller of one cluster.",
  },
  [
    {
      name: "namespace",
      label: "Namespace",
      query: "label_values(tidemark_controller_partitions, tidemark_namespace)",
    },
    {
      name: "cluster",
      label: "Cluster",
      query: 'label_values(tidemark_controller_partitions{tidemark_namespace="$namespace"}, tidemark_cluster)',
    },
  ],
  [
    { title: "Now", panels: now },
    { title: "Cluster", panels: cluster },
    { title: "Reconciling", panels: reconciling },
    { title: "Operators", panels: resources },
  ],
);
