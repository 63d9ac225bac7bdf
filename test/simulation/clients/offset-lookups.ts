import { sleep } from "#base/clock.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { offsetForLeaderEpoch } from "#protocol/apis/23-offset-for-leader-epoch.ts";
import type { RemoteBatch } from "../oracle/remote-records.ts";
import type { ClusterClient } from "./cluster-client.ts";
import type { KafkaConnection } from "./connection.ts";

export interface LookupTarget {
  readonly topicId: string;
  readonly partition: number;
  readonly broker: number;
}

export interface LookupObserver {
  remoteBatches(target: LookupTarget): readonly RemoteBatch[];
  foundByTime(target: LookupTarget, asked: RemoteBatch, found: { offset: number; leaderEpoch: number }): void;
  foundEpochEnd(
    target: LookupTarget,
    asked: { last: RemoteBatch; next: RemoteBatch },
    found: { endOffset: number; leaderEpoch: number },
  ): void;
  foundEarliest(target: LookupTarget, logStart: number): void;
  foundLastTiered(target: LookupTarget, offset: number): void;
}

interface Lookup {
  readonly connection: KafkaConnection;
  readonly topic: string;
  readonly target: LookupTarget;
  readonly currentLeaderEpoch: number;
}

const INTERVAL_MS = 400;
/** As ListOffsets names them. */
const EARLIEST = -2;
const LAST_TIERED = -5;

/** Keeps asking the leaders of a topic about offsets, times and epochs that are in the object store. */
export async function lookUpOffsets(
  client: ClusterClient,
  { topic, partitionCount, observer }: { topic: string; partitionCount: number; observer: LookupObserver },
): Promise<never> {
  const { random, process } = client;
  for (;;) {
    await sleep(process.clock, INTERVAL_MS);
    const partition = random.below(partitionCount);
    const view = client.view(topic, partition);
    const connection = view === undefined || view.leader < 0 ? null : client.connection(view.leader);
    if (view === undefined || connection === null) {
      client.refreshSoon();
      continue;
    }
    const target = { topicId: view.topicId, partition, broker: view.leader };
    const lookup = { connection, topic, target, currentLeaderEpoch: view.leaderEpoch };
    const earliest = await listOffset(lookup, EARLIEST);
    if (earliest === null) client.refreshSoon();
    else observer.foundEarliest(target, earliest.offset);
    const batches = observer.remoteBatches(target);
    if (earliest === null || batches.length === 0) continue;
    const asked = random.pick(batches);
    // A placeholder has no timestamp.
    const found = asked.maxTimestampMs < 0 ? null : await listOffset(lookup, asked.maxTimestampMs);
    if (found !== null) observer.foundByTime(target, asked, found);
    const lastTiered = await listOffset(lookup, LAST_TIERED);
    if (lastTiered !== null) observer.foundLastTiered(target, lastTiered.offset);
    const next = batches.find(({ leaderEpoch }) => leaderEpoch > asked.leaderEpoch);
    const end = next === undefined ? null : await epochEnd(lookup, asked.leaderEpoch);
    if (next !== undefined && end !== null) observer.foundEpochEnd(target, { last: asked, next }, end);
  }
}

async function listOffset(
  { connection, topic, target, currentLeaderEpoch }: Lookup,
  timestamp: number,
): Promise<{ offset: number; leaderEpoch: number } | null> {
  const topics = [{ name: topic, partitions: [{ partitionIndex: target.partition, currentLeaderEpoch, timestamp }] }];
  const body = { replicaId: -1, isolationLevel: 0, topics, timeoutMs: 1000 };
  const answer = (await connection.ask(listOffsets, 11, body as never))?.topics[0]?.partitions[0];
  return answer?.errorCode === 0 ? answer : null;
}

async function epochEnd(
  { connection, topic, target, currentLeaderEpoch }: Lookup,
  leaderEpoch: number,
): Promise<{ endOffset: number; leaderEpoch: number } | null> {
  const topics = [{ topic, partitions: [{ partition: target.partition, currentLeaderEpoch, leaderEpoch }] }];
  const response = await connection.ask(offsetForLeaderEpoch, 4, { replicaId: -1, topics } as never);
  const answer = response?.topics[0]?.partitions[0];
  return answer?.errorCode === 0 ? answer : null;
}
