import { graph, ofCluster, ofController } from "./kit.ts";

const [brokers, controller] = [ofCluster(), ofController()];

export const stalledPartitions = graph({
  title: "Stalled and suspended partitions",
  description: "Partitions that cannot commit or serve without a controller. Runbook: tidemark-partitions-stalled.",
  lines: [
    { query: `sum(tidemark_stalled_partitions${brokers})`, legend: "stalled" },
    { query: `sum(tidemark_suspended_partitions${brokers})`, legend: "suspended replicas" },
  ],
});

export const demotedBrokers = graph({
  title: "Demoted and suspect brokers",
  description: "Empty while all brokers are healthy. Runbooks: tidemark-broker-demoted, tidemark-broker-slow.",
  lines: [
    {
      query: `max by (broker, reason) (tidemark_controller_broker_demoted${controller})`,
      legend: "broker {{broker}} demoted: {{reason}}",
    },
    {
      query: `max by (broker, reason, obstacle) (tidemark_controller_broker_suspect${controller})`,
      legend: "broker {{broker}} suspect: {{reason}} ({{obstacle}})",
    },
    { query: `max by (pod, reason) (tidemark_broker_demoted${brokers})`, legend: "reported by {{pod}}: {{reason}}" },
  ],
});

export const degradation = [
  graph({
    title: "Waits for peers",
    description: "The ten longest replication waits. A degraded broker is at one end of every slow link.",
    unit: "s",
    lines: [
      {
        query: `topk(10, max by (pod, peer) (tidemark_peer_wait_seconds${brokers}))`,
        legend: "{{pod}} for broker {{peer}}",
      },
    ],
  }),
  graph({
    title: "Waits for disks",
    description: "How long each broker waits for its own disk, including writes that have not finished.",
    unit: "s",
    lines: [{ query: `max by (pod) (tidemark_disk_wait_seconds${brokers})`, legend: "{{pod}}" }],
  }),
  graph({
    title: "Produce timeouts",
    description: "Writes that were not committed within their timeout. Runbook: tidemark-produce-timeouts.",
    unit: "ops",
    lines: [
      { query: `sum by (pod) (rate(tidemark_produce_timeouts_total${brokers}[$__rate_interval]))`, legend: "{{pod}}" },
    ],
  }),
  graph({
    title: "Partitions that remain affected",
    description: "Partitions that still have a demoted broker as their leader or in their ISR.",
    lines: [
      {
        query: `max by (broker) (tidemark_controller_broker_affected_partitions${controller})`,
        legend: "broker {{broker}}",
      },
    ],
  }),
];
