import { OFFSETS_TOPIC, SHARES_TOPIC } from "#contract/internal-topics.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { describeShareGroupOffsets } from "#protocol/apis/90-describe-share-group-offsets.ts";
import { describeProducers } from "#protocol/apis/61-describe-producers.ts";
import { type ExpectedLog, nameOfLog } from "../oracle/invariant-23-restored-records.ts";
import { Routes } from "../clients/routes.ts";
import { stableOffsets } from "../clients/stable-offsets.ts";
import type { RestoredTransactions } from "../oracle/invariant-24-restored-transactions.ts";
import { SHARE_GROUP } from "../sharers.ts";
import { type Expectation, READERS_GROUP, type ReaderCommit, type SourceHistory } from "./expectation.ts";
import { type DrivenCluster, RestoreViolation } from "./driven-cluster.ts";
import { retried } from "./restored-reads.ts";

const RESTORED_OFFSETS = 25;
const RESTORED_PRODUCERS = 26;

export interface RestoreCase {
  readonly restored: DrivenCluster;
  readonly source: SourceHistory;
  readonly expectation: Expectation;
}

interface GroupOffset {
  readonly group: string;
  readonly partition: number;
  readonly offset: number;
}

/** Groups continue from their committed offsets, none of which is ahead of its data. Returns how many were checked. */
export function checkOffsets(restore: RestoreCase, transactions: RestoredTransactions): number {
  const { source, expectation } = restore;
  if (!expectation.isConsistent) return 0;
  const inputs = expectation.logs.filter(({ topic }) => topic === source.input);
  const moves = [...expectation.transactions.values()].flatMap((transaction) => transaction.moves);
  const copiers = new Set(moves.map(({ group }) => group));
  const partitions = inputs.map(({ partition }) => partition);
  const offsets = [READERS_GROUP, ...copiers].flatMap((group) => groupOffsets(restore, { group, partitions }));
  if (expectation.logs.some(({ topic }) => topic === SHARES_TOPIC)) offsets.push(...shareOffsets(restore));
  for (const one of offsets) {
    const { group, partition, offset } = one;
    const endOffset = inputs.find((log) => log.partition === partition)?.endOffset ?? Infinity;
    let problem = copiers.has(group) ? transactions.offsetProblem(one) : null;
    if (group === READERS_GROUP && partition === 0) problem = readerProblem(restore, offset);
    if (offset > endOffset && !followsLostRecord(restore, one))
      problem = `group ${group} continues at ${offset} in partition ${partition}, which ends at ${endOffset}`;
    if (problem !== null) throw new RestoreViolation(RESTORED_OFFSETS, problem);
  }
  return offsets.filter(({ offset }) => offset >= 0).length;
}

/** A group stays ahead of a partition that has lost records which the group had consumed. */
function followsLostRecord({ source, expectation }: RestoreCase, { partition, offset }: GroupOffset): boolean {
  return source.oracle.facts.losses
    .filter((loss) => loss.topic === source.input && loss.partition === partition && loss.atMs <= expectation.storedMs)
    .some(({ records }) => records.some((record) => record.offset === offset - 1));
}

/** The offset is that of the last commit that was confirmed before the point's time, or of one that may follow it. */
function readerProblem({ source, expectation }: RestoreCase, offset: number): string | null {
  const lost = source.oracle.facts.lostRecordsOf({ topic: OFFSETS_TOPIC, owner: READERS_GROUP }, expectation.storedMs);
  const isLost = ({ sentMs, confirmedMs }: ReaderCommit): boolean =>
    lost.some(({ writtenAtMs }) => Math.floor(sentMs) <= writtenAtMs && writtenAtMs <= Math.ceil(confirmedMs));
  const last = source.commits.findLast((commit) => commit.confirmedMs < expectation.coveredMs && !isLost(commit));
  const candidates = source.commits.filter(
    ({ sentMs, confirmedMs }) => sentMs <= expectation.storedMs && confirmedMs >= (last?.confirmedMs ?? 0),
  );
  if (offset < 0 ? last === undefined : candidates.some((one) => one.offset === offset)) return null;
  return `group ${READERS_GROUP} continues at ${offset}, but had committed ${last?.offset} before the restore point`;
}

