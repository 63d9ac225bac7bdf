import type { QuotaKey } from "#contract/quotas.ts";

export const QUOTA_LABELS: Readonly<Record<QuotaKey, { readonly label: string; readonly hint: string }>> = {
  producer_byte_rate: { label: "Produce rate", hint: "Bytes per second, such as 10 MB" },
  consumer_byte_rate: { label: "Fetch rate", hint: "Bytes per second, such as 10 MB" },
  request_percentage: { label: "Request time", hint: "Percent of one broker thread" },
  controller_mutation_rate: { label: "Partition changes", hint: "Created or deleted per second" },
  connection_creation_rate: { label: "New connections", hint: "Per second" },
};
