import { OFFSETS_TOPIC, SHARES_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { FLUSH_MESSAGES_KEY } from "#contract/record-protection.ts";
import type { TopicRow } from "#contract/rows.ts";
import { type State, topicByName, topicConfigOf } from "../state.ts";

/*
 * While any user topic is synced, so are the topics of offsets, transaction state and share state. The controller puts
 * the setting into their `config`, which brokers and controllers of 0.7.0 obey too. It does so even if the cluster's
 * default is 1, because a static default changes without a commit.
 */

const STATE_TOPICS: readonly string[] = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARES_TOPIC];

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

/** The state topics whose rows lack the controller's setting although they need it, or the reverse. */
export function revisedStateTopics(state: State): TopicRow[] {
  return STATE_TOPICS.flatMap((name) => {
    const topic = topicByName(state, name);
    if (topic === null) return [];
    const row = withStateSyncing(state, topic);
    return row === topic ? [] : [row];
  });
}
