import { isTrue } from "#contract/config-text.ts";
import { topicValue } from "#contract/config-values.ts";
import type { TopicRow } from "#contract/rows.ts";
import { type State, topicLayers } from "./state.ts";

export const allowsUncleanElection = (state: State, topic: TopicRow): boolean =>
  isTrue(topicValue("unclean.leader.election.enable", topic.config, topicLayers(state)));
