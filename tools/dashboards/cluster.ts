import { degradation, demotedBrokers, stalledPartitions } from "./degradation.ts";
import { board, clusterVariables, controllerValue, graph, ofCluster, ofController, quantileOf, stat } from "./kit.ts";

const c = ofCluster();
const produceBuckets = `tidemark_kafka_request_duration_seconds_bucket${ofCluster('api="Produce"')}`;

/** No topic changes without a controller, so its last count of partitions stays valid. */
const lastPartitions = `last_over_time(${controllerValue("tidemark_controller_partitions")}[1d:1m])`;
const leaders = `sum(max by (pod) (tidemark_partitions${ofCluster('role="leader"')}))`;
const elections = `tidemark_controller_unclean_elections_total${ofController()}`;

const now = [
  stat({
    title: "Brokers alive",
    description: "Brokers that have a session with the controller. Without a controller, brokers that are scraped.",
    query:
      controllerValue("tidemark_controller_brokers", 'state="alive"') +
      ` or count(max by (pod) (tidemark_has_controller${c}))`,
    goodFrom: 1,
  }),
  stat({
    title: "Offline",
    description:
      "Partitions without a leader. Without a controller, partitions that no scraped broker leads. " +
      "Runbook: tidemark-partitions-offline.",
    query:
      controllerValue("tidemark_controller_partitions_offline") +
      ` or clamp_min(${lastPartitions} - ${leaders}, 0) or max(tidemark_partitions_offline${c}) > 0`,
    badFrom: 1,
  }),
  stat({
    title: "Under min ISR",
    description: "Partitions that reject writes with acks=all. Runbook: tidemark-partitions-under-min-isr.",
    query: `sum(tidemark_partitions_under_min_isr${c})`,
    badFrom: 1,
  }),
  stat({
    title: "Under-replicated",
    description: "Partitions with replicas that are not in sync.",
    query: `sum(tidemark_partitions_under_replicated${c})`,
    badFrom: 1,
  }),
  stat({
    title: "Unclean elections",
    description:
      "In the last 24 hours. Each may have lost acknowledged records, unless 'Loss in unclean elections' shows none.",
    // Each operator pod has its own series, and increase() ignores the first value of a series.
    query:
      `sum(max_over_time(${elections}[1d]) unless last_over_time(${elections}[5m] offset 1d)` +
      ` or increase(${elections}[1d]))`,
    badFrom: 1,
  }),
  stat({
    title: "Free disk space",
    description: "Free space on the fullest disk.",
    unit: "percentunit",
    query: `min(tidemark_disk_free_bytes${c} / tidemark_disk_bytes${c})`,
    goodFrom: 0.15,
  }),
];

const rackRate = `rate(tidemark_rack_bytes_total${c}[$__rate_interval])`;

const traffic = [
  graph({
    title: "Bytes per second",
    description: "Record bytes appended by leaders and sent to consumers.",
    unit: "Bps",
    lines: [
      { query: `sum(rate(tidemark_topic_bytes_in_total${c}[$__rate_interval]))`, legend: "in" },
      { query: `sum(rate(tidemark_topic_bytes_out_total${c}[$__rate_interval]))`, legend: "out" },
    ],
  }),
  graph({
    title: "Records per second",
    description: "Appended by leaders, for the ten busiest topics.",
    unit: "cps",
    lines: [
      {
        query: `topk(10, sum by (topic) (rate(tidemark_topic_records_in_total${c}[$__rate_interval])))`,
        legend: "{{topic}}",
      },
    ],
  }),
  graph({
    title: "Produce latency",
    description:
      "From a request's last byte to its response. With acks=all this includes replication to all in-sync replicas.",
    unit: "s",
    lines: [0.5, 0.99].map((quantile) => ({
      query: quantileOf(quantile, { by: "le", buckets: produceBuckets }),
      legend: `p${quantile * 100}`,
    })),
  }),
  graph({
    title: "Errors per second",
    description: "Error responses, by API and error. NOT_LEADER_OR_FOLLOWER is normal after a leader election.",
    unit: "cps",
    lines: [
      {
        query: `sum by (api, error) (rate(tidemark_kafka_request_errors_total${c}[$__rate_interval]))`,
        legend: "{{api}} {{error}}",
      },
    ],
  }),
  graph({
    title: "Traffic by rack, in GiB a month",
    description:
      "The current rate for 730 hours, without producers. other: between racks. unknown: a broker or consumer has no " +
      "rack, or no broker has the consumer's client.rack. See docs/how-to/sizing.md.",
    lines: [
      {
        query: `sum by (traffic, locality) (${rackRate}) * 730 * 3600 / 2^30`,
        legend: "{{traffic}}: {{locality}}",
      },
    ],
  }),
];

