import { FIRST_OFFSET, NO_BROKER, NO_EPOCH, type TopicId } from "#base/ids.ts";
import type { LogEnds, QueryLogEnds } from "#contract/control.ts";
import { isInternalTopic } from "#contract/internal-topics.ts";
import type { LogTail } from "#contract/log-tail.ts";
import type { ClusterView } from "./cluster-view.ts";
import type { RecordKeeper } from "./follower/record-keeper.ts";
import { firstEpochsOf, logTailOf } from "./log-tail.ts";
import type { Replica } from "./replica.ts";
import { returnedLogOf } from "./returned-logs.ts";
import { isTiered } from "./tiered/remote-states.ts";

/** The most `firstEpochs` of one log, and of one response, which must fit into a line of the control stream. */
const FIRST_EPOCHS_MAX = { log: 32, response: 100_000 };

interface AskedBroker {
  readonly cluster: ClusterView;
  readonly keeper: RecordKeeper;
  get(topicId: TopicId, partition: number): Replica | undefined;
}

/** The response to a controller that compares logs. */
export function logEndsOf(broker: AskedBroker, query: QueryLogEnds): LogEnds {
  const countMax = Math.min(FIRST_EPOCHS_MAX.log, Math.floor(FIRST_EPOCHS_MAX.response / query.partitions.length));
  const ends = query.partitions.flatMap(({ topicId, partition }): LogEnds["ends"] => {
    const replica = broker.get(topicId, partition);
    const row = broker.cluster.partition(topicId, partition);
    // Writes in progress may be the last copy of committed records, and a reported log is not queried again.
    const isWriting = replica !== undefined && replica.log.writtenEnd < replica.log.logEnd;
    const isUnsettled = isWriting && row?.leader === NO_BROKER;
    if (replica !== undefined && replica.damageReport.failure === undefined && !isUnsettled) {
      const { missingEnd, start } = replica;
      const strandedEnd = broker.keeper.pending.endOf(replica);
      const tail = { ...logTailOf(replica), missingEnd, strandedEnd, logStart: start.propagated };
      const lineage = lineageOf(replica, { tail, countMax });
      return [{ topicId, partition, ...tail, ...lineage, returned: returnedLogOf(replica) }];
    }
    // A directory that cannot be opened may hold committed records, so it counts like a broker that is down.
    return [{ topicId, partition, lastEpoch: NO_EPOCH, logEnd: FIRST_OFFSET, isUnreadable: true }];
  });
  return { type: "logEnds", query: query.query, ends };
}

/** What shows whether one log contains the records that another log has deleted. */
function lineageOf(
  replica: Replica,
  options: { tail: LogTail; countMax: number },
): Pick<LogTail, "lastDeleted" | "firstEpochs"> {
  const { topic, log, start } = replica;
  // A coordinator deletes records after it has appended them again. A log without those copies must keep them.
  if (isInternalTopic(topic)) return {};
  // The winner may replace its log with that of the object store, which can have other records at those offsets.
  if (isTiered(replica)) return {};
  return { lastDeleted: start.lastDeleted, firstEpochs: firstEpochsOf(log, options) };
}
