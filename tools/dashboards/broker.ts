import { board, clusterVariables, graph, ofCluster, quantileOf, stat } from "./kit.ts";

const b = ofCluster('pod=~"$pod"');

const now = [
  stat({
    title: "Connected to controller",
    description: "Brokers that have a session with the controller.",
    query: `sum(tidemark_has_controller${b})`,
    goodFrom: 1,
  }),
  stat({
    title: "Leaders",
    description: "Partitions led by the selected brokers.",
    query: `sum(tidemark_partitions${ofCluster('pod=~"$pod",role="leader"')})`,
  }),
  stat({
    title: "Offline",
    description: "Partitions on these brokers that have no leader.",
    query: `max(tidemark_partitions_offline${b})`,
    badFrom: 1,
  }),
  stat({
    title: "Connections",
    description: "Open connections of Kafka clients.",
    query: `sum(tidemark_kafka_connections${b})`,
  }),
  stat({
    title: "Free disk space",
    description: "Free space on the fullest disk.",
    unit: "percentunit",
    query: `min(tidemark_disk_free_bytes${b} / tidemark_disk_bytes${b})`,
    goodFrom: 0.15,
  }),
  stat({
    title: "Producers throttled",
    description: "Whether a nearly full disk limits producers. 1: throttled, 2: rejected.",
    query: `max(tidemark_disk_shortage${b})`,
    badFrom: 1,
  }),
  stat({
    title: "Up since",
    description: "Start time of the most recently started process.",
    unit: "dateTimeFromNow",
    query: `max(process_start_time_seconds${b}) * 1000`,
  }),
];

const requests = [
  graph({
    title: "Requests per second",
    description: "By API.",
    unit: "reqps",
    lines: [
      {
        query: `sum by (api) (rate(tidemark_kafka_request_duration_seconds_count${b}[$__rate_interval]))`,
        legend: "{{api}}",
      },
    ],
  }),
  graph({
    title: "Latency, p99",
    description: "By API. Fetch latency includes the time for which the client asks to wait for records.",
    unit: "s",
    lines: [
      {
        query: quantileOf(0.99, { by: "api, le", buckets: `tidemark_kafka_request_duration_seconds_bucket${b}` }),
        legend: "{{api}}",
      },
    ],
  }),
  graph({
    title: "Errors per second",
    description: "By API and error.",
    unit: "cps",
    lines: [
      {
        query: `sum by (api, error) (rate(tidemark_kafka_request_errors_total${b}[$__rate_interval]))`,
        legend: "{{api}} {{error}}",
      },
    ],
  }),
  graph({
    title: "Bytes on the Kafka port",
    description: "By direction. Replication uses a separate port.",
    unit: "Bps",
    lines: [
      {
        query: `sum by (pod, direction) (rate(tidemark_kafka_bytes_total${b}[$__rate_interval]))`,
        legend: "{{pod}} {{direction}}",
      },
    ],
  }),
  graph({
    title: "Connections rejected",
    description: "Rejected for invalid input, or because a limit was exceeded.",
    lines: [
      {
        query: `sum by (pod) (increase(tidemark_kafka_refused_connections_total${b}[$__rate_interval]))`,
        legend: "{{pod}}",
      },
    ],
  }),
  graph({
    title: "Authorization denials",
    description: "Operations that ACLs denied, or would have denied in mode Report.",
    lines: [
      {
        query: `sum by (pod) (increase(tidemark_authorization_denials_total${b}[$__rate_interval]))`,
        legend: "{{pod}}",
      },
    ],
  }),
  graph({
    title: "Memory for requests in flight",
    description: "Share of each pool in use. Requests wait while their pool is full, but never for slabs.",
    unit: "percentunit",
    lines: [
      {
        query: `tidemark_request_memory_bytes${b} / tidemark_request_memory_limit_bytes${b}`,
        legend: "{{pod}} {{pool}}",
      },
    ],
  }),
  graph({
    title: "Throttled responses",
    description: "By quota.",
    unit: "cps",
    lines: [
      {
        query: `sum by (pod, reason) (rate(tidemark_throttles_total${b}[$__rate_interval]))`,
        legend: "{{pod}} {{reason}}",
      },
    ],
  }),
  graph({
    title: "Throttle time",
    description: "Seconds of throttle time sent to clients per second, by quota.",
    lines: [
      {
        query: `sum by (pod, reason) (rate(tidemark_throttled_seconds_total${b}[$__rate_interval]))`,
        legend: "{{pod}} {{reason}}",
      },
    ],
  }),
  graph({
    title: "Fetch sessions",
    description: "Consumers' fetch sessions, their partitions, and evictions. An evicted session must be recreated.",
    lines: [
      { query: `sum by (pod) (tidemark_fetch_sessions${b})`, legend: "{{pod}} sessions" },
      { query: `sum by (pod) (tidemark_fetch_session_partitions${b})`, legend: "{{pod}} partitions" },
      {
        query: `sum by (pod) (increase(tidemark_fetch_session_evictions_total${b}[$__rate_interval]))`,
        legend: "{{pod}} evictions",
      },
    ],
  }),
  graph({
    title: "Uncommitted records",
    description: "Appended by this leader, not yet on every in-sync replica.",
    lines: [{ query: `sum by (pod) (tidemark_uncommitted_records${b})`, legend: "{{pod}}" }],
  }),
];

