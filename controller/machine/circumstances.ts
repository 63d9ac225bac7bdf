import type { BrokerId } from "#base/ids.ts";
import { isTrue } from "#contract/config-text.ts";
import { topicValue } from "#contract/config-values.ts";
import type { TopicRow } from "#contract/rows.ts";
import { comparesLogs } from "./offline-partitions.ts";
import type { Circumstances } from "./partition-election.ts";
import { isAlive, isLeaving, type State, topicLayers } from "./state.ts";

/** What an election of a topic's partitions has to know; `dead` count as dead though the registry has them alive. */
export function circumstancesOf(
  state: State,
  topic: TopicRow,
  { dead, successor }: { dead?: ReadonlySet<BrokerId>; successor?: BrokerId | undefined } = {},
): Circumstances {
  let isUncleanAllowed: boolean | null = null;
  return {
    successor,
    isAlive: (broker) => dead?.has(broker) !== true && isAlive(state, broker),
    isLeaving: (broker) => isLeaving(state, broker),
    // Computed when asked: hardly any election gets that far.
    get isUncleanAllowed(): boolean {
      isUncleanAllowed ??= allowsUncleanElection(state, topic) && !comparesLogs(state);
      return isUncleanAllowed;
    },
  };
}

export const allowsUncleanElection = (state: State, topic: TopicRow): boolean =>
  isTrue(topicValue("unclean.leader.election.enable", topic.config, topicLayers(state)));
