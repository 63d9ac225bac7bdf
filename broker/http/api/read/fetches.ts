import { assert } from "#base/assert.ts";
import { isInMemory } from "#base/file-range.ts";
import { isRetriableCode, kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import {
  type BrokerId,
  type LeaderEpoch,
  NO_EPOCH,
  NO_OFFSET,
  type Offset,
  type PartitionIndex,
  type TopicId,
} from "#base/ids.ts";
import type { BrokerContext } from "../../../context/context.ts";
import { leaderOf } from "../../../peers/partition-leader.ts";
import type { Peers } from "../../../peers/peers.ts";
import { type FetchResponse, fetch } from "#protocol/apis/01-fetch.ts";
import type { BytesDraft } from "#protocol/writer.ts";
import type { EpochEndOffset } from "#protocol/records/read-epochs.ts";
import type { AbortedTransaction } from "#protocol/records/readable-batches.ts";

/** What a fetch of one partition from an offset on has found. */
export type Fetched =
  /**
   * Whole batches, of which the first may begin before the offset, up to the first transaction that is open. Empty when
   * none came in time. Those of `aborted` transactions are not for readers.
   */
  | {
      readonly kind: "records";
      readonly chunks: readonly Uint8Array[];
      readonly aborted: readonly AbortedTransaction[];
    }
  /** The leader's log disagrees with the reader's last leader epoch (KIP-320). */
  | { readonly kind: "diverged"; readonly end: EpochEndOffset }
  | { readonly kind: "outOfRange" }
  | { readonly kind: "gone" }
  /** The leader changes or cannot be reached: fetch again. */
  | { readonly kind: "again" }
  | { readonly kind: "refused"; readonly why: string };

export interface FetchPosition {
  readonly offset: number;
  /** The leader epoch of the record before `offset`; −1 if it is unknown. */
  readonly leaderEpoch: number;
}

interface Want extends FetchPosition {
  readonly topic: TopicId;
  readonly partition: number;
  readonly resolve: (fetched: Fetched) => void;
}

const FETCH_VERSION = 17;
/**
 * How long a fetch waits for records. A reader that wants another partition of the same leader may have to wait for it.
 */
const WAIT_MS = 500;
const ANSWER_MS_MAX = 5000;
const PARTITION_BYTES_MAX = 64 * 1024;
const ANSWER_BYTES_MAX = 1024 * 1024;
/** So many fetches may wait at one leader at the same time, each on a connection of its own. */
const LANES = 4;
/** So many partitions go into one fetch. */
const WANTS_MAX = 500;

/**
 * Fetches partitions from their leaders. Partitions that another broker leads are gathered into few fetches. Each
 * partition that this broker leads is fetched by itself: that costs next to nothing, and no reader waits for another.
 */
export class Fetches {
  readonly #broker: BrokerContext;
  readonly #peers: Peers;
  readonly #remote = new Map<BrokerId, PeerFetches>();

  constructor({ broker, peers }: { broker: BrokerContext; peers: Peers }) {
    this.#broker = broker;
    this.#peers = peers;
  }

  fetch(topic: TopicId, partition: number, position: FetchPosition): Promise<Fetched> {
    const leader = leaderOf(this.#broker, topic, partition);
    if (leader === "gone") return Promise.resolve({ kind: "gone" });
    if (leader === null) return Promise.resolve({ kind: "again" });
    return new Promise((resolve) => {
      const want = { topic, partition, ...position, resolve };
      if (leader === this.#broker.brokerId) void fetchFrom(this.#peers, { leader, lane: "" }, [want]);
      else this.#fetchesOf(leader).add(want);
    });
  }

  #fetchesOf(leader: BrokerId): PeerFetches {
    let fetches = this.#remote.get(leader);
    if (fetches === undefined) {
      fetches = new PeerFetches(this.#peers, leader);
      this.#remote.set(leader, fetches);
    }
    return fetches;
  }
}

/** The fetches from one leader. Partitions gather while all lanes are taken. */
class PeerFetches {
  readonly #peers: Peers;
  readonly #leader: BrokerId;
  readonly #idle = Array.from({ length: LANES }, (_, lane) => `fetch ${lane}`);
  #wants: Want[] = [];
  #isScheduled = false;

  constructor(peers: Peers, leader: BrokerId) {
    this.#peers = peers;
    this.#leader = leader;
  }

  add(want: Want): void {
    this.#wants.push(want);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#wants.length === 0 || this.#idle.length === 0) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      this.#send();
    });
  }

  #send(): void {
    const lane = this.#idle.pop();
    if (lane === undefined) return;
    const wants = this.#wants.splice(0, WANTS_MAX);
    void fetchFrom(this.#peers, { leader: this.#leader, lane }, wants).then(() => {
      this.#idle.push(lane);
      this.#schedule();
    });
    this.#schedule();
  }
}

