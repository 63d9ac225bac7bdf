import { type BrokerId, FIRST_OFFSET, NO_EPOCH, type TopicId } from "#base/ids.ts";
import type { LogEnds, QueryLogEnds } from "#contract/control.ts";
import { awaitedReplicas } from "#contract/partition-damage.ts";
import type { ClusterView } from "./cluster-view.ts";
import { logTailOf } from "./log-tail.ts";
import type { Replica } from "./replica.ts";

interface AskedBroker {
  readonly me: BrokerId;
  readonly cluster: ClusterView;
  get(topicId: TopicId, partition: number): Replica | undefined;
}

/** The response to a controller that compares logs. */
export function logEndsOf(broker: AskedBroker, query: QueryLogEnds): LogEnds {
  const ends = query.partitions.flatMap(({ topicId, partition }) => {
    const replica = broker.get(topicId, partition);
    if (replica !== undefined && replica.damageReport.failure === undefined) {
      return [{ topicId, partition, ...logTailOf(replica) }];
    }
    // A directory that cannot be opened may hold committed records, so it counts like a broker that is down.
    // Without a response, the controller neither elects a leader nor skips damaged offsets.
    const row = broker.cluster.partition(topicId, partition);
    const isAwaited = row !== undefined && (row.leader < 0 ? awaitedReplicas(row) : row.replicas).includes(broker.me);
    return isAwaited ? [] : [{ topicId, partition, lastEpoch: NO_EPOCH, logEnd: FIRST_OFFSET }];
  });
  return { type: "logEnds", query: query.query, ends };
}
