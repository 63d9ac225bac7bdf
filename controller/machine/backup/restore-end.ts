import { type BrokerEpoch, type BrokerId, type LeaderEpoch, partitionKey } from "#base/ids.ts";
import { hasFailed } from "#contract/partition-damage.ts";
import { restorePinName } from "#contract/restore.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import type { Change } from "../changes.ts";
import { isAlive, type State } from "../state.ts";
import { withTieringDisabled } from "../tiering/generations.ts";
import { isTiered } from "../tiering/store-location.ts";

/** The latest `historyCopied` of each broker. The leader epochs are by `partitionKey`. */
export type CopiedHistory = ReadonlyMap<
  BrokerId,
  { readonly brokerEpoch: BrokerEpoch; readonly leaderEpochs: ReadonlyMap<string, LeaderEpoch> }
>;

/** Removes `restore` from every topic that no longer needs the objects of its restore point. */
export function endedRestores(state: State, copied: CopiedHistory): Change[] {
  const ended = [...state.topics.values().filter((topic) => isRestored(state, topic, copied))];
  const rows = ended.map((topic): Change => {
    const isTemporary = isTiered(topic) && topic.restore?.history === "disks";
    const { restore: _, ...row } = isTemporary ? withTieringDisabled(state, topic) : topic;
    return { kind: "topic", row };
  });
  return [...rows, ...releasedPins(state, ended)];
}

/** A part of the commit that removes the topics or their `restore`, so that no pin is forgotten. */
export function releasedPins({ backup }: State, topics: readonly TopicRow[]): Change[] {
  const unpins = topics.flatMap(({ topicId, restore }) =>
    restore?.scope === "topic" ? [{ name: restorePinName(topicId), point: restore.point }] : [],
  );
  if (backup === null || unpins.length === 0) return [];
  return [{ kind: "backup", row: { ...backup, unpins: [...(backup.unpins ?? []), ...unpins] } }];
}

function isRestored(state: State, topic: TopicRow, copied: CopiedHistory): boolean {
  const { restore } = topic;
  if (restore === undefined) return false;
  // A restarted broker may have an empty disk. Removing a replica starts a leader epoch.
  const hasCopied = (broker: BrokerId, row: PartitionRow): boolean => {
    const report = copied.get(broker);
    if (report === undefined || report.brokerEpoch !== state.brokers.get(broker)?.epoch) return false;
    return report.leaderEpochs.get(partitionKey(row)) === row.leaderEpoch;
  };
  return (state.partitions.get(topic.topicId) ?? []).every((row) => {
    if (row.awaitsRestore === true) return false;
    if (!isTiered(topic) || row.partition >= restore.partitionCount) return true;
    if (restore.history === "store") return hasCopied(row.leader, row);
    // With min ISR the ELR is empty. A replica that is down repairs the missing range from the others when it returns.
    const isAwaited = (broker: BrokerId): boolean =>
      row.isr.includes(broker) || (isAlive(state, broker) && !hasFailed(row, broker));
    return row.isr.length >= row.minIsr && row.replicas.filter(isAwaited).every((broker) => hasCopied(broker, row));
  });
}