const groupLag = `max by (group, topic) (tidemark_group_lag_records${c})`;

const lag = [
  graph({
    title: "Lag by group",
    description: "Records that a group has not yet consumed in all its topics, for the ten highest lags.",
    lines: [{ query: `topk(10, sum by (group) (${groupLag}))`, legend: "{{group}}" }],
  }),
  graph({
    title: "Lag by group and topic",
    description: "In records, for the ten highest lags. Runbook: tidemark-consumer-falls-behind.",
    lines: [{ query: `topk(10, ${groupLag})`, legend: "{{group}}: {{topic}}" }],
  }),
  graph({
    title: "Partitions with unknown lag",
    description: "Their leader or share coordinator does not respond, so the group's lag omits them.",
    lines: [
      {
        query: `topk(10, max by (group, topic) (tidemark_group_lag_unknown_partitions${c}))`,
        legend: "{{group}}: {{topic}}",
      },
    ],
  }),
];

const transactions = [
  graph({
    title: "Transactional ids",
    description: "By transaction state. PrepareCommit, PrepareAbort: markers are still being written to partitions.",
    lines: [{ query: `sum by (state) (tidemark_transactional_ids${c})`, legend: "{{state}}" }],
  }),
  graph({
    title: "Open transactions",
    description: "Transactions in progress, and transactions aborted by their timeout.",
    lines: [
      { query: `sum(tidemark_transactions_open${c})`, legend: "open" },
      { query: `sum(increase(tidemark_transactions_timed_out_total${c}[$__rate_interval]))`, legend: "timed out" },
    ],
  }),
  graph({
    title: "Oldest open transaction",
    description: "Time since the transaction started. It is aborted when its timeout expires.",
    unit: "s",
    lines: [{ query: `max(tidemark_transaction_oldest_seconds${c})`, legend: "age" }],
  }),
  graph({
    title: "Coordinators loading",
    description: "Partitions of __transaction_state that a new leader is still loading. Their producers wait.",
    lines: [{ query: `sum by (pod) (tidemark_transaction_partitions_loading${c})`, legend: "{{pod}}" }],
  }),
  graph({
    title: "Consumers blocked by a transaction",
    description:
      "How long consumers with isolation.level=read_committed have been blocked. Runbook: tidemark-transaction-hangs.",
    unit: "s",
    lines: [{ query: `max by (pod) (tidemark_stable_offset_standstill_seconds${c})`, legend: "{{pod}}" }],
  }),
];

const shareGroups = [
  graph({
    title: "Share group records",
    description: "Per second. A record is archived when it reaches its group's delivery count limit.",
    lines: ["delivered", "redelivered", "given_up"].map((what) => ({
      query: `sum(rate(tidemark_share_${what}_records_total${c}[$__rate_interval]))`,
      legend: what.replace("_", " "),
    })),
  }),
  graph({
    title: "Dead letters",
    description: "Dead letters written per second, and records whose dead letters cannot be written.",
    lines: [
      { query: `sum(rate(tidemark_share_dead_letters_total${c}[$__rate_interval]))`, legend: "written" },
      { query: `sum by (cause) (tidemark_share_waiting_dead_letters${c})`, legend: "waiting: {{cause}}" },
    ],
  }),
  graph({
    title: "Share group members",
    description: "Share sessions, and acquired records that are not yet acknowledged.",
    lines: [
      { query: `sum(tidemark_share_sessions${c})`, legend: "sessions" },
      { query: `sum(tidemark_share_locked_records${c})`, legend: "records acquired" },
    ],
  }),
];

const replication = [
  graph({
    title: "ISR changes",
    description: "Replicas that left or rejoined the ISR.",
    lines: [
      {
        query: `sum by (change) (increase(tidemark_topic_isr_changes_total${c}[$__rate_interval]))`,
        legend: "{{change}}",
      },
    ],
  }),
  graph({
    title: "Partitions by state",
    description: "Partitions that have a leader.",
    lines: [
      { query: `sum(tidemark_partitions_under_replicated${c})`, legend: "under-replicated" },
      { query: `sum(tidemark_partitions_at_min_isr${c})`, legend: "at min ISR" },
      { query: `sum(tidemark_partitions_under_min_isr${c})`, legend: "under min ISR" },
      { query: controllerValue("tidemark_controller_partitions_sharing_node"), legend: "replicas share a node" },
    ],
  }),
  graph({
    title: "Leaders by broker",
    description: "Partitions that each broker leads.",
    lines: [{ query: `sum by (pod) (tidemark_partitions${ofCluster('role="leader"')})`, legend: "{{pod}}" }],
  }),
  graph({
    title: "Bytes on disk by broker",
    description: "Size of the records.",
    unit: "bytes",
    lines: [{ query: `sum by (pod) (tidemark_log_bytes${c})`, legend: "{{pod}}" }],
  }),
];

