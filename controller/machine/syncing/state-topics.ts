import { OFFSETS_TOPIC, SHARES_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { FLUSH_MESSAGES_KEY } from "#contract/record-protection.ts";
import type { TopicRow } from "#contract/rows.ts";
import { apply } from "../apply.ts";
import type { Change } from "../changes.ts";
import type { Decision } from "../decision.ts";
import type { Event } from "../events.ts";
import { type State, topicByName, topicConfigOf } from "../state.ts";
import { loosenedRows } from "./loosened-rows.ts";

/*
 * While any user topic is synced, so are the topics of offsets, transaction state and share state. The controller puts
 * the setting into their `config`, which brokers and controllers of 0.7.0 obey too. It does so even if the cluster's
 * default is 1, because a static default changes without a commit.
 */

const STATE_TOPICS: readonly string[] = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARES_TOPIC];

/** The changes that can start or end the syncing of a topic. */
const SETTING_KINDS: ReadonlySet<Change["kind"]> = new Set(["topic", "topicDeleted", "brokerConfig"]);

function hasSyncedUserTopic(state: State): boolean {
  const { synced, unset } = state.flushCounts;
  return synced > 0 || (unset > 0 && topicConfigOf(state, { config: {} }).flushMessages === 1);
}

/** The topic without the controller's setting. A controller of 0.7.0 keeps the mark when a user changes the value. */
export function withoutStateSyncing(topic: TopicRow): TopicRow {
  if (topic.syncsWithUserTopics === undefined) return topic;
  const { syncsWithUserTopics: _, ...row } = topic;
  const { [FLUSH_MESSAGES_KEY]: value, ...config } = topic.config;
  return value === "1" ? { ...row, config } : row;
}

/**
 * The topic with the controller's setting exactly if it needs that setting now.
 * @returns the same row if nothing changes.
 */
export function withStateSyncing(state: State, topic: TopicRow): TopicRow {
  if (!STATE_TOPICS.includes(topic.name)) return topic;
  const own = withoutStateSyncing(topic);
  if (FLUSH_MESSAGES_KEY in own.config || !hasSyncedUserTopic(state)) return own;
  if (FLUSH_MESSAGES_KEY in topic.config) return topic;
  return { ...own, config: { ...own.config, [FLUSH_MESSAGES_KEY]: "1" }, syncsWithUserTopics: true };
}

/** Decides an event, and starts or ends the syncing of the state topics in its last commit. */
export function decideWithStateSyncing(
  state: State,
  event: Event,
  decide: (state: State, event: Event) => Decision,
): Decision {
  const decision = decide(state, event);
  const settings = decision.commits.flatMap((changes) => changes.filter(({ kind }) => SETTING_KINDS.has(kind)));
  // `circumstancesChanged` follows a takeover and a new static configuration.
  if (settings.length === 0 && event.kind !== "circumstancesChanged") return decision;
  const after = apply(state, settings, state.version);
  const topics = revisedTopics(after);
  if (topics.length === 0) return decision;
  const loosened = loosenedRows(topics, { before: state, after });
  // The decision may change the same partitions, so it must start from their new epochs.
  const { commits, answer } = loosened.length === 0 ? decision : decide(apply(state, loosened, state.version), event);
  const last = [...(commits.at(-1) ?? []), ...topics.map((row): Change => ({ kind: "topic", row }))];
  return { commits: [...(loosened.length === 0 ? [] : [loosened]), ...commits.slice(0, -1), last], answer };
}

function revisedTopics(state: State): TopicRow[] {
  return STATE_TOPICS.flatMap((name) => {
    const topic = topicByName(state, name);
    if (topic === null) return [];
    const row = withStateSyncing(state, topic);
    return row === topic ? [] : [row];
  });
}
