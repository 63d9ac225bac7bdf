import { NO_TOPIC_ID } from "#base/ids.ts";
import type { Scheduler } from "../tasks/scheduler.ts";
import type { Service } from "../tasks/services.ts";
import type { BrokerContext } from "./context.ts";

/**
 * Loads and unloads coordinators as leadership of their partitions changes. Also deletes the committed offsets and the
 * share group state of deleted topics.
 */
export function coordinatorService(context: BrokerContext, tasks: Scheduler): Service {
  const { groups, transactions, shareStates, shareStore, image } = context;
  return {
    start() {
      transactions.start();
      tasks.every(context.config().offsetsRetentionCheckIntervalMs, () => context.expireOffsets());
    },
    onRows({ topics, partitions, deletions }, unmentioned) {
      const names = new Set([...topics, ...deletions, ...unmentioned].map(({ name }) => name));
      if (names.size > 0 || partitions.length > 0) {
        groups.refresh();
        transactions.refresh();
        shareStates.refresh();
      }
      if (names.size > 0) groups.onTopicsChanged(names);
      if (deletions.length === 0) return;
      shareStates.forget();
      const deletedIds = new Set(deletions.map(({ topicId }) => topicId));
      const deletedNames = new Set(deletions.map(({ name }) => name));
      // An offset without a topic id is kept if a topic of that name exists again, because it may belong to it.
      const isNameGone = (name: string): boolean => deletedNames.has(name) && image.topicByName(name) === undefined;
      groups.forget((name, topicId) => (topicId === NO_TOPIC_ID ? isNameGone(name) : deletedIds.has(topicId)));
    },
    stop() {
      for (const one of [groups, transactions, shareStore, shareStates, context.shareSessions.table.deadLetters])
        one.stop();
      context.shareSessions.table.archiveLog.flush();
    },
  };
}