function groupOffsets(
  { restored, source }: RestoreCase,
  { group, partitions }: { group: string; partitions: readonly number[] },
): GroupOffset[] {
  const names = partitions.map((partition) => ({ topic: source.input, partition }));
  const isStored = restored.topics.some(({ name }) => name === OFFSETS_TOPIC);
  if (names.length === 0 || !isStored) return partitions.map((partition) => ({ group, partition, offset: -1 }));
  const offsets = restored.withClient({ topics: [], state: () => `group ${group} has no stable offsets` }, (client) => {
    const routes = new Routes(client);
    return retried(client, () => stableOffsets(routes, group, names));
  });
  return partitions.map((partition, at) => ({ group, partition, offset: offsets[at] as number }));
}

function shareOffsets({ restored }: RestoreCase): GroupOffset[] {
  const place = { kind: "group", key: SHARE_GROUP } as const;
  const request = { groups: [{ groupId: SHARE_GROUP, topics: null }] };
  return restored.withClient({ topics: [], state: () => "the share group has no offsets" }, (client) => {
    const routes = new Routes(client);
    return retried(client, async () => {
      const answer = (await (await routes.to(place))?.ask(describeShareGroupOffsets, 1, request))?.groups[0];
      const partitions = answer?.topics.flatMap((topic) => topic.partitions) ?? [];
      if (answer?.errorCode === 0 && partitions.every(({ errorCode }) => errorCode === 0)) {
        return partitions.map((one) => ({
          group: SHARE_GROUP,
          partition: one.partitionIndex,
          offset: one.startOffset,
        }));
      }
      routes.forget(place);
      return null;
    });
  });
}

/** A new producer id exceeds all of the source's, also those that it issued after the restore point. Returns the id. */
export function checkProducerId(restored: DrivenCluster, sourceIdMax: number): number {
  const body = { transactionalId: null, transactionTimeoutMs: 0, producerId: -1, producerEpoch: -1 };
  const producerId = restored.withClient({ topics: [], state: () => "no producer id is issued" }, (client) =>
    retried(client, async () => {
      const answer = await (await client.anyConnection())?.ask(initProducerId, 4, body);
      return answer?.errorCode === 0 ? answer.producerId : null;
    }),
  );
  if (producerId > sourceIdMax) return producerId;
  throw new RestoreViolation(RESTORED_PRODUCERS, `producer id ${producerId} is issued; the source used ${sourceIdMax}`);
}

/** The leader knows the last sequence number of the last idempotent producer, so a retry would not be stored twice. */
export function checkProducerState(restored: DrivenCluster, log: ExpectedLog): void {
  const { topic, partition } = log;
  const last = log.records.findLast(
    (one) => one.producerId >= 0 && !one.isTransactional && one.isCommitMarker === null,
  );
  if (last === undefined || log.isInternal) return;
  const place = { kind: "leader", topic, partition } as const;
  const body = { topics: [{ name: topic, partitionIndexes: [partition] }] };
  const step = { topics: [topic], state: () => `${nameOfLog(log)} does not describe its producers` };
  const producers = restored.withClient(step, (client) => {
    const routes = new Routes(client);
    return retried(client, async () => {
      const answer = (await (await routes.to(place))?.ask(describeProducers, 0, body as never))?.topics[0]
        ?.partitions[0];
      if (answer?.errorCode === 0) return answer.activeProducers;
      routes.forget(place);
      return null;
    });
  });
  const sequence = producers.find(({ producerId }) => producerId === last.producerId)?.lastSequence;
  if (sequence === last.sequence) return;
  const what = `has sequence ${sequence} instead of ${last.sequence} for producer ${last.producerId}`;
  throw new RestoreViolation(RESTORED_PRODUCERS, `${nameOfLog(log)} ${what}`);
}
