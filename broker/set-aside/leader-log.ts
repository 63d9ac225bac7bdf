import { type LeaderEpoch, lowerOffset, NO_BROKER, type Offset, plusRecords } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { offsetForLeaderEpoch } from "#protocol/apis/23-offset-for-leader-epoch.ts";
import type { AskBroker } from "#protocol/question.ts";
import { EARLIEST, offsetRequest } from "../peers/offset-request.ts";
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
  readonly #ends = new Map<LeaderEpoch, EpochEnd>();
  #logStart: Offset | undefined;

  constructor(ask: AskBroker, topic: string, row: PartitionRow) {
    this.#ask = ask;
    this.#topic = topic;
    this.#row = row;
  }

  /** The first local offset of `log` from which the leader's log differs; the log end if there is none (KIP-279). */
  async divergenceOf(log: PartitionLog): Promise<Offset> {
    for (let end = log.logEnd; end > log.localStart; ) {
      const epoch = log.epochAt(plusRecords(end, -1));
      const start = log.epochStart(epoch);
      if (start === null) break;
      const found = await this.endOf(epoch);
      if (found.epoch === epoch) return lowerOffset(end, found.endOffset);
      end = start;
    }
    return log.localStart;
  }

  /** Whether the leader neither has this record nor has deleted its offset. */
  async lacks(epoch: LeaderEpoch, offset: Offset): Promise<boolean> {
    const found = await this.endOf(epoch);
    return (found.epoch !== epoch || offset >= found.endOffset) && offset >= (await this.logStart());
  }

  /** See `LeaderEpochCache.endOffsetFor`. */
  async endOf(leaderEpoch: LeaderEpoch): Promise<EpochEnd> {
    const known = this.#ends.get(leaderEpoch);
    if (known !== undefined) return known;
    const { leader, partition, leaderEpoch: currentLeaderEpoch } = this.#row;
    const topics = [{ topic: this.#topic, partitions: [{ partition, currentLeaderEpoch, leaderEpoch }] }];
    const question = { api: offsetForLeaderEpoch, version: 2, timeoutMs: TIMEOUT_MS, lane: LANE };
    const asked = await this.#ask(leader, { ...question, body: { replicaId: NO_BROKER, topics } });
    const found = asked.kind === "answered" ? asked.body.topics[0]?.partitions[0] : undefined;
    if (found?.errorCode !== 0) throw new LeaderUnavailable();
    const end = { epoch: found.leaderEpoch, endOffset: found.endOffset } as EpochEnd;
    this.#ends.set(leaderEpoch, end);
    return end;
  }

  async logStart(): Promise<Offset> {
    if (this.#logStart !== undefined) return this.#logStart;
    const { leader, partition } = this.#row;
    const question = offsetRequest(new Map([[this.#topic, [partition]]]), {
      timestamp: EARLIEST,
      timeoutMs: TIMEOUT_MS,
    });
    const asked = await this.#ask(leader, { ...question, lane: LANE });
    const found = asked.kind === "answered" ? asked.body.topics[0]?.partitions[0] : undefined;
    if (found?.errorCode !== 0) throw new LeaderUnavailable();
    this.#logStart = found.offset as Offset;
    return this.#logStart;
  }
}