const controllerGauge = (name: string, label: string): string => `max by (${label}) (${name}${ofController()})`;

const moves = [
  graph({
    title: "Healing",
    description: "Partitions that need a new replica because a broker is down. Runbook: tidemark-healing-blocked.",
    lines: [
      { query: controllerGauge("tidemark_controller_healing_partitions", "state"), legend: "{{state}}" },
      {
        query: controllerGauge("tidemark_controller_healing_blocked_partitions", "reason"),
        legend: "blocked: {{reason}}",
      },
    ],
  }),
  graph({
    title: "Time until healing",
    description: "What remains of replica.reassign.after.ms for each broker that went down.",
    unit: "s",
    lines: [
      { query: controllerGauge("tidemark_controller_healing_wait_seconds", "broker"), legend: "broker {{broker}}" },
    ],
  }),
  graph({
    title: "Automatic moves",
    description: "Partition moves that the controller started, by cause.",
    lines: [
      {
        query: `sum by (cause) (increase(tidemark_controller_moves_total${ofController()}[$__rate_interval]))`,
        legend: "{{cause}}",
      },
    ],
  }),
  graph({
    title: "Balancing",
    description: "Partitions that the current plan has yet to move, and hot partitions, which no move can balance.",
    lines: [
      { query: `max(tidemark_controller_balancing_remaining_partitions${ofController()})`, legend: "remaining" },
      { query: `max(tidemark_controller_hot_partitions${ofController()})`, legend: "hot" },
      { query: controllerGauge("tidemark_controller_balancing_state", "state"), legend: "state: {{state}}" },
    ],
  }),
  graph({
    title: "Imbalance",
    description: "How far the highest broker exceeds the mean.",
    unit: "percentunit",
    lines: [{ query: controllerGauge("tidemark_controller_imbalance_ratio", "resource"), legend: "{{resource}}" }],
  }),
  graph({
    title: "Traffic by broker",
    description: "In both directions, with replication and without reassignments, as balancing measures it.",
    unit: "Bps",
    lines: [
      {
        query: controllerGauge("tidemark_controller_broker_traffic_bytes_per_second", "broker"),
        legend: "broker {{broker}}",
      },
    ],
  }),
];

