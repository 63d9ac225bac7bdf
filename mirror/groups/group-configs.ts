/*
 * Compares the configs of share groups. The mirror does not copy them, because brokers write dead letters with the ACLs
 * of the principal who set the config.
 */
import { kafkaErrors } from "#base/error-codes.ts";
import { shellCommand } from "#base/shell-command.ts";
import { describeGroupConfig } from "#contract/config-description.ts";
import { type ConfigMap, NO_BROKER_CONFIG } from "#contract/config-values.ts";
import { describeConfigs } from "#protocol/apis/32-describe-configs.ts";
import { resourceTypes } from "#protocol/resource-types.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { denialIn, throwIfError } from "../../client/errors.ts";
import { configResourcesOf } from "../check/survey.ts";
import { settingsOf } from "../check/topic-survey.ts";
import { chunksOf } from "../metadata/clusters.ts";
import { type ConfigDifference, harmfulDifferences } from "./config-differences.ts";
import type { GroupClusters } from "./logs.ts";

export interface ConfigFinding {
  readonly id: string;
  /**
   * - `different`: the target's configs can lose, skip or wrongly deliver records.
   * - `unverified`: the source's group has configs, but the user may not read them in one cluster.
   * - `unknown`: the user may not read the configs, and nothing shows that the group has any. This is no failure,
   *   because a group without configs moves without that permission.
   */
  readonly verdict: "different" | "unverified" | "unknown";
  readonly message: string;
  readonly remedy: string;
}

const GROUPS_PER_REQUEST = 100;
/** How a broker without group configs responds. */
const UNSUPPORTED: readonly number[] = [kafkaErrors.INVALID_REQUEST, kafkaErrors.UNSUPPORTED_VERSION];

/** The effective configs by group. Omits the groups whose configs the user may not describe. */
async function configsByGroup(client: AdminClient, ids: readonly string[]): Promise<Map<string, ConfigMap>> {
  const found = new Map<string, ConfigMap>();
  for (const chunk of chunksOf(ids, GROUPS_PER_REQUEST)) {
    const resources = chunk.map((resourceName) => {
      return { resourceType: resourceTypes.group, resourceName, configurationKeys: null };
    });
    const request = { resources, includeSynonyms: false, includeDocumentation: false };
    await client.call((kafka) =>
      kafka.withRetries(async () => {
        for (const result of (await kafka.sendToAny(describeConfigs, request)).results) {
          if (result.errorCode === kafkaErrors.GROUP_AUTHORIZATION_FAILED) continue;
          const configs = UNSUPPORTED.includes(result.errorCode) ? [] : throwIfError(result).configs;
          found.set(result.resourceName, settingsOf(configs));
        }
      }),
    );
  }
  return found;
}

/** The groups that have configs of their own; null without DescribeConfigs on the cluster. */
async function configuredGroups(client: AdminClient): Promise<Set<string> | null> {
  try {
    return new Set((await configResourcesOf(client)).get(resourceTypes.group));
  } catch (error) {
    if (denialIn(error) === null) throw error;
    return null;
  }
}

const defaultConfigs = (): ConfigMap =>
  Object.fromEntries(describeGroupConfig({}, NO_BROKER_CONFIG).map(({ name, value }) => [name, value ?? ""]));

function differing(id: string, differences: readonly ConfigDifference[]): ConfigFinding {
  const values = differences.map(
    ({ key, source, target }) => `${key} is ${source} in the source and ${target || "empty"} in the target`,
  );
  const command = shellCommand([
    "configs",
    "set",
    "--group",
    id,
    ...differences.map((one) => `${one.key}=${one.source}`),
  ]);
  const message = `its configs in the target can lose, skip or wrongly deliver records (${values.join(", ")})`;
  return { id, verdict: "different", message, remedy: `run \`${command}\`` };
}

const denied = (id: string, cluster: "source" | "target", hasConfigs: boolean): ConfigFinding => ({
  id,
  verdict: hasConfigs ? "unverified" : "unknown",
  message: `${hasConfigs ? "it has configs in the source, but " : ""}its configs cannot be read in the ${cluster}`,
  remedy: "to compare them, grant DescribeConfigs on the group in both clusters",
});

/** At most one finding for each of the share groups `ids`. Sends no request if there are none. */
export async function compareGroupConfigs(
  clusters: Pick<GroupClusters, "source" | "target">,
  ids: readonly string[],
): Promise<ConfigFinding[]> {
  const originals = await configsByGroup(clusters.source, ids);
  const copies = await configsByGroup(clusters.target, [...originals.keys()]);
  const configured = ids.every((id) => originals.has(id)) ? null : await configuredGroups(clusters.source);
  return ids.flatMap((id) => {
    const [source, target] = [originals.get(id), copies.get(id)];
    if (source === undefined) return configured?.has(id) === false ? [] : denied(id, "source", configured !== null);
    const differences = harmfulDifferences({ source, target: target ?? defaultConfigs() });
    if (target === undefined) return denied(id, "target", differences.length > 0);
    return differences.length > 0 ? differing(id, differences) : [];
  });
}