/** Sends one fetch, and resolves every want, also when no answer comes. */
async function fetchFrom(
  peers: Peers,
  { leader, lane }: { leader: BrokerId; lane: string },
  wants: readonly Want[],
): Promise<void> {
  const asked = await peers.ask(leader, {
    api: fetch,
    version: FETCH_VERSION,
    timeoutMs: ANSWER_MS_MAX,
    lane,
    body: requestOf(wants),
  });
  // The leader answers each want, in the same order. It groups neighbours of the same topic.
  const topics = asked.kind === "answered" ? asked.body.responses : [];
  const answers = topics.flatMap(({ topicId, partitions }) => partitions.map((answer) => ({ topicId, answer })));
  wants.forEach(({ topic, partition, resolve }, at) => {
    const found = answers[at];
    const isOurs = found?.topicId === topic && found.answer.partitionIndex === partition;
    resolve(isOurs ? fetchedOf(found.answer) : { kind: "again" });
  });
}

type Answer = FetchResponse["responses"][number]["partitions"][number];

function fetchedOf({ errorCode, records, abortedTransactions, divergingEpoch }: Answer): Fetched {
  const { epoch = -1, endOffset = -1 } = divergingEpoch ?? {};
  if (endOffset >= 0) return { kind: "diverged", end: { epoch, endOffset } };
  if (errorCode === 0) return { kind: "records", chunks: chunksOf(records), aborted: abortedTransactions ?? [] };
  if (errorCode === kafkaErrors.OFFSET_OUT_OF_RANGE) return { kind: "outOfRange" };
  return isRetriableCode(errorCode) ? { kind: "again" } : { kind: "refused", why: kafkaErrorName(errorCode) };
}

function chunksOf(records: BytesDraft | null): readonly Uint8Array[] {
  if (records === null) return [];
  const chunks = records instanceof Uint8Array ? [records] : records;
  assert(chunks.every(isInMemory), "a fetch between brokers returns no file range");
  return chunks;
}

type Request = Parameters<(typeof fetch)["writeRequest"]>[2];
type FullRequest = ReturnType<(typeof fetch)["readRequest"]>;

const requestOf = (wants: readonly Want[]): FullRequest & Request => ({
  clusterId: null,
  replicaId: -1 as BrokerId,
  replicaState: { replicaId: -1 as BrokerId, replicaEpoch: -1 },
  maxWaitMs: WAIT_MS,
  minBytes: 1,
  maxBytes: ANSWER_BYTES_MAX,
  isolationLevel: 1,
  sessionId: 0,
  sessionEpoch: -1,
  topics: wants.map(({ topic, partition, offset, leaderEpoch }) => ({
    topic: "",
    topicId: topic,
    partitions: [
      {
        partition: partition as PartitionIndex,
        currentLeaderEpoch: NO_EPOCH,
        fetchOffset: offset as Offset,
        lastFetchedEpoch: leaderEpoch as LeaderEpoch,
        logStartOffset: NO_OFFSET,
        partitionMaxBytes: PARTITION_BYTES_MAX,
        replicaDirectoryId: topic,
        highWatermark: Number.MAX_SAFE_INTEGER as Offset,
      },
    ],
  })),
  forgottenTopicsData: [],
  rackId: "",
});
