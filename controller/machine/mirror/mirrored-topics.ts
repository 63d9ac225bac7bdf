import { assert } from "#base/assert.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import { canonicalTopicConfig, validateTopicConfig } from "#contract/config-validation.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import { isReservedTopic, reservedTopicProblem } from "#contract/internal-topics.ts";
import {
  isRecoverable,
  MIRRORED_PARTITIONS_MAX,
  type MirrorOutcome,
  type MirrorState,
  promotionKey,
  type SourceTopic,
} from "#contract/mirror.ts";
import { FLUSH_MESSAGES_KEY } from "#contract/record-protection.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { Tenancy } from "#contract/tenancy.ts";
import { MIN_ISR_KEY } from "#contract/size-defaults.ts";
import { REMOTE_STORAGE_KEY } from "#contract/tiering-conflict.ts";
import { applyAll, type Draft, draftOf } from "../apply.ts";
import type { Change } from "../changes.ts";
import { grow } from "../decide/partitions-create-requested.ts";
import { create, nameProblem } from "../decide/topics-create-requested.ts";
import type { Decision } from "../decision.ts";
import type { Event, LogCheck } from "../events.ts";
import { PartitionMemory } from "../partition-memory.ts";
import { type State, topicByName } from "../state.ts";
import { withConfiguredTiering } from "../tiering/topic-tiering.ts";
import { withoutMirror } from "./mirror-states.ts";
import { accepted, rejected, responded } from "./outcomes.ts";
import { ungrantedTenant } from "./tenants.ts";

/** These describe the local replicas, and partitions' rows depend on them. */
const LOCAL_KEYS: readonly string[] = [MIN_ISR_KEY, FLUSH_MESSAGES_KEY, REMOTE_STORAGE_KEY];

/** The decision so far. */
interface Work {
  readonly draft: Draft;
  readonly memory: PartitionMemory;
  readonly start: number;
  add(changes: readonly Change[]): void;
}

/** Creates or marks a mirror of each topic, and gives it the source's partitions and settings. */
export function mirrorTopics(
  state: State,
  sources: readonly SourceTopic[],
  { topicIds, start, checks }: Extract<Event, { kind: "mirrorAlterRequested" }>,
): Decision {
  const draft = draftOf(state);
  const memory = new PartitionMemory();
  const changes: (readonly Change[])[] = [];
  const add = (more: readonly Change[]): void => {
    applyAll(draft, more);
    changes.push(more);
  };
  const results = sources.map((source, index): MirrorOutcome => {
    const work = { draft, memory, start: start + index, add };
    const topic = topicByName(draft, source.name);
    const problem = sourceProblem(draft, source);
    if (topic === null) return problem ?? createMirror(work, source, topicIds[index]!);
    if (topic.mirror !== undefined && topic.mirror.state !== "checking") return problem ?? follow(work, topic, source);
    const obstacle =
      problem ?? markingProblem(topic, source, state.tenancy) ?? emptinessProblem(topic, checks.get(topic.topicId));
    if (obstacle !== null) {
      if (topic.mirror !== undefined) add([{ kind: "topic", row: withoutMirror(topic) }]);
      return obstacle;
    }
    // The first check ran beside producers. The second one counts, because leaders had the state `checking` by then.
    const row = marked(topic, source, topic.mirror === undefined ? "checking" : "copying");
    const configured = withCopiedConfig(draft, row, source);
    if (typeof configured === "string") {
      if (topic.mirror !== undefined) add([{ kind: "topic", row: withoutMirror(topic) }]);
      return rejected(kafkaErrors.INVALID_CONFIG, configured);
    }
    add([{ kind: "topic", row: topic.mirror === undefined ? row : configured }]);
    return topic.mirror === undefined ? unchecked(topic) : follow(work, configured, source);
  });
  return responded(changes.flat(), results);
}

const marked = (topic: TopicRow, { sourceClusterId, sourceTopicId }: SourceTopic, state: MirrorState): TopicRow => ({
  ...topic,
  mirror: { sourceClusterId, sourceTopicId, state },
});

function sourceProblem({ promotions }: State, source: SourceTopic): MirrorOutcome | null {
  const { name, config, partitionCount } = source;
  if (isReservedTopic(name)) return rejected(kafkaErrors.INVALID_REQUEST, reservedTopicProblem(name));
  if (promotions.has(promotionKey(source))) {
    return rejected(kafkaErrors.POLICY_VIOLATION, `Topic ${name} was promoted, and is never mirrored again.`);
  }
  if (partitionCount < 1) return rejected(kafkaErrors.INVALID_PARTITIONS, "A topic must have at least one partition.");
  if (partitionCount > MIRRORED_PARTITIONS_MAX) {
    const message =
      `A mirrored topic can have at most ${MIRRORED_PARTITIONS_MAX} partitions, but the source's topic ${name} has ` +
      `${partitionCount}; copy it with MirrorMaker 2.`;
    return rejected(kafkaErrors.INVALID_PARTITIONS, message);
  }
  const local = LOCAL_KEYS.find((key) => key in config);
  const problem = local === undefined ? validateTopicConfig(config) : `${local} cannot be copied from the source`;
  return problem === null ? null : rejected(kafkaErrors.INVALID_CONFIG, problem);
}

