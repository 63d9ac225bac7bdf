import { kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { MoveCause } from "#contract/balancing.ts";
import type { MovePreview, MoveSelection } from "#contract/move-preview.ts";
import type { StalledMoves } from "#contract/stalled-moves.ts";
import { LEADER_RATE_KEY, type ThrottleStatus } from "#contract/throttles.ts";
import { describeLogDirs } from "#protocol/apis/35-describe-log-dirs.ts";
import { electLeaders } from "#protocol/apis/43-elect-leaders.ts";
import { incrementalAlterConfigs } from "#protocol/apis/44-incremental-alter-configs.ts";
import { alterPartitionReassignments, NO_THROTTLE } from "#protocol/apis/45-alter-partition-reassignments.ts";
import { listPartitionReassignments } from "#protocol/apis/46-list-partition-reassignments.ts";
import type { AdminClient } from "./admin-client.ts";
import { describeBalancing, planReassignments } from "./balancing-requests.ts";
import { ChangeRequest } from "./change-request.ts";
import { denialText, KafkaError } from "../errors.ts";
import { byTopic, byTopicAndNumber, type TopicPartition, topicPartitionKey } from "../topic-partition.ts";
import { copyProgress } from "./copy-progress.ts";

/** A broker that may be given replicas. */
export interface Candidate {
  readonly id: number;
  /** Brokers without one are each a rack of their own. */
  readonly rack: string | null;
}

/** A partition with its current or target assignment. The preferred leader comes first. */
export interface Assigned extends TopicPartition {
  readonly replicas: readonly number[];
  /** Of one replica; null if no broker reported it. */
  readonly sizeBytes: number | null;
}

/** A partition reassignment in progress. */
interface Reassignment extends TopicPartition {
  /** The target first, then those that leave. */
  readonly replicas: readonly number[];
  readonly adding: readonly number[];
  readonly removing: readonly number[];
}

/** What became of one partition that was asked for. */
export interface Outcome extends TopicPartition {
  /** In the broker's words, or Kafka's name for the error; null when it was taken. */
  readonly refusal: string | null;
}

/** Brokers that are up, and every partition with its target assignment. */
interface ClusterLayout {
  readonly candidates: readonly Candidate[];
  readonly partitions: readonly Assigned[];
}

/** Bytes of each replica, by `topicPartitionKey` and broker; brokers whose request failed are omitted. */
type Sizes = ReadonlyMap<string, ReadonlyMap<number, number>>;

/** How far one partition is. */
export interface Progressing extends Reassignment {
  /** Null if the reassignment was requested, or the cluster reports no causes. */
  readonly cause: MoveCause | null;
  /** The reassignment's own throttle. Absent: it has none. */
  readonly throttleBytesPerSecond?: number;
  /** What its new replicas have in the end; null when nobody could say. */
  readonly totalBytes: number | null;
  readonly missingBytes: number | null;
}

const TIMEOUT_MS = 10_000;
/** So that a broker's answer comes soon whatever the size of a plan. */
const PARTITIONS_PER_REQUEST = 1000;
const ALL_BROKERS = { resourceType: 4, resourceName: "" } as const;
const SET = 0;
const PREFERRED_ELECTION = 0;
const UNCLEAN_ELECTION = 1;

/** The requests for reassignments and preferred leader elections. */
export class ReassignAdmin {
  readonly #client: AdminClient;

  constructor(client: AdminClient) {
    this.#client = client;
  }

  async layout(): Promise<ClusterLayout> {
    const { brokers, topics } = await this.#client.cluster(null);
    const moving = new Map((await this.inProgress()).map((one) => [topicPartitionKey(one), one]));
    const places = [...topics].flatMap(([topic, rows]) => rows.map((row) => ({ topic, ...row })));
    const sizes = await this.#sizes(places);
    const partitions = places.map((place): Assigned => {
      const { topic, partition } = place;
      const { replicas, removing } = moving.get(topicPartitionKey(place)) ?? {
        ...place,
        removing: [] as readonly number[],
      };
      const target = replicas.filter((id) => !removing.includes(id));
      return { topic, partition, replicas: target, sizeBytes: sizeOf(sizes, place) };
    });
    const candidates = [...brokers].map(([id, { rack }]) => ({ id, rack }));
    return { candidates: candidates.sort((a, b) => a.id - b.id), partitions: partitions.sort(byTopicAndNumber) };
  }

  /** The partition's replicas, without those that a reassignment is adding. Empty if it does not exist. */
  async originalReplicas({ topic, partition }: TopicPartition): Promise<number[]> {
    const replicas = (await this.#client.cluster([topic])).topics.get(topic)?.[partition]?.replicas ?? [];
    const move = (await this.inProgress()).find((one) => one.topic === topic && one.partition === partition);
    return replicas.filter((id) => move?.adding.includes(id) !== true);
  }

  /** The controller's plan; null if the controller cannot preview one. */
  preview(selection: MoveSelection): Promise<MovePreview | null> {
    return planReassignments(this.#client, selection);
  }

  async inProgress(): Promise<Reassignment[]> {
    const { topics } = await this.#client.request(listPartitionReassignments, { timeoutMs: TIMEOUT_MS, topics: null });
    const found = topics.flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partitionIndex: partition, replicas, addingReplicas: adding, removingReplicas: removing }) => {
        return { topic, partition, replicas, adding, removing };
      }),
    );
    return found.sort(byTopicAndNumber);
  }

  /** The reassignments in progress, with the bytes left to copy. */
  async progress(): Promise<Progressing[]> {
    return this.progressOf(await this.inProgress());
  }

  /** The client must be allowed to describe the topics of `moving`. */
  async progressOf(moving: readonly Reassignment[]): Promise<Progressing[]> {
    if (moving.length === 0) return [];
    const { moves: automatic = [], throttledMoves = [] } = (await describeBalancing(this.#client)) ?? {};
    const rates = new Map(throttledMoves.map((move) => [topicPartitionKey(move), move.bytesPerSecond]));
    const causes = new Map(automatic.map((move) => [topicPartitionKey(move), move.cause]));
    const { brokers, topics } = await this.#client.cluster([...byTopic(moving).keys()]);
    const sizes = await this.#sizes(moving);
    return moving.map((move) => {
      const throttleBytesPerSecond = rates.get(topicPartitionKey(move));
      const throttle = throttleBytesPerSecond === undefined ? {} : { throttleBytesPerSecond };
      const one = { ...move, cause: causes.get(topicPartitionKey(move)) ?? null, ...throttle };
      const leader = topics.get(one.topic)?.[one.partition]?.leader ?? -1;
      const sizeOn = (broker: number): number | undefined => sizes.get(topicPartitionKey(one))?.get(broker);
      return { ...one, ...copyProgress({ leader, adding: one.adding }, { sizeOn, isUp: (id) => brokers.has(id) }) };
    });
  }

  /**
   * Gives partitions another target; null: the one that they had. Each by itself. When brokers cannot be asked any more
   * in the middle, what they answered before still counts.
   * @param options.throttleBytesPerSecond  Only if `canThrottleMoves`.
   */
  async alter(
    targets: readonly (TopicPartition & { readonly replicas: readonly number[] | null })[],
    { throttleBytesPerSecond = NO_THROTTLE }: { throttleBytesPerSecond?: number | undefined } = {},
  ): Promise<Outcome[]> {
    const outcomes: Outcome[] = [];
    for (let from = 0; from < targets.length; from += PARTITIONS_PER_REQUEST) {
      const some = targets.slice(from, from + PARTITIONS_PER_REQUEST);
      try {
        outcomes.push(...(await this.#alterSome(some, throttleBytesPerSecond)));
      } catch (error) {
        if (from === 0 || !isTidemarkError(error)) throw error;
        const rest = targets.slice(from);
        return [...outcomes, ...rest.map(({ topic, partition }) => ({ topic, partition, refusal: error.message }))];
      }
    }
    return outcomes;
  }

  async #alterSome(
    targets: readonly (TopicPartition & { readonly replicas: readonly number[] | null })[],
    throttleBytesPerSecond: number,
  ): Promise<Outcome[]> {
    const topics = [...byTopic(targets)].map(([name, partitions]) => ({
      name,
      partitions: partitions.map(({ partition: partitionIndex, replicas }) => ({ partitionIndex, replicas })),
    }));
    const request = { timeoutMs: TIMEOUT_MS, topics, throttleBytesPerSecond };
    const change = new ChangeRequest<typeof alterPartitionReassignments.request>(request);
    const answer = await this.#client.requestUnchecked(alterPartitionReassignments, change.body);
    if (answer.errorCode !== 0 && answer.responses.length === 0) {
      throw new TidemarkError("REFUSED", refusalOf(answer.errorCode, answer.errorMessage ?? null) ?? "");
    }
    return answer.responses.flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partitionIndex: partition, errorCode, errorMessage }) => {
        const refusal = refusalOf(errorCode, errorMessage ?? null);
        // Not a success: a reassignment that a retry cannot cancel may have completed instead.
        return { topic, partition, refusal: refusal && change.qualified(refusal) };
      }),
    );
  }

  /** Runs preferred or unclean leader elections. The result omits the partitions that needed none. */
  async elect(places: readonly TopicPartition[] | null, { isUnclean = false } = {}): Promise<Outcome[]> {
    const topics =
      places === null
        ? null
        : [...byTopic(places)].map(([topic, of]) => ({ topic, partitions: of.map(({ partition }) => partition) }));
    const electionType = isUnclean ? UNCLEAN_ELECTION : PREFERRED_ELECTION;
    const request = { electionType, topicPartitions: topics, timeoutMs: TIMEOUT_MS };
    const { errorCode, replicaElectionResults } = await this.#client.requestUnchecked(electLeaders, request);
    if (errorCode !== 0) {
      throw new TidemarkError("REFUSED", refusalOf(errorCode, null) ?? "", { cause: new KafkaError(errorCode) });
    }
    return replicaElectionResults.flatMap(({ topic, partitionResult }) =>
      partitionResult
        .filter((one) => one.errorCode !== kafkaErrors.ELECTION_NOT_NEEDED)
        .map((one) => ({ topic, partition: one.partitionId, refusal: refusalOf(one.errorCode, one.errorMessage) })),
    );
  }

  partitionCount(topic: string): Promise<number> {
    return this.#client.partitionCount(topic);
  }

  /** Whether a reassignment can have its own throttle. False for Apache Kafka. */
  async canThrottleMoves(): Promise<boolean> {
    const request = { timeoutMs: TIMEOUT_MS, topics: [], throttleBytesPerSecond: 1 };
    const response = await this.#client.requestUnchecked(alterPartitionReassignments, request);
    const { errorCode, errorMessage, throttleBytesPerSecond } = response;
    if (errorCode !== 0) throw new TidemarkError("REFUSED", refusalOf(errorCode, errorMessage) ?? "");
    return throttleBytesPerSecond !== NO_THROTTLE;
  }

  /** The throttle keys that are delaying replicas. */
  async throttles(): Promise<readonly ThrottleStatus[]> {
    return (await describeBalancing(this.#client))?.throttles ?? [];
  }

  /** The reassignments and drains that cannot progress. */
  async stalledMoves(): Promise<readonly StalledMoves[]> {
    return (await describeBalancing(this.#client))?.stalledMoves ?? [];
  }

  /** Limits each broker's replication to all out-of-sync replicas, until the key is unset. */
  async throttleBrokers(bytesPerSecond: number): Promise<void> {
    const rate = { name: LEADER_RATE_KEY, configOperation: SET, value: String(bytesPerSecond) } as const;
    const resources = [{ ...ALL_BROKERS, configs: [rate] }];
    await this.#client.request(incrementalAlterConfigs, { resources, validateOnly: false });
  }

  async #sizes(places: readonly TopicPartition[]): Promise<Sizes> {
    const topics = [...byTopic(places)].map(([topic, of]) => ({
      topic,
      partitions: of.map(({ partition }) => partition),
    }));
    const sizes = new Map<string, Map<number, number>>();
    if (topics.length === 0) return sizes;
    const brokers = await this.#client.requestFromAll(describeLogDirs, { topics });
    for (const [broker, { results }] of brokers) {
      for (const { name: topic, partitions } of results.flatMap((folder) => folder.topics)) {
        for (const { partitionIndex: partition, partitionSize, isFutureKey } of partitions) {
          if (isFutureKey) continue;
          const key = topicPartitionKey({ topic, partition });
          sizes.set(key, (sizes.get(key) ?? new Map()).set(broker, partitionSize));
        }
      }
    }
    return sizes;
  }
}

/** Of the leader's copy; without a leader, of the largest. */
function sizeOf(sizes: Sizes, place: TopicPartition & { readonly leader: number }): number | null {
  const ofReplicas = sizes.get(topicPartitionKey(place));
  if (ofReplicas === undefined) return null;
  return ofReplicas.get(place.leader) ?? Math.max(...ofReplicas.values());
}

const refusalOf = (errorCode: number, errorMessage: string | null): string | null =>
  errorCode === 0 ? null : (denialText(kafkaErrorName(errorCode)) ?? errorMessage ?? kafkaErrorName(errorCode));
