import { board, clusterVariables, graph, ofCluster, stat } from "./kit.ts";

const t = ofCluster('topic=~"$topic"');

const now = [
  stat({
    title: "Partitions",
    description: "Partitions of the selected topics that have a leader.",
    query: `count(tidemark_partition_log_end_offset${t})`,
  }),
  stat({
    title: "Records retained",
    description: "Log end offset minus log start offset.",
    query: `sum(tidemark_partition_log_end_offset${t} - tidemark_partition_log_start_offset${t})`,
  }),
  stat({
    title: "Uncommitted records",
    description: "Records beyond the high watermark.",
    query: `sum(tidemark_partition_log_end_offset${t} - tidemark_partition_high_watermark${t})`,
  }),
  stat({
    title: "Followers' lag",
    description: "Records that the slowest follower of any partition lacks.",
    query: `max(tidemark_partition_lag_records${t})`,
  }),
];

const traffic = [
  graph({
    title: "Bytes in per second",
    description: "Appended by leaders.",
    unit: "Bps",
    lines: [
      { query: `sum by (topic) (rate(tidemark_topic_bytes_in_total${t}[$__rate_interval]))`, legend: "{{topic}}" },
    ],
  }),
  graph({
    title: "Bytes out per second",
    description: "Sent to consumers.",
    unit: "Bps",
    lines: [
      { query: `sum by (topic) (rate(tidemark_topic_bytes_out_total${t}[$__rate_interval]))`, legend: "{{topic}}" },
    ],
  }),
  graph({
    title: "Records in per second",
    description: "Appended by leaders.",
    unit: "cps",
    lines: [
      { query: `sum by (topic) (rate(tidemark_topic_records_in_total${t}[$__rate_interval]))`, legend: "{{topic}}" },
    ],
  }),
  graph({
    title: "Bytes on disk",
    description: "Total of all replicas.",
    unit: "bytes",
    lines: [{ query: `sum by (topic) (tidemark_topic_log_bytes${t})`, legend: "{{topic}}" }],
  }),
];

const groups = [
  graph({
    title: "Consumer lag",
    description: "Records that a group has not yet consumed, for the ten highest lags.",
    lines: [
      { query: `topk(10, max by (group, topic) (tidemark_group_lag_records${t}))`, legend: "{{group}}: {{topic}}" },
    ],
  }),
];

const partitions = [
  graph({
    title: "Log end offset",
    description: "Next offset of each partition.",
    lines: [{ query: `tidemark_partition_log_end_offset${t}`, legend: "{{topic}}-{{partition}}" }],
  }),
  graph({
    title: "High watermark",
    description: "All records below this offset are committed.",
    lines: [{ query: `tidemark_partition_high_watermark${t}`, legend: "{{topic}}-{{partition}}" }],
  }),
  graph({
    title: "Lag of the slowest follower",
    description: "In records, for the ten partitions with the highest lag.",
    lines: [{ query: `topk(10, tidemark_partition_lag_records${t})`, legend: "{{topic}}-{{partition}}" }],
  }),
  graph({
    title: "ISR changes",
    description: "Replicas that left or rejoined the ISR.",
    lines: [
      {
        query: `sum by (topic, change) (increase(tidemark_topic_isr_changes_total${t}[$__rate_interval]))`,
        legend: "{{topic}} {{change}}",
      },
    ],
  }),
];

export const topic = board(
  { uid: "tidemark-topic", title: "Tidemark: topic", description: "Throughput, offsets and lag of a topic." },
  [
    ...clusterVariables,
    {
      name: "topic",
      label: "Topic",
      query: `label_values(tidemark_topic_log_bytes${ofCluster()}, topic)`,
      isMany: true,
    },
  ],
  [
    { title: "Now", panels: now },
    { title: "Traffic", panels: traffic },
    { title: "Consumers", panels: groups },
    { title: "Partitions", panels: partitions },
  ],
);