const damage = [
  graph({
    title: "Damaged replicas",
    description: "Repair normally takes seconds. Runbook: tidemark-replica-damaged.",
    lines: [
      { query: `sum by (pod) (tidemark_replicas_damaged${c})`, legend: "{{pod}} damaged" },
      { query: `sum by (pod) (tidemark_replicas_failed${c})`, legend: "{{pod}} failed" },
      { query: `sum by (pod) (increase(tidemark_damage_found_total${c}[$__rate_interval]))`, legend: "{{pod}} found" },
    ],
  }),
  graph({
    title: "Loss in unclean elections",
    description:
      "Partitions by result. pending: awaited replicas have not returned. none: nothing was lost. " +
      "Runbook: tidemark-unclean-election.",
    lines: [{ query: controllerGauge("tidemark_controller_partitions_elected_uncleanly", "loss"), legend: "{{loss}}" }],
  }),
  graph({
    title: "Rejected elections",
    description: "Since the controller became active. Each is a bug. Runbook: tidemark-election-rejected.",
    lines: [{ query: controllerValue("tidemark_controller_rejected_elections_total"), legend: "rejected" }],
  }),
  graph({
    title: "Oldest unsynced record",
    description: "Stays below log.unsynced.max.age.ms, unless the disk is too slow for the number of busy partitions.",
    unit: "s",
    lines: [{ query: `max by (pod) (tidemark_unsynced_age_seconds${c})`, legend: "{{pod}}" }],
  }),
  graph({
    title: "Scrub",
    description: "Bytes that the background verification reads per second.",
    unit: "Bps",
    lines: [{ query: `sum by (pod) (rate(tidemark_scrub_read_bytes_total${c}[$__rate_interval]))`, legend: "{{pod}}" }],
  }),
  graph({
    title: "Oldest verification",
    description: "Stays below 1.5 times log.scrub.interval.ms, unless the scrub's limit on the read rate is too low.",
    unit: "s",
    lines: [{ query: `max by (pod) (tidemark_scrub_age_seconds${c})`, legend: "{{pod}}" }],
  }),
  graph({
    title: "Damaged offsets",
    description: "Consumers stop at offsets without an intact copy. Runbook: tidemark-no-intact-copy.",
    lines: [
      { query: `sum by (pod) (tidemark_damaged_offsets${c})`, legend: "{{pod}}" },
      { query: `sum by (pod) (tidemark_damaged_offsets_without_intact_copy${c})`, legend: "{{pod}} no intact copy" },
    ],
  }),
  graph({
    title: "Repairs",
    description: "A log conflict is a follower with committed records that its leader lacks.",
    lines: Object.entries({
      "ranges repaired": "tidemark_repair_ranges_total",
      "ranges skipped": "tidemark_repair_skipped_ranges_total",
      "attempts failed": "tidemark_repair_failures_total",
      "log conflicts": "tidemark_log_conflicts_total",
    }).map(([legend, metric]) => ({ query: `sum(increase(${metric}${c}[$__rate_interval]))`, legend })),
  }),
  graph({
    title: "Set-aside records",
    description: "Possibly committed records that a topic has lost. Runbook: tidemark-records-set-aside.",
    unit: "bytes",
    lines: [{ query: `sum by (pod) (tidemark_set_aside_bytes${c})`, legend: "{{pod}}" }],
  }),
  graph({
    title: "Set-aside copies",
    description: "A replica that fails to set its records aside stays out of sync.",
    lines: [
      { query: `sum by (pod) (tidemark_set_aside_copies${c})`, legend: "{{pod}}" },
      {
        query: `sum by (pod) (increase(tidemark_set_aside_failures_total${c}[$__rate_interval]))`,
        legend: "{{pod}} failed",
      },
    ],
  }),
  graph({
    title: "Repair traffic",
    description: "Records fetched from other replicas.",
    unit: "Bps",
    lines: [{ query: `sum by (pod) (rate(tidemark_repair_bytes_total${c}[$__rate_interval]))`, legend: "{{pod}}" }],
  }),
];

const perSecond = (metric: string, by = ""): string =>
  `sum${by && ` by (${by}) `}(rate(${metric}${c}[$__rate_interval]))`;

const tiering = [
  graph({
    title: "Local and remote size",
    description: "Of tiered topics. The local size counts every replica; the object store has one copy.",
    unit: "bytes",
    lines: [
      { query: `sum(tidemark_tiering_local_bytes${c})`, legend: "local" },
      { query: `sum(tidemark_tiering_remote_bytes${c})`, legend: "remote" },
    ],
  }),
  graph({
    title: "Object store traffic",
    description: "Downloads serve consumers whose records are no longer on disk.",
    unit: "Bps",
    lines: ["uploaded", "downloaded"].map((way) => ({
      query: perSecond(`tidemark_object_store_${way}_bytes_total`),
      legend: way,
    })),
  }),
  graph({
    title: "Bytes awaiting upload",
    description: "For the ten topics with the most. Brokers cannot delete these records from their disks yet.",
    unit: "bytes",
    lines: [{ query: `topk(10, sum by (topic) (tidemark_tiering_upload_lag_bytes${c}))`, legend: "{{topic}}" }],
  }),
  graph({
    title: "Upload delay",
    description: "How long an upload has been due without progress. Runbook: tidemark-uploads-fall-behind.",
    unit: "s",
    lines: [{ query: `max by (pod) (tidemark_tiering_upload_lag_seconds${c})`, legend: "{{pod}}" }],
  }),
  graph({
    title: "Object store requests",
    description: "Per second. Cloud services charge for each request: see docs/reference/tiered-storage.md.",
    unit: "reqps",
    lines: [
      { query: perSecond("tidemark_object_store_requests_total", "operation"), legend: "{{operation}}" },
      { query: perSecond("tidemark_object_store_errors_total", "operation"), legend: "{{operation}} failed" },
    ],
  }),
  graph({
    title: "Object store failures",
    description: "Runbooks: tidemark-object-store-fails, tidemark-partitions-await-object-store.",
    lines: [
      { query: `sum(1 - tidemark_object_store_available${c})`, legend: "brokers without the store" },
      { query: `sum(tidemark_tiering_partitions_awaiting_store${c})`, legend: "partitions waiting" },
    ],
  }),
  graph({
    title: "Missing or damaged objects",
    description: "A leader uploads them again while it has the records. Runbook: tidemark-remote-segment-damaged.",
    lines: [
      { query: `sum(tidemark_tiering_bad_segments${c})`, legend: "not repaired" },
      { query: `sum(increase(tidemark_tiering_bad_objects_total${c}[$__rate_interval]))`, legend: "found" },
      { query: `sum(increase(tidemark_tiering_repaired_objects_total${c}[$__rate_interval]))`, legend: "repaired" },
    ],
  }),
  graph({
    title: "Remote read cache",
    description: "Memory of downloaded records and indexes.",
    unit: "bytes",
    lines: [{ query: `sum by (pod) (tidemark_tiering_cache_bytes${c})`, legend: "{{pod}}" }],
  }),
];