/** Empty where the HTTP API is not served. */
const http = [
  graph({
    title: "HTTP requests per second",
    description: "By route and status. A stream is counted when it closes.",
    unit: "reqps",
    lines: [
      {
        query: `sum by (method, route, status) (rate(tidemark_http_requests_total${b}[$__rate_interval]))`,
        legend: "{{method}} {{route}} {{status}}",
      },
    ],
  }),
  graph({
    title: "Records over HTTP",
    description: "Records produced and consumed per second.",
    unit: "cps",
    lines: [
      {
        query: `sum by (pod, direction) (rate(tidemark_http_records_total${b}[$__rate_interval]))`,
        legend: "{{pod}} {{direction}}",
      },
    ],
  }),
  graph({
    title: "Bytes over HTTP",
    description: "Size of the records.",
    unit: "Bps",
    lines: [
      {
        query: `sum by (pod, direction) (rate(tidemark_http_bytes_total${b}[$__rate_interval]))`,
        legend: "{{pod}} {{direction}}",
      },
    ],
  }),
  graph({
    title: "HTTP produce latency, p99",
    description: "From receipt of the complete request to the acknowledgement of every in-sync replica.",
    unit: "s",
    lines: [
      {
        query: quantileOf(0.99, { by: "pod, le", buckets: `tidemark_http_produce_duration_seconds_bucket${b}` }),
        legend: "{{pod}}",
      },
    ],
  }),
  graph({
    title: "HTTP streams",
    description: "Open streams, and streams that were closed because the client read nothing for a minute.",
    lines: [
      { query: `sum by (pod) (tidemark_http_readers${b})`, legend: "{{pod}} open" },
      {
        query: `sum by (pod) (increase(tidemark_http_stalled_readers_total${b}[$__rate_interval]))`,
        legend: "{{pod}} stalled",
      },
    ],
  }),
  graph({
    title: "Schema lookups",
    description: "Lookups by id or GUID. Stale: the cache served them because the registry's leader did not respond.",
    unit: "reqps",
    lines: [
      {
        query: `sum by (result) (rate(tidemark_schema_cache_lookups_total${b}[$__rate_interval]))`,
        legend: "{{result}}",
      },
    ],
  }),
];

