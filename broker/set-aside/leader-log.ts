import { FIRST_OFFSET, type LeaderEpoch, lowerOffset, NO_BROKER, type Offset } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { offsetForLeaderEpoch } from "#protocol/apis/23-offset-for-leader-epoch.ts";
import type { AskBroker } from "#protocol/question.ts";
import { EARLIEST, offsetRequest } from "../peers/offset-request.ts";
import { type Comparison, comparisonOf, epochRangesOf } from "../replication/discard-rule.ts";
import type { EpochEnd } from "../storage/leader-epoch-cache.ts";
import type { PartitionLog } from "../storage/partition-log.ts";

const TIMEOUT_MS = 5000;
/** A timeout fails every request of its lane. */
const LANE = "leader-log";

/** The row's leader did not respond, or does not lead. */
export class LeaderUnavailable extends Error {}

/**
 * The log of a partition's leader, for a broker that does not follow the leader. It is queried with Kafka's requests,
 * which the brokers of every release serve. Each method may reject with LeaderUnavailable.
 */
export class LeaderLog {
  readonly #ask: AskBroker;
  readonly #topic: string;
  readonly #row: PartitionRow;
  readonly #comparisons = new Map<LeaderEpoch, Comparison>();

  constructor(ask: AskBroker, topic: string, row: PartitionRow) {
    this.#ask = ask;
    this.#topic = topic;
    this.#row = row;
  }

  /** The latest leader epoch that both logs have shows where they diverge (KIP-279). */
  async compareLog(log: PartitionLog): Promise<Comparison> {
    let found: Comparison = { commonEnd: FIRST_OFFSET, deletedEnd: FIRST_OFFSET };
    for (const { epoch, to } of epochRangesOf(log)) {
      found = await this.compare(epoch);
      if (found.commonEnd > FIRST_OFFSET) return { ...found, commonEnd: lowerOffset(to, found.commonEnd) };
    }
    return found;
  }

  async compare(epoch: LeaderEpoch): Promise<Comparison> {
    const found =
      this.#comparisons.get(epoch) ??
      comparisonOf(epoch, { end: await this.endOf(epoch), logStart: await this.#logStart() });
    this.#comparisons.set(epoch, found);
    return found;
  }

  /** See `LeaderEpochCache.endOffsetFor`. */
  async endOf(leaderEpoch: LeaderEpoch): Promise<EpochEnd> {
    const { leader, partition, leaderEpoch: currentLeaderEpoch } = this.#row;
    const topics = [{ topic: this.#topic, partitions: [{ partition, currentLeaderEpoch, leaderEpoch }] }];
    const question = { api: offsetForLeaderEpoch, version: 2, timeoutMs: TIMEOUT_MS, lane: LANE };
    const asked = await this.#ask(leader, { ...question, body: { replicaId: NO_BROKER, topics } });
    const found = asked.kind === "answered" ? asked.body.topics[0]?.partitions[0] : undefined;
    if (found?.errorCode !== 0) throw new LeaderUnavailable();
    return { epoch: found.leaderEpoch, endOffset: found.endOffset } as EpochEnd;
  }

  async #logStart(): Promise<Offset> {
    const { leader, partition } = this.#row;
    const question = offsetRequest(new Map([[this.#topic, [partition]]]), {
      timestamp: EARLIEST,
      timeoutMs: TIMEOUT_MS,
    });
    const asked = await this.#ask(leader, { ...question, lane: LANE });
    const found = asked.kind === "answered" ? asked.body.topics[0]?.partitions[0] : undefined;
    if (found?.errorCode !== 0) throw new LeaderUnavailable();
    return found.offset as Offset;
  }
}