const backup = [
  graph({
    title: "Backup age",
    description: "Of the oldest committed change without a complete restore point. Runbook: tidemark-backup-behind.",
    unit: "s",
    lines: [{ query: `max(tidemark_backup_age_seconds${c})`, legend: "age" }],
  }),
  graph({
    title: "Backup failures",
    description: "1 while backup, verification or expiry fails. Runbook: tidemark-backup-failing.",
    unit: "short",
    lines: [{ query: `max by (operation) (tidemark_backup_failing${c})`, legend: "{{operation}}" }],
  }),
  graph({
    title: "Backup window",
    description:
      "How long ago the oldest and the newest complete restore point were taken. An idle cluster takes none.",
    unit: "s",
    lines: [
      { query: `time() - max(tidemark_backup_window_start_timestamp_seconds${c})`, legend: "oldest" },
      { query: `time() - max(tidemark_backup_window_end_timestamp_seconds${c})`, legend: "newest" },
    ],
  }),
  graph({
    title: "Restore points",
    description: "Restore points per second, and the attempts that gave no complete one.",
    unit: "ops",
    lines: [
      { query: perSecond("tidemark_backup_points_total", "kind"), legend: "{{kind}}" },
      { query: perSecond("tidemark_backup_failed_rounds_total", "reason"), legend: "failed: {{reason}}" },
    ],
  }),
  graph({
    title: "Backup traffic",
    description: "Records that brokers upload for backup.",
    unit: "Bps",
    lines: [{ query: perSecond("tidemark_backup_uploaded_bytes_total", "pod"), legend: "{{pod}}" }],
  }),
];

const mirror = [
  graph({
    title: "Mirror lag in records",
    description: "Offsets that the source has and this cluster lacks, as of the mirror's last heartbeat.",
    unit: "short",
    lines: [
      { query: `sum(tidemark_mirror_lag_records${c})`, legend: "all topics" },
      { query: `max(tidemark_mirror_missed_offsets${c})`, legend: "deleted before the copy" },
      { query: `topk(5, sum by (topic) (tidemark_partition_mirror_lag_records${c}))`, legend: "{{topic}}" },
    ],
  }),
  graph({
    title: "Mirror lag in time",
    description: "A growing heartbeat age means that the mirror is stalled. Runbook: tidemark-mirror-behind.",
    unit: "s",
    lines: [
      { query: `max(tidemark_mirror_lag_seconds${c})`, legend: "all topics" },
      { query: `max(tidemark_mirror_heartbeat_age_seconds${c})`, legend: "heartbeat age" },
      { query: `topk(5, max by (topic) (tidemark_partition_mirror_lag_seconds${c}))`, legend: "{{topic}}" },
    ],
  }),
  graph({
    title: "Mirrored topics",
    description: "By state. Promoted topics are not counted. Runbook: tidemark-mirrored-topic-failed.",
    unit: "short",
    lines: [{ query: `max by (state) (tidemark_mirror_topics${c})`, legend: "{{state}}" }],
  }),
];

export const cluster = board(
  {
    uid: "tidemark-cluster",
    title: "Tidemark: cluster",
    description: "Health, traffic and consumer lag of a cluster.",
  },
  clusterVariables,
  [
    { title: "Health", panels: [...now, demotedBrokers, stalledPartitions] },
    { title: "Traffic", panels: traffic },
    { title: "Consumer lag", panels: lag },
    { title: "Replication", panels: replication },
    { title: "Degraded brokers", panels: degradation, isCollapsed: true },
    { title: "Healing and balancing", panels: moves, isCollapsed: true },
    { title: "Damage and repair", panels: damage, isCollapsed: true },
    { title: "Tiered storage", panels: tiering, isCollapsed: true },
    { title: "Backup", panels: backup, isCollapsed: true },
    { title: "Mirroring", panels: mirror, isCollapsed: true },
    { title: "Transactions", panels: transactions, isCollapsed: true },
    { title: "Share groups", panels: shareGroups, isCollapsed: true },
  ],
);