const resources = [
  graph({
    title: "Saturation: event loop delay, mean",
    description: "Rises near the capacity of the broker's core. See docs/how-to/sizing.md.",
    unit: "s",
    lines: [
      {
        query: `sum by (pod) (rate(tidemark_event_loop_delay_seconds_sum${b}[$__rate_interval]))
          / sum by (pod) (rate(tidemark_event_loop_delay_seconds_count${b}[$__rate_interval]))`,
        legend: "{{pod}}",
      },
    ],
  }),
  graph({
    title: "Event loop delay, p99",
    description: "How late timers fire. All work on the broker is delayed by this time.",
    unit: "s",
    lines: [
      {
        query: quantileOf(0.99, { by: "pod, le", buckets: `tidemark_event_loop_delay_seconds_bucket${b}` }),
        legend: "{{pod}}",
      },
    ],
  }),
  graph({
    title: "Certificates",
    description: "Remaining share of each certificate's lifetime.",
    unit: "percentunit",
    lines: [
      {
        query: `min by (certificate) (
          tidemark_certificate_remaining_seconds${b} / tidemark_certificate_lifetime_seconds${b}
        )`,
        legend: "{{certificate}}",
      },
    ],
  }),
  graph({
    title: "OAuth signing keys",
    description: "A broker without a key of an issuer cannot authenticate that issuer's clients.",
    lines: [{ query: `min by (issuer) (tidemark_oauth_keys${b})`, legend: "{{issuer}}" }],
  }),
  graph({
    title: "CPU",
    description: "CPU cores in use. A broker can use most of its core long before it is saturated.",
    lines: [{ query: `sum by (pod) (rate(process_cpu_seconds_total${b}[$__rate_interval]))`, legend: "{{pod}}" }],
  }),
  graph({
    title: "Memory",
    description: "Resident memory, and the heap within it.",
    unit: "bytes",
    lines: [
      { query: `sum by (pod) (process_resident_memory_bytes${b})`, legend: "{{pod}} resident" },
      { query: `sum by (pod) (process_heap_bytes${b})`, legend: "{{pod}} heap" },
    ],
  }),
  graph({
    title: "Free inodes",
    description: "Share of the disk's inodes that are free. Empty if the file system has no limit.",
    unit: "percentunit",
    lines: [{ query: `min by (pod) (tidemark_disk_free_inodes${b} / tidemark_disk_inodes${b})`, legend: "{{pod}}" }],
  }),
  graph({
    title: "Bytes on disk",
    description: "Size of the records, and of the write-ahead log.",
    unit: "bytes",
    lines: [
      { query: `sum by (pod) (tidemark_log_bytes${b})`, legend: "{{pod}}" },
      { query: `sum by (pod) (tidemark_wal_size_bytes${b})`, legend: "{{pod}} WAL" },
    ],
  }),
];

const limits = [
  graph({
    title: "Client state",
    description: "Share of its memory limit that each kind uses, on the fullest broker.",
    unit: "percentunit",
    lines: [
      {
        query: `max by (kind) (tidemark_client_state_bytes${b} / tidemark_client_state_limit_bytes${b})`,
        legend: "{{kind}}",
      },
    ],
  }),
  graph({
    title: "Client state rejected",
    description: "Rejections of new state, and coordinator partitions that do not fit in memory.",
    lines: [
      {
        query: `sum by (kind) (increase(tidemark_client_state_rejections_total${b}[$__rate_interval]))`,
        legend: "{{kind}}",
      },
      {
        query: `sum by (kind) (tidemark_client_state_unloaded_partitions${b})`,
        legend: "{{kind}} partitions not loaded",
      },
    ],
  }),
  graph({
    title: "Waiting for request memory",
    description: "Connections that wait now, and requests that had to wait or were rejected.",
    lines: [
      { query: `sum by (pool) (tidemark_request_memory_waiting_connections${b})`, legend: "{{pool}} connections" },
      {
        query: `sum by (pool) (increase(tidemark_request_memory_exhausted_total${b}[$__rate_interval]))`,
        legend: "{{pool}} requests",
      },
    ],
  }),
];

