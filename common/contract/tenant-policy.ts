import { kafkaErrors } from "../base/error-codes.ts";
import { MIN_ISR_KEY } from "./size-defaults.ts";
import {
  hasPrefix,
  isGranted,
  isTenant,
  limitsIn,
  prefixesIn,
  type Range,
  type SettingLimit,
  type Tenancy,
  type TenantTopic,
} from "./tenancy.ts";

/* Judges what a tenant does to a topic, whichever interface it uses (docs/adr/0094). */

/** The reason of a Topic's condition. */
export type ViolatedLimit = "NameNotAllowed" | "PartitionLimitExceeded" | "LimitExceeded";

export interface Violation {
  readonly errorCode: number;
  readonly errorMessage: string;
  readonly violatedLimit: ViolatedLimit;
}

/** The effective values of a topic. */
export interface TopicValues {
  readonly replicationFactor: number;
  readonly setting: (key: string) => string;
}

export interface TopicChange extends TenantTopic {
  /** Null: the topic is new. */
  readonly before: TopicValues | null;
  readonly after: TopicValues;
  /** The partitions that the namespace has, and those that the change adds to them. */
  readonly partitions: { readonly used: number; readonly added: number };
}

const WHERE = "the Cluster's spec.allowedNamespaces.limits";

const violation = (violatedLimit: ViolatedLimit, errorMessage: string): Violation => ({
  errorCode: kafkaErrors.POLICY_VIOLATION,
  errorMessage,
  violatedLimit,
});

/** Null if the namespace may create a topic of this name. */
export function nameViolation(tenancy: Tenancy, { namespace, topic }: TenantTopic): Violation | null {
  if (namespace === tenancy.namespace) return null;
  const prefixes = prefixesIn(tenancy, namespace);
  if (hasPrefix(prefixes, topic) || isGranted(tenancy.creation, { namespace, topic })) return null;
  const listed = prefixes.map((prefix) => `"${prefix}"`).join(" or ");
  return violation(
    "NameNotAllowed",
    `Topic names of namespace ${namespace} must start with ${listed} (${WHERE}). Choose such a name.`,
  );
}

/** Null unless the change exceeds a limit further than the topic or its namespace already does. */
export function violationOf(tenancy: Tenancy | null, change: TopicChange): Violation | null {
  const { namespace, before } = change;
  if (tenancy === null || !isTenant(tenancy, namespace)) return null;
  const { maxPartitions, replicationFactor = {}, topicConfig = [] } = limitsIn(tenancy, namespace);
  const problems = [factorProblem(replicationFactor, change), ...topicConfig.map((one) => settingProblem(one, change))];
  const exceeded = problems.filter((problem) => problem !== null).join("; ");
  return (
    (before === null ? nameViolation(tenancy, change) : null) ??
    (exceeded === "" ? null : violation("LimitExceeded", `In namespace ${namespace}, ${exceeded} (${WHERE}).`)) ??
    partitionViolation(maxPartitions, change)
  );
}

function partitionViolation(max: number | undefined, { namespace, partitions }: TopicChange): Violation | null {
  const { used, added } = partitions;
  if (max === undefined || added === 0 || used + added <= max) return null;
  return violation(
    "PartitionLimitExceeded",
    `Namespace ${namespace} has ${used} of at most ${max} partitions, and this topic would add ${added}. ` +
      `Request fewer, delete other topics, or ask an administrator to raise maxPartitions in ${WHERE}. ` +
      "The topic of a deleted Topic counts while it is retained or awaits deletion.",
  );
}

function isFurtherOutside(
  { min = -Infinity, max = Infinity }: Range,
  { before, after }: { before: number | null; after: number },
): boolean {
  return after < Math.min(min, before ?? min) || after > Math.max(max, before ?? max);
}

function rangeText({ min, max }: Range): string {
  if (min === undefined) return `at most ${max}`;
  if (max === undefined) return `at least ${min}`;
  return min === max ? String(min) : `from ${min} to ${max}`;
}

function factorProblem(range: Range, { before, after }: TopicChange): string | null {
  const factors = { before: before?.replicationFactor ?? null, after: after.replicationFactor };
  if (!isFurtherOutside(range, factors)) return null;
  return `the replication factor must be ${rangeText(range)}, not ${factors.after}`;
}

const LOCAL = "local.";

/** The amount that a numeric setting stands for. */
function amountOf(key: string, topic: TopicValues): number {
  const value = Number(topic.setting(key));
  if (key === MIN_ISR_KEY) return Math.min(value, topic.replicationFactor);
  if (!key.includes("retention.") || value >= 0) return value;
  // A local retention of -2 is that of the topic. Any other negative retention is unlimited.
  return key.startsWith(LOCAL) && value === -2 ? amountOf(key.slice(LOCAL.length), topic) : Infinity;
}

/** A list, such as `cleanup.policy`, is judged by its elements. */
const elementsOf = (key: string, topic: TopicValues | null): string[] =>
  topic === null
    ? []
    : topic
        .setting(key)
        .toLowerCase()
        .split(/\s*,\s*/);

function settingProblem(limit: SettingLimit, { before, after }: TopicChange): string | null {
  const { key, values } = limit;
  const amount = amountOf(key, after);
  if (isFurtherOutside(limit, { before: before && amountOf(key, before), after: amount })) {
    const isCapped = key === MIN_ISR_KEY && amount < Number(after.setting(key));
    const actual = isCapped ? `${amount} (the replication factor caps it)` : amount === Infinity ? "unlimited" : amount;
    return `${key} must be ${rangeText(limit)}, not ${actual}`;
  }
  if (values === undefined) return null;
  const accepted = [...values.map((value) => value.toLowerCase()), ...elementsOf(key, before)];
  if (elementsOf(key, after).every((element) => accepted.includes(element))) return null;
  return `${key} must be ${values.join(" or ")}, not ${after.setting(key)}`;
}
