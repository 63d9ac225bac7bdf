import { TidemarkError } from "#base/errors.ts";
import type { ConfigResource } from "#contract/admin-calls.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { incrementalAlterConfigs } from "#protocol/apis/44-incremental-alter-configs.ts";
import { resourceTypes } from "#protocol/resource-types.ts";
import type { Infer } from "#protocol/schema.ts";
import type { Address } from "../network/dial.ts";
import { type AdminClient, explainMissing } from "./admin-client.ts";

export type ConfigEntry = Infer<typeof describeConfigs.response>["results"][number]["configs"][number];

/** A null value resets its key. */
export type ConfigChanges = readonly (readonly [key: string, value: string | null])[];

const SET = 0;
const DELETE = 1;
const TOPICS_PER_REQUEST = 1000;

const onWire = ({ kind, name }: ConfigResource) => ({ resourceType: resourceTypes[kind], resourceName: name });

/** Only a broker itself knows its own configuration. Undefined if any broker can handle the resource. */
async function brokerFor(client: AdminClient, { kind, name }: ConfigResource): Promise<Address | undefined> {
  if (kind !== "broker" || name === "") return undefined;
  const broker = (await client.cluster([])).brokers.get(Number(name));
  if (broker !== undefined) return broker;
  throw new TidemarkError("PEER_UNREACHABLE", `broker ${name} is down or does not exist`);
}

/** Every config of the resource, sorted by key. `isDetailed` adds documentation and synonyms. */
export async function configsOf(
  client: AdminClient,
  resource: ConfigResource,
  { isDetailed = false } = {},
): Promise<ConfigEntry[]> {
  const request = (version: number) => ({
    resources: [{ ...onWire(resource), configurationKeys: null }],
    includeSynonyms: isDetailed,
    includeDocumentation: isDetailed && version >= 3,
  });
  const broker = await brokerFor(client, resource);
  const { results } = await client.call(
    (kafka) => kafka.request(describeConfigs, request, broker),
    explainMissing(resource.name),
  );
  return (results[0]?.configs ?? []).toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** The configs `keys` of each topic, by topic. Fails if any topic cannot be described. */
export async function configsOfTopics(
  client: AdminClient,
  { topics, keys }: { topics: readonly string[]; keys: readonly string[] },
): Promise<Map<string, readonly ConfigEntry[]>> {
  const found = new Map<string, readonly ConfigEntry[]>();
  for (let start = 0; start < topics.length; start += TOPICS_PER_REQUEST) {
    const resources = topics
      .slice(start, start + TOPICS_PER_REQUEST)
      .map((name) => ({ ...onWire({ kind: "topic", name }), configurationKeys: keys }));
    const request = { resources, includeSynonyms: false, includeDocumentation: false };
    const { results } = await client.request(describeConfigs, request);
    for (const { resourceName, configs } of results) found.set(resourceName, configs);
  }
  return found;
}

/** Applies all changes or none. */
export async function alterConfigs(
  client: AdminClient,
  resource: ConfigResource,
  changes: ConfigChanges,
  { validateOnly = false } = {},
): Promise<void> {
  const configs = changes.map(([name, value]) => ({ name, configOperation: value === null ? DELETE : SET, value }));
  const request = { resources: [{ ...onWire(resource), configs }], validateOnly };
  const broker = await brokerFor(client, resource);
  await client.call((kafka) => kafka.request(incrementalAlterConfigs, request, broker), explainMissing(resource.name));
}