const compaction = [
  graph({
    title: "Dirty ratio",
    description: "Uncompacted share of the partition that most needs compaction.",
    unit: "percentunit",
    lines: [{ query: `max by (pod) (tidemark_cleaner_max_dirty_ratio${b})`, legend: "{{pod}}" }],
  }),
  graph({
    title: "Bytes compacted",
    description: "Bytes read by the log cleaner, and bytes removed from logs.",
    unit: "Bps",
    lines: [
      {
        query: `sum by (pod) (rate(tidemark_cleaner_read_bytes_total${b}[$__rate_interval]))`,
        legend: "{{pod}} read",
      },
      {
        query: `sum by (pod) (rate(tidemark_cleaner_removed_bytes_total${b}[$__rate_interval]))`,
        legend: "{{pod}} removed",
      },
    ],
  }),
  graph({
    title: "Compactions",
    description: "Completed and failed compactions.",
    lines: [
      { query: `sum by (pod) (increase(tidemark_cleaner_runs_total${b}[$__rate_interval]))`, legend: "{{pod}}" },
      {
        query: `sum by (pod) (increase(tidemark_cleaner_failures_total${b}[$__rate_interval]))`,
        legend: "{{pod}} failed",
      },
    ],
  }),
  graph({
    title: "Uncleanable",
    description: "Partitions that are skipped temporarily after a failed compaction. The broker's log has the cause.",
    lines: [{ query: `sum by (pod) (tidemark_cleaner_uncleanable_partitions${b})`, legend: "{{pod}}" }],
  }),
];

const wal = [
  graph({
    title: "Limited by syncing",
    description: "Share of the time in which writes wait for slow or queued fsyncs. Runbook: tidemark-sync-limited.",
    unit: "percentunit",
    lines: [
      { query: `sum by (pod) (rate(tidemark_sync_limited_seconds_total${b}[$__rate_interval]))`, legend: "{{pod}}" },
    ],
  }),
  graph({
    title: "WAL commits per second",
    description: "Each commit is one write and fsync for all synced partitions.",
    unit: "cps",
    lines: [
      {
        query: `sum by (pod) (rate(tidemark_wal_commit_duration_seconds_count${b}[$__rate_interval]))`,
        legend: "{{pod}}",
      },
    ],
  }),
  graph({
    title: "WAL commit latency, p99",
    description: "An acknowledgement waits for up to two commits on each replica.",
    unit: "s",
    lines: [
      {
        query: quantileOf(0.99, { by: "pod, le", buckets: `tidemark_wal_commit_duration_seconds_bucket${b}` }),
        legend: "{{pod}}",
      },
    ],
  }),
  graph({
    title: "WAL fill level",
    description: "The broker syncs segments from 50% on. At 100%, commits wait for that.",
    unit: "percentunit",
    lines: [{ query: `max by (pod) (tidemark_wal_fill_ratio${b})`, legend: "{{pod}}" }],
  }),
  graph({
    title: "WAL queue",
    description:
      "Commits that wait for the disk. The broker slows its producers at 16 commits, or fewer if it has little memory.",
    unit: "bytes",
    lines: [{ query: `max by (pod) (tidemark_wal_queued_bytes${b})`, legend: "{{pod}}" }],
  }),
  graph({
    title: "WAL bytes written",
    description: "The disk bandwidth that the write-ahead log adds.",
    unit: "Bps",
    lines: [
      { query: `sum by (pod) (rate(tidemark_wal_written_bytes_total${b}[$__rate_interval]))`, legend: "{{pod}}" },
    ],
  }),
];

export const broker = board(
  { uid: "tidemark-broker", title: "Tidemark: broker", description: "Requests and resources of brokers." },
  [
    ...clusterVariables,
    { name: "pod", label: "Broker", query: `label_values(tidemark_partitions${ofCluster()}, pod)`, isMany: true },
  ],
  [
    { title: "Now", panels: now },
    { title: "Requests", panels: requests },
    { title: "Resources", panels: resources },
    { title: "Memory limits", panels: limits },
    { title: "Compaction", panels: compaction },
    { title: "Write-ahead log", panels: wal, isCollapsed: true },
    { title: "HTTP API", panels: http, isCollapsed: true },
  ],
);