function createMirror({ draft, memory, start, add }: Work, source: SourceTopic, topicId: TopicId): MirrorOutcome {
  const { name, partitionCount, config } = source;
  const own = withSourceSync(config, source);
  const wanted = { name, partitionCount, replicationFactor: -1, assignments: null, config: own };
  const created = nameProblem(draft, name) ?? create(draft, wanted, { topicId, start, memory });
  if ("errorCode" in created) return rejected(created.errorCode, created.errorMessage);
  const last = created.changes.pop();
  assert(last?.kind === "topic", "a topic's row follows those of its partitions");
  const row = { ...marked(last.row, source, "copying"), copiedConfig: canonicalTopicConfig(config) };
  add([...created.changes, { kind: "topic", row }]);
  return accepted(topicId);
}

const exists = ({ name }: TopicRow, but: string): MirrorOutcome =>
  rejected(
    kafkaErrors.TOPIC_ALREADY_EXISTS,
    `Topic ${name} exists in the target cluster and ${but}; ` +
      "save any records and delete it there, or exclude it from the mirror.",
  );

const unchecked = ({ name }: TopicRow): MirrorOutcome =>
  rejected(kafkaErrors.LEADER_NOT_AVAILABLE, `Not every leader has confirmed that topic ${name} is empty; retry.`);

function markingProblem(topic: TopicRow, source: SourceTopic, tenancy: Tenancy | null): MirrorOutcome | null {
  const tenant = ungrantedTenant(tenancy, topic);
  if (tenant !== undefined) {
    const message =
      `Topic ${topic.name} belongs to namespace ${tenant}. Delete it, or add it to the Cluster's ` +
      "spec.allowedNamespaces.adoption if that namespace may have the source's records.";
    return rejected(kafkaErrors.TOPIC_AUTHORIZATION_FAILED, message);
  }
  if (topic.closedLogs !== undefined) return exists(topic, "was promoted from an earlier topic of that name");
  if (topic.partitionCount <= source.partitionCount) return null;
  return exists(topic, `has ${topic.partitionCount} partitions, but the source has ${source.partitionCount}`);
}

function emptinessProblem(topic: TopicRow, check: LogCheck | undefined): MirrorOutcome | null {
  if (check?.logs === "written") return exists(topic, "is not empty");
  // Rows are replaced, never changed: with the same row, no write was allowed since the check.
  return check?.logs === "empty" && check.topic === topic ? null : unchecked(topic);
}

/** Brings a mirrored topic up to date, or resumes it. Partitions and syncing follow even if other settings fail. */
function follow({ draft, memory, start, add }: Work, topic: TopicRow, source: SourceTopic): MirrorOutcome {
  const { name, topicId, mirror } = topic;
  assert(mirror !== undefined, "only a mirrored topic follows its source");
  if (mirror.sourceClusterId !== source.sourceClusterId || mirror.sourceTopicId !== source.sourceTopicId) {
    return exists(topic, "mirrors another topic of that name");
  }
  if (isRecoverable(mirror)) {
    const { failure: _, ...resumed } = mirror;
    add([{ kind: "topic", row: { ...topic, mirror: resumed } }]);
  }
  if (mirror.failure !== undefined || mirror.state === "closing") return accepted(topicId);
  const config = withSourceSync(topic.config, source);
  const synced = config === topic.config ? topic : { ...topic, config };
  const row = withCopiedConfig(draft, synced, source);
  const next = typeof row === "string" ? synced : row;
  if (next !== topic) add([{ kind: "topic", row: next }]);
  if (source.partitionCount > topic.partitionCount) {
    const grown = grow(draft, { name, totalCount: source.partitionCount, assignments: null }, { start, memory });
    if ("errorCode" in grown) return rejected(grown.errorCode, grown.errorMessage, topicId);
    add(grown);
  }
  return typeof row === "string" ? rejected(kafkaErrors.INVALID_CONFIG, row, topicId) : accepted(topicId);
}

/** Syncing only ever begins, so no partition's `synced` has to be cleared. A local value takes precedence. */
const withSourceSync = (config: ConfigMap, { isSynced }: SourceTopic): ConfigMap =>
  isSynced === true && !(FLUSH_MESSAGES_KEY in config) ? { ...config, [FLUSH_MESSAGES_KEY]: "1" } : config;

/** The row with the source's settings, except for those that were set locally; or why it cannot have them. */
function withCopiedConfig(state: State, topic: TopicRow, source: SourceTopic): TopicRow | string {
  const { copiedConfig: before = {} } = topic;
  const changed = Object.entries(canonicalTopicConfig(source.config)).filter(([key, value]) => before[key] !== value);
  if (changed.length === 0) return topic;
  const applied = changed.filter(([key]) => topic.config[key] === undefined || topic.config[key] === before[key]);
  const config = { ...topic.config, ...Object.fromEntries(applied) };
  const copiedConfig = { ...before, ...Object.fromEntries(changed) };
  return validateTopicConfig(config) ?? withConfiguredTiering(state, { ...topic, config, copiedConfig }, topic);
}
