// The requests that make a topic match its Topic. The operator and `tidemark up` both send them.
import { canonicalTopicConfig, validateTopicConfig } from "#contract/config-validation.ts";
import type { AdminRequest, ConfigChange } from "#contract/control.ts";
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
  if (totalCount > row.partitionCount) {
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

function changedKeys(spec: TopicSpec, row: TopicRow): ConfigChange[] {
  return Object.entries(validConfig(spec).config)
    .filter(([key, value]) => row.config[key] !== value)
    .map(([key, value]) => ({ key, operation: "set", value }));
}

function omittedKeys(spec: TopicSpec, row: TopicRow): ConfigChange[] {
  const given = new Set([...Object.keys(spec.config ?? {}), ...(spec.unmanagedConfig ?? [])]);
  return Object.keys(row.config)
    .filter((key) => !given.has(key))
    .map((key) => ({ key, operation: "delete", value: null }));
}
