// The requests that make a topic match its Topic. The operator and `tidemark up` both send them.
import { canonicalTopicConfig, validateTopicConfig } from "#contract/config-validation.ts";
import type { AdminRequest, ConfigChange } from "#contract/admin-calls.ts";
import type { TopicOwner, TopicRow } from "#contract/rows.ts";
import { configTexts } from "../resources/kafka-config.ts";
import type { TopicSpec } from "../resources/topic.ts";

type Request<Kind extends AdminRequest["kind"]> = Extract<AdminRequest, { kind: Kind }>;

export type TopicUpdate =
  | { readonly kind: "ask"; readonly key: "grow"; readonly request: Request<"createPartitions"> }
  | { readonly kind: "ask"; readonly key: "configure"; readonly request: Request<"alterConfigs"> }
  | { readonly kind: "move"; readonly key: "replicate"; readonly request: Request<"setReplicationFactor"> };

export interface ExistingTopic {
  readonly row: TopicRow;
  /** The distinct replication factors of its partitions, once their reassignments are complete. */
  readonly factors: readonly number[];
}

/** The valid entries of `spec.config` in canonical form, and one message for each invalid entry. */
export function validConfig(spec: TopicSpec): { config: Record<string, string>; problems: string[] } {
  const config: Record<string, string> = {};
  const problems: string[] = [];
  const { unmanagedConfig = [] } = spec;
  for (const [key, value] of Object.entries(configTexts(spec.config))) {
    const isBoth = unmanagedConfig.includes(key);
    const problem = isBoth
      ? `${key} must not be in both config and unmanagedConfig`
      : validateTopicConfig({ [key]: value });
    if (problem === null) config[key] = value;
    else problems.push(problem);
  }
  return { config: canonicalTopicConfig(config), problems };
}

export function topicCreation(
  spec: TopicSpec,
  identity: { readonly name: string; readonly owner?: TopicOwner },
): Request<"createTopics"> {
  const { partitions: partitionCount = -1, replicationFactor = -1 } = spec;
  const { config } = validConfig(spec);
  const topics = [{ ...identity, partitionCount, replicationFactor, assignments: null, config }];
  return { kind: "createTopics", topics, validateOnly: false };
}

/** @param options.resetsOmittedKeys  also reset the keys that are in neither `config` nor `unmanagedConfig`. */
export function topicUpdates(
  spec: TopicSpec,
  { row, factors }: ExistingTopic,
  { resetsOmittedKeys }: { resetsOmittedKeys: boolean },
): TopicUpdate[] {
  const { name } = row;
  const updates: TopicUpdate[] = [];
  const totalCount = spec.partitions ?? row.partitionCount;
  // Only the source adds partitions to a mirrored topic.
  if (totalCount > row.partitionCount && row.mirror === undefined) {
    const topics = [{ name, totalCount, assignments: null }];
    updates.push({ kind: "ask", key: "grow", request: { kind: "createPartitions", topics, validateOnly: false } });
  }
  const changes = [...changedKeys(spec, row), ...(resetsOmittedKeys ? omittedKeys(spec, row) : [])];
  if (changes.length > 0) {
    const resources = [{ kind: "topic" as const, name, changes }];
    updates.push({ kind: "ask", key: "configure", request: { kind: "alterConfigs", resources, validateOnly: false } });
  }
  const { replicationFactor } = spec;
  if (replicationFactor !== undefined && factors.some((one) => one !== replicationFactor)) {
    const request = { kind: "setReplicationFactor", topic: name, replicationFactor } as const;
    updates.push({ kind: "move", key: "replicate", request });
  }
  return updates;
}

/** Why the topic cannot get the number of partitions in `spec`; null if it can. */
export function shrinkProblem({ partitions = Infinity }: TopicSpec, { partitionCount: has }: TopicRow): string | null {
  if (partitions >= has) return null;
  return `The topic has ${has} partitions, and partitions cannot be removed; set spec.partitions to ${has}.`;
}

/** Where `spec` differs from a topic's source in a way that its author may not expect; null if it does not. */
export function sourceWarning(spec: TopicSpec, { copiedConfig = {}, mirror, partitionCount }: TopicRow): string | null {
  const { config } = validConfig(spec);
  const limitOf = (text: string): number => (Number(text) < 0 ? Infinity : Number(text));
  const keepsLess = (key: string, own: string, copied: string): boolean =>
    key === "cleanup.policy" ? own.split(",").some((one) => !copied.includes(one)) : limitOf(own) < limitOf(copied);
  const warnings = ["retention.ms", "retention.bytes", "cleanup.policy"].flatMap((key) => {
    const [own, copied] = [config[key], copiedConfig[key]];
    if (own === undefined || copied === undefined || !keepsLess(key, own, copied)) return [];
    return [`${key}=${own} deletes records that the source keeps; set it to ${copied} in spec.config to keep them.`];
  });
  if (mirror !== undefined && (spec.partitions ?? 0) > partitionCount) {
    warnings.push(`The topic has the source's ${partitionCount} partitions; more are added after its promotion.`);
  }
  return warnings.length === 0 ? null : warnings.join(" ");
}

function changedKeys(spec: TopicSpec, row: TopicRow): ConfigChange[] {
  return Object.entries(validConfig(spec).config)
    .filter(([key, value]) => row.config[key] !== value)
    .map(([key, value]) => ({ key, operation: "set", value }));
}

const isOmitted = ({ config = {}, unmanagedConfig = [] }: TopicSpec, key: string): boolean =>
  !Object.hasOwn(config, key) && !unmanagedConfig.includes(key);

export const omitsCopiedKeys = (spec: TopicSpec, { copiedConfig = {} }: TopicRow): boolean =>
  Object.keys(copiedConfig).some((key) => isOmitted(spec, key));

/**
 * The default of a key that was copied from a source could delete the copied records. While the topic is mirrored, a
 * reset restores the source's value. Afterwards the key is left to clients.
 */
function omittedKeys(spec: TopicSpec, { config, copiedConfig = {}, mirror }: TopicRow): ConfigChange[] {
  const isKept = (key: string): boolean =>
    Object.hasOwn(copiedConfig, key) && (mirror === undefined || config[key] === copiedConfig[key]);
  return Object.keys(config)
    .filter((key) => isOmitted(spec, key) && !isKept(key))
    .map((key) => ({ key, operation: "delete", value: null }));
}
