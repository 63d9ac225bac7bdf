// The requests that make a topic match its Topic. The operator and `tidemark up` both send them.
import { canonicalTopicConfig, validateTopicConfig } from "#contract/config-validation.ts";
import type { AdminRequest, ConfigChange, Requester } from "#contract/admin-calls.ts";
import { hasSource, isKeptByMirror, sourceConfigOf } from "#contract/kept-config.ts";
import { isProtectingKey, retainsLess } from "#contract/record-deletion-risk.ts";
import { KEEPABLE_KEYS } from "#contract/record-protection.ts";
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
  { resetsOmittedKeys, requester }: { resetsOmittedKeys: boolean; requester?: Requester },
): TopicUpdate[] {
  const { name } = row;
  const updates: TopicUpdate[] = [];
  const totalCount = spec.partitions ?? row.partitionCount;
  // Only the source adds partitions to a mirrored topic.
  if (totalCount > row.partitionCount && row.mirror === undefined) {
    const topics = [{ name, totalCount, assignments: null }];
    updates.push({
      kind: "ask",
      key: "grow",
      request: { kind: "createPartitions", topics, validateOnly: false, requester },
    });
  }
  const changes = [...changedKeys(spec, row), ...(resetsOmittedKeys ? omittedKeys(spec, row) : [])];
  if (changes.length > 0) {
    const resources = [{ kind: "topic" as const, name, changes }];
    updates.push({
      kind: "ask",
      key: "configure",
      request: { kind: "alterConfigs", resources, validateOnly: false, requester },
    });
  }
  const { replicationFactor } = spec;
  if (replicationFactor !== undefined && factors.some((one) => one !== replicationFactor)) {
    const request = { kind: "setReplicationFactor", topic: name, replicationFactor, requester } as const;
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
export function sourceWarning(spec: TopicSpec, row: TopicRow): string | null {
  if (!hasSource(row)) return null;
  const { copiedConfig = {}, mirror, partitionCount } = row;
  const { config } = validConfig(spec);
  const change = { before: copiedConfig, after: config };
  const warnings = (["retention.ms", "retention.bytes", "cleanup.policy"] as const).flatMap((key) => {
    const [own, copied] = [config[key], copiedConfig[key]];
    if (own === undefined || copied === undefined || !retainsLess(key, change)) return [];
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

/** The protecting keys in which the topic matches `spec`, also by lacking them. */
export function managedKeys(spec: TopicSpec, row: TopicRow): string[] {
  const { config } = validConfig(spec);
  return KEEPABLE_KEYS.filter((key) => row.config[key] === config[key]);
}

/**
 * The default of a key in `copiedConfig` could endanger records, so the key is left to clients. While the topic is
 * mirrored, a reset restores the source's value instead, and is skipped only if that value retains less.
 */
function isKept(row: TopicRow, key: string): boolean {
  const { config, copiedConfig = {}, mirror } = row;
  if (!Object.hasOwn(copiedConfig, key)) return isKeptByMirror(row, key);
  if (mirror === undefined || config[key] === copiedConfig[key] || !(key in sourceConfigOf(row))) return true;
  return isProtectingKey(key) && retainsLess(key, { before: config, after: copiedConfig });
}

/** The topic's settings that `spec` omits, and that the operator does not reset. */
export const keptConfig = (spec: TopicSpec, row: TopicRow): Record<string, string> =>
  Object.fromEntries(Object.entries(row.config).filter(([key]) => isOmitted(spec, key) && isKept(row, key)));

const omittedKeys = (spec: TopicSpec, row: TopicRow): ConfigChange[] =>
  Object.keys(row.config)
    .filter((key) => isOmitted(spec, key) && !isKept(row, key))
    .map((key) => ({ key, operation: "delete", value: null }));

/** For example, "set retention.ms=5 (was -1), reset segment.ms (was 9)". */
export const configChangesText = ({ resources }: Request<"alterConfigs">, before: TopicRow["config"]): string =>
  resources
    .flatMap(({ changes }) => changes)
    .map(
      ({ key, value }) => `${value === null ? `reset ${key}` : `set ${key}=${value}`} (was ${before[key] ?? "unset"})`,
    )
    .join(", ");
