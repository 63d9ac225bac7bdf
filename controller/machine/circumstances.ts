import type { BrokerId } from "#base/ids.ts";
import { isTrue } from "#contract/config-text.ts";
import { topicValue } from "#contract/config-values.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { Circumstances } from "./partition-election.ts";
import { isAlive, isLeaving, type State, topicLayers } from "./state.ts";

/** What an election has to know; `dead` count as dead though the registry has them alive. */
export function circumstancesOf(
  state: State,
  { dead, successor }: { dead?: ReadonlySet<BrokerId>; successor?: BrokerId | undefined } = {},
): Circumstances {
  return {
    successor,
    isAlive: (broker) => dead?.has(broker) !== true && isAlive(state, broker),
    isLeaving: (broker) => isLeaving(state, broker),
  };
}

export const allowsUncleanElection = (state: State, topic: TopicRow): boolean =>
  isTrue(topicValue("unclean.leader.election.enable", topic.config, topicLayers(state)));
