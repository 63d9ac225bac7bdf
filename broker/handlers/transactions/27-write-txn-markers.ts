import { assert } from "#base/assert.ts";
import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { NO_EPOCH, NO_OFFSET, NO_TOPIC_ID, type PartitionIndex, plusRecords } from "#base/ids.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import {
  type WriteTxnMarkersRequest,
  type WriteTxnMarkersResponse,
  writeTxnMarkers,
} from "#protocol/apis/27-write-txn-markers.ts";
import type { TransactionEnd } from "#protocol/records/end-marker.ts";
import { clusterDenial, isAllowedOnCluster } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler, NO_LISTENER } from "../handler.ts";
import { findLeader, topicByName } from "../shared/leaders.ts";
import type { WrittenMarker } from "../../transactions/written-markers.ts";
import type { HostedReplica } from "../../replication/hosted-replica.ts";
import type { MarkerOptions, MarkerStamp } from "../../replication/producers/marker-stamps-state.ts";

/*
 * WriteTxnMarkers: 1–2, at each partition's leader.
 *
 * Behaviour: transaction coordinators send the outcomes of transactions, and Kafka's tools abort hanging transactions.
 * The leader appends a marker to each partition's log, and responds when all markers are committed or have failed. One
 * request has the markers of many transactions; the connection's next request does not wait for it.
 *
 * In `__consumer_offsets` the group coordinator writes the marker, because the marker applies or discards the offsets
 * that the transaction has staged.
 *
 * A mirrored topic rejects the markers of clients. A coordinator's marker succeeds there without being appended: the
 * leader has rejected all records of that transaction, which must still be able to end.
 *
 * A coordinator stamps each attempt, so that the leader can reject an attempt that arrives after its retry. The stamps
 * of clients are ignored: they could supersede those of the coordinator.
 *
 * A coordinator is told where the marker is, as evidence in case a lossy election discards it (docs/adr/0052).
 */

type Marker = WriteTxnMarkersRequest["markers"][number];

/** The marker to append to one partition. */
interface TxnMarker extends MarkerOptions {
  readonly end: TransactionEnd;
  readonly mustSync: boolean;
}

interface Target {
  readonly topic: string;
  readonly partitionIndex: PartitionIndex;
}

interface Result {
  readonly errorCode: number;
  readonly position?: Omit<WrittenMarker, "partition" | "isCommit">;
}

/** How long in-sync replicas may take, like Kafka's `request.timeout.ms`. */
const COMMIT_MS_MAX = 30_000;
const SYNC_MS_MAX = 5000;

const txnMarkerOf = (marker: Marker): TxnMarker => ({
  end: {
    producerId: marker.producerId,
    producerEpoch: marker.producerEpoch,
    coordinatorEpoch: marker.coordinatorEpoch,
    isCommit: marker.transactionResult,
  },
  transactionVersion: marker.transactionVersion,
  mustSync: marker.mustSync,
});

/** The stamp for the partition at `index`. No leader epoch matches if the topic was created again since. */
function stampOf(
  broker: BrokerContext,
  { name, stamp }: Marker["topics"][number],
  index: number,
): MarkerStamp | undefined {
  const { attempt, topicId, leaderEpochs } = stamp;
  if (attempt < 0) return undefined;
  const isSameTopic = topicByName(broker, name).topic?.topicId === topicId;
  return { attempt, leaderEpoch: isSameTopic ? (leaderEpochs[index] ?? NO_EPOCH) : NO_EPOCH };
}

async function write(
  { markers }: WriteTxnMarkersRequest,
  call: Call<WriteTxnMarkersResponse>,
  broker: BrokerContext,
): Promise<void> {
  const isDenied = !isAllowedOnCluster(call, "ALTER") && clusterDenial(call, "CLUSTER_ACTION") !== null;
  const isCoordinator = call.listener === NO_LISTENER;
  const writeTo = isCoordinator ? writeForCoordinator : writeForClient;
  const writes = markers.flatMap((marker) => {
    const { producerId } = marker;
    const txnMarker = txnMarkerOf(marker);
    return marker.topics.flatMap((topic) =>
      topic.partitionIndexes.map(async (partitionIndex, index) => {
        const { name } = topic;
        const stamp = isCoordinator ? stampOf(broker, topic, index) : undefined;
        const result = isDenied
          ? { errorCode: kafkaErrors.CLUSTER_AUTHORIZATION_FAILED }
          : await writeTo(broker, { topic: name, partitionIndex }, { ...txnMarker, stamp });
        return { producerId, name, partitionIndex, ...result };
      }),
    );
  });
  const written = await Promise.all(writes);
  // Clients expect one entry per producer.
  const byProducer = Map.groupBy(written, ({ producerId }) => producerId);
  call.answer({
    markers: Array.from(byProducer, ([producerId, ofProducer]) => ({
      producerId,
      topics: Array.from(
        Map.groupBy(ofProducer, ({ name }) => name),
        ([name, partitions]) => ({ name, partitions }),
      ),
    })),
  });
}

