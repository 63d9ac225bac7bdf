import { board, clusterVariables, graph, type Line, ofCluster, ofController } from "./kit.ts";

const SELECTED = 'tenant=~"$tenant"';

/** After a failover, two operators have the series for a moment. */
const reported = (name: string): string =>
  `max by (tenant) (tidemark_controller_tenant_${name}${ofController(SELECTED)})`;

const withLimit = (used: string, limit: string): Line[] => [
  { query: used, legend: "{{tenant}}" },
  { query: reported(limit), legend: "{{tenant}} limit" },
];

const rate = (name: string, direction: string): string =>
  `rate(tidemark_tenant_${name}${ofCluster(`${SELECTED},direction="${direction}"`)}[$__rate_interval])`;

const storage = [
  graph({
    title: "Storage budget used",
    description: "Share of maxStorage. Writes are throttled near the budget, and rejected above it.",
    unit: "percentunit",
    lines: [{ query: `${reported("storage_bytes")} / ${reported("storage_limit_bytes")}`, legend: "{{tenant}}" }],
  }),
  graph({
    title: "Storage",
    description: "Local bytes of the tenant's topics, times their replication factors. A gap is an unknown size.",
    unit: "bytes",
    lines: withLimit(reported("storage_bytes"), "storage_limit_bytes"),
  }),
  graph({
    title: "Writes restricted by the budget",
    description: "0: not restricted. 1: throttled. 2: rejected.",
    lines: [{ query: reported("storage_restriction"), legend: "{{tenant}}" }],
  }),
  graph({
    title: "Partitions",
    description: "Partitions of the tenant's topics, retained topics included.",
    lines: withLimit(reported("partitions"), "partitions_limit"),
  }),
];

const traffic = [
  { direction: "produce", verb: "Produced", clients: "Producers" },
  { direction: "fetch", verb: "Fetched", clients: "Consumers" },
].flatMap(({ direction, verb, clients }) => [
  graph({
    title: `${verb} on the busiest broker`,
    description: "Bytes per second of all the tenant's users. The limit, totalQuotas, applies on each broker.",
    unit: "Bps",
    lines: withLimit(`max by (tenant) (${rate("bytes_total", direction)})`, `${direction}_limit_bytes_per_second`),
  }),
  graph({
    title: `${clients} throttled`,
    description: "Seconds of throttle time per second that byte-rate quotas impose, summed over all connections.",
    lines: [{ query: `sum by (tenant) (${rate("throttle_seconds_total", direction)})`, legend: "{{tenant}}" }],
  }),
]);

const total = graph({
  title: "Traffic on all brokers",
  description: "Bytes per second that the tenant's users produce and fetch.",
  unit: "Bps",
  lines: ["produce", "fetch"].map((direction) => ({
    query: `sum by (tenant) (${rate("bytes_total", direction)})`,
    legend: `{{tenant}} ${direction}`,
  })),
});

export const tenant = board(
  { uid: "tidemark-tenant", title: "Tidemark: tenant", description: "Usage of each tenant against its limits." },
  [
    ...clusterVariables,
    {
      name: "tenant",
      label: "Tenant",
      query: `label_values(tidemark_controller_tenant_partitions${ofController()}, tenant)`,
      isMany: true,
    },
  ],
  [
    { title: "Storage and partitions", panels: storage },
    { title: "Traffic", panels: [...traffic, total] },
  ],
);
