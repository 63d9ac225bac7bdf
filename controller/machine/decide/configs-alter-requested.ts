import { kafkaErrors } from "#base/error-codes.ts";
import { brokerId } from "#base/ids.ts";
import { changeConfig, changeGroupConfig } from "#contract/change-config.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import type { AdminRequest, AdminResponse, Outcome, Requester } from "#contract/admin-calls.ts";
import type { GroupConfigRow } from "#contract/group-settings.ts";
import type { TopicRow } from "#contract/rows.ts";
import { sourceConfigOf } from "#contract/kept-config.ts";
import { MIN_ISR_KEY } from "#contract/size-defaults.ts";
import { applyAll, draftOf } from "../apply.ts";
import { isUserTopic } from "#contract/internal-topics.ts";
import type { Change } from "../changes.ts";
import { withDeadLetterAuthor } from "../dead-letter-settings.ts";
import type { Decision } from "../decision.ts";
import type { Event } from "../events.ts";
import { minIsrOf, minIsrSettingOf, withMinIsr } from "../min-isr.ts";
import { unsetsThrottle, withoutMoveThrottles } from "../move-throttles.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { plaintextProblem } from "../plaintext.ts";
import { type State, topicByName, topicLayers } from "../state.ts";
import { loosenedRows } from "../syncing/loosened-rows.ts";
import { withoutStateSyncing, withStateSyncing } from "../syncing/state-topics.ts";
import { foreignProblem, limitProblem } from "../tenant-checks.ts";
import { withoutStoreChecks } from "../tiering/store-check.ts";
import { isTiered } from "../tiering/store-location.ts";
import { withConfiguredTiering } from "../tiering/topic-tiering.ts";

type Asked = Extract<AdminRequest, { kind: "alterConfigs" }>["resources"][number];
type Answered = Extract<AdminResponse, { kind: "alterConfigs" }>["resources"][number];
type Problem = { readonly errorCode: number; readonly errorMessage: string };

/**
 * Changes settings, and the rows that depend on them. minIsr changes in the same commit. When `flush.messages` is
 * relaxed, `synced` is cleared in an earlier commit, so that no election relies on syncs that no longer happen.
 */
export function decideConfigsAlterRequested(
  state: State,
  event: Extract<Event, { kind: "configsAlterRequested" }>,
): Decision {
  const draft = draftOf(state);
  const settings: Change[] = [];
  const groups = new Map<string, GroupConfigRow>();
  const resources = event.request.resources.map((asked): Answered => {
    const { kind, name } = asked;
    if (kind === "group") return { kind, name, ...alterGroup(draft, asked, groups) };
    const altered = alter(draft, asked, event.request.requester);
    if ("errorCode" in altered) return { kind, name, ...altered };
    applyAll(draft, [altered]);
    settings.push(altered);
    return { kind, name, errorCode: kafkaErrors.NONE, errorMessage: null };
  });
  if (groups.size > 0) settings.push({ kind: "groupConfigs", rows: [...groups.values()] });
  const answer = { kind: "admin", response: { kind: "alterConfigs", resources } } as const;
  if (event.request.validateOnly || settings.length === 0) return { commits: [], answer };
  const touched = touchedTopics(draft, settings);
  const loosened = loosenedRows(touched, { before: state, after: draft });
  applyAll(draft, loosened);
  const commits = loosened.length === 0 ? [] : [loosened];
  const released = touched.flatMap((topic) =>
    topic.tiering === undefined || isTiered(topic) ? [] : withoutStoreChecks(draft, topic.topicId),
  );
  applyAll(draft, released);
  const isUnset = event.request.resources.some(
    (asked, index) => unsetsThrottle(asked) && resources[index]?.errorCode === kafkaErrors.NONE,
  );
  const unthrottled = isUnset ? withoutMoveThrottles(draft) : [];
  applyAll(draft, unthrottled);
  const resized = minIsrRows(touched, { before: state, after: draft });
  return { commits: [...commits, [...released, ...unthrottled, ...resized, ...settings]], answer };
}