const writeForClient = (broker: BrokerContext, at: Target, txnMarker: TxnMarker): Promise<Result> =>
  new Promise((resolve) => writeOne(broker, at, { txnMarker, resolve: (errorCode) => resolve({ errorCode }) }));

async function writeForCoordinator(broker: BrokerContext, at: Target, txnMarker: TxnMarker): Promise<Result> {
  const replica = broker.replicas.getByName(at.topic, at.partitionIndex);
  if (replica?.role !== "leader") return writeForClient(broker, at, txnMarker);
  const mirror = replica.writes.mirror?.row ?? null;
  if (mirror !== null && mirror.state !== "checking") {
    // An earlier attempt may arrive after the promotion.
    if (!replica.writes.acceptStamp(txnMarker.end, txnMarker.stamp)) {
      return { errorCode: kafkaErrors.NOT_LEADER_OR_FOLLOWER };
    }
    // If this broker's metadata is stale, its successor may have accepted records after a promotion.
    return new Promise((resolve) =>
      replica.checkLeader({ timeoutMs: SYNC_MS_MAX }, (errorCode) => resolve({ errorCode })),
    );
  }
  const { producerId } = txnMarker.end;
  if (replica.writes.isUnconfirmed(producerId)) {
    // The marker may belong to a later transaction than the open one. The coordinator retries.
    broker.transactions.checkUnconfirmed();
    return { errorCode: kafkaErrors.NOT_ENOUGH_REPLICAS };
  }
  const topicId = topicByName(broker, at.topic).topic?.topicId ?? NO_TOPIC_ID;
  const firstOffset = replica.log.producers.openTransactionOf(producerId)?.firstOffset ?? NO_OFFSET;
  const first = {
    topicId,
    firstOffset,
    firstLeaderEpoch: firstOffset < 0 ? NO_EPOCH : replica.log.epochAt(firstOffset),
  };
  return new Promise((respond) => {
    const resolve = (errorCode: number): void => {
      const { highWatermark, leaderEpoch } = replica;
      respond(errorCode === 0 ? { errorCode, position: { ...first, highWatermark, leaderEpoch } } : { errorCode });
    };
    writeOne(broker, at, { txnMarker, resolve });
  });
}

function writeOne(
  broker: BrokerContext,
  { topic, partitionIndex }: Target,
  { txnMarker, resolve }: { readonly txnMarker: TxnMarker; readonly resolve: (errorCode: number) => void },
): void {
  const done = (errorCode: number): void => {
    if (errorCode !== 0 || !txnMarker.mustSync) return resolve(errorCode);
    const replica = broker.replicas.getByName(topic, partitionIndex);
    if (replica === undefined) resolve(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    else replica.writes.whenSynced(plusRecords(replica.highWatermark, -1), { timeoutMs: SYNC_MS_MAX }, resolve);
  };
  if (topic === OFFSETS_TOPIC) {
    return broker.groups.endTransaction(partitionIndex, txnMarker.end, txnMarker, done);
  }
  const found = findLeader(broker, topicByName(broker, topic), { partition: partitionIndex, leaderEpoch: NO_EPOCH });
  if (found.kind === "refused") resolve(found.errorCode);
  else append(found.replica, broker.clock, { txnMarker, done });
}

function append(
  replica: HostedReplica,
  clock: Clock,
  to: { readonly txnMarker: TxnMarker; readonly done: (errorCode: number) => void },
): void {
  const { txnMarker, done } = to;
  const { transactionVersion, stamp } = txnMarker;
  const result = replica.writes.appendEnd(txnMarker.end, { nowMs: clock.now(), transactionVersion, stamp });
  assert(result.kind !== "unverified", "a transaction marker never begins a transaction");
  switch (result.kind) {
    case "held":
      return replica.writes.whenReleased(() => append(replica, clock, to));
    case "refused":
      return done(result.errorCode);
    default:
      return replica.writes.whenCommitted(result.lastOffset, { timeoutMs: COMMIT_MS_MAX }, done);
  }
}

export const writeTxnMarkersHandler = handler(
  writeTxnMarkers,
  { served: { min: 1, max: 2 } },
  (request, call, broker) => {
    write(request, call, broker).catch((error: unknown) => call.fail(error));
  },
);