function alter(state: State, asked: Asked, requester: Requester | undefined): Change | Problem {
  const changed = (kind: "topic" | "broker", current: ConfigMap): ConfigMap | Problem => {
    const resource = { kind, name: asked.name, isUserTopic: isUserTopic({ name: asked.name, config: current }) };
    const outcome = changeConfig(asked.replaces === true ? {} : current, asked.changes, resource);
    if (outcome.kind === "changed") return outcome.config;
    return { errorCode: kafkaErrors.INVALID_CONFIG, errorMessage: outcome.reason };
  };
  if (asked.kind === "topic") {
    const stored = topicByName(state, asked.name);
    if (stored === null) {
      return {
        errorCode: kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION,
        errorMessage: `The topic '${asked.name}' does not exist.`,
      };
    }
    const foreign = foreignProblem(state, requester, asked.name);
    if (foreign !== null) return foreign;
    const topic = withoutStateSyncing(stored);
    const own = changed("topic", topic.config);
    if (isProblem(own)) return own;
    // While the topic is mirrored, the source's value takes the place of the cluster's default.
    const config = topic.mirror === undefined ? own : { ...sourceConfigOf(topic), ...own };
    const row = withConfiguredTiering(state, { ...withoutPendingMinIsr(topic, asked), config }, topic);
    if (typeof row === "string") return { errorCode: kafkaErrors.INVALID_CONFIG, errorMessage: row };
    const violation = limitProblem(state, { namespace: requester?.namespace, topic: row });
    return violation ?? { kind: "topic", row: withStateSyncing(state, row) };
  }
  if (asked.name !== "" && !isRegistered(state, asked.name)) {
    return { errorCode: kafkaErrors.INVALID_REQUEST, errorMessage: `Broker '${asked.name}' does not exist.` };
  }
  const problem = plaintextProblem(state, asked.changes);
  if (problem !== null) return { errorCode: kafkaErrors.INVALID_CONFIG, errorMessage: problem };
  const config = changed("broker", state.brokerConfigs.get(asked.name) ?? {});
  return isProblem(config) ? config : { kind: "brokerConfig", row: { broker: asked.name, config } };
}

/** An explicit min ISR replaces the one that the topic would get when its replicas have been added. */
function withoutPendingMinIsr(topic: TopicRow, { changes }: Asked): TopicRow {
  const isSet = changes.some(({ key, operation }) => key === MIN_ISR_KEY && operation === "set");
  if (!isSet || topic.cappedReplication === undefined) return topic;
  const { minIsr: _, ...cappedReplication } = topic.cappedReplication;
  return { ...topic, cappedReplication };
}

/** A group can have settings without having members. Its row is added to `altered` if the request changes it. */
function alterGroup(state: State, asked: Asked, altered: Map<string, GroupConfigRow>): Outcome {
  const { name: group, changes } = asked;
  const before = altered.get(group) ?? state.groupConfigs.get(group) ?? { group, config: {} };
  const outcome = changeGroupConfig(asked.replaces === true ? {} : before.config, changes, topicLayers(state));
  if (outcome.kind === "refused") return { errorCode: kafkaErrors.INVALID_CONFIG, errorMessage: outcome.reason };
  const row = withDeadLetterAuthor(before, outcome.config, asked);
  const isSameAuthor = JSON.stringify(before.deadLetterAuthor) === JSON.stringify(row.deadLetterAuthor);
  if (!isSame(before.config, row.config) || !isSameAuthor) altered.set(group, row);
  return { errorCode: kafkaErrors.NONE, errorMessage: null };
}

const isSame = (a: ConfigMap, b: ConfigMap): boolean =>
  Object.keys({ ...a, ...b }).every((name) => a[name] === b[name]);

const isProblem = (value: ConfigMap | Problem): value is Problem => typeof value["errorCode"] === "number";

const isRegistered = (state: State, name: string): boolean =>
  /^\d{1,10}$/.test(name) && state.brokers.has(brokerId(Number(name)));

/** Topics whose effective configuration these settings may change: the named topics, or all topics. */
function touchedTopics(after: State, settings: readonly Change[]): TopicRow[] {
  const isDefaultTouched = settings.some((change) => change.kind === "brokerConfig" && change.row.broker === "");
  if (isDefaultTouched) return [...after.topics.values()];
  const named = new Set(settings.flatMap((change) => (change.kind === "topic" ? [change.row.topicId] : [])));
  return [...named].map((topicId) => after.topics.get(topicId)!);
}

function minIsrRows(topics: readonly TopicRow[], { before, after }: { before: State; after: State }): Change[] {
  const changes: Change[] = [];
  for (const topic of topics) {
    const setting = minIsrSettingOf(after, topic);
    // When the key is unset, partitions get the default of a new topic, and do not keep the value that was set.
    const wasDefault = minIsrSettingOf(before, before.topics.get(topic.topicId)!).isDefault;
    for (const row of after.partitions.get(topic.topicId) ?? []) {
      const minIsr = minIsrOf(setting, wasDefault ? row : { ...row, minIsr: undefined });
      if (minIsr !== row.minIsr) changes.push(...rowChanges(after, row, { draft: withMinIsr(row, minIsr) }));
    }
  }
  return changes;
}
