import { kafkaErrors } from "#base/error-codes.ts";
import {
  assignmentBytes,
  CONSUMER,
  readAssignment,
  subscribedTopics,
  subscriptionBytes,
  type TopicPartitions,
} from "#protocol/subscription.ts";
import { joinGroup } from "#protocol/apis/11-join-group.ts";
import { heartbeat } from "#protocol/apis/12-heartbeat.ts";
import { leaveGroup } from "#protocol/apis/13-leave-group.ts";
import { syncGroup } from "#protocol/apis/14-sync-group.ts";
import { KafkaError, kafkaErrorIn, throwIfError } from "../errors.ts";
import type { Connection } from "../network/connection.ts";
import type { Address } from "../network/dial.ts";
import { type Committed, commitOffsets, type Committer, fetchOffsets } from "../group-offsets.ts";
import type { KafkaClient } from "../kafka-client.ts";

/** A member's identity and assignment in one generation of its group. */
export interface Generation extends Committer {
  readonly partitions: readonly number[];
}

interface Subscriber {
  readonly memberId: string;
  readonly topics: readonly string[];
}

const SESSION_TIMEOUT_MS = 10_000;
/** The defaults of other clients, so that the member can join their groups. As leader it assigns round-robin. */
const PROTOCOLS = ["range", "roundrobin"];
/** A JoinGroup request blocks its connection for the whole rebalance, and a fetch would delay heartbeats. */
const LANE = "group";

/** Assigns the partitions of each topic round-robin to the members that subscribe to it. Returns them by member id. */
export function assignRoundRobin(
  members: readonly Subscriber[],
  partitionCounts: ReadonlyMap<string, number>,
): Map<string, TopicPartitions[]> {
  const assignments = new Map(members.map(({ memberId }): [string, TopicPartitions[]] => [memberId, []]));
  let assigned = 0;
  for (const [topic, count] of partitionCounts) {
    const subscribers = members.filter(({ topics }) => topics.includes(topic));
    const all = Array.from({ length: count }, (_, partition) => partition);
    for (const [index, partitions] of Map.groupBy(all, (partition) => (assigned + partition) % subscribers.length)) {
      if (subscribers.length > 0) assignments.get(subscribers[index]!.memberId)!.push({ topic, partitions });
    }
    assigned += count;
  }
  return assignments;
}

/** The requests of a classic group's member that subscribes to one topic. Each method makes one attempt. */
export class GroupMember {
  readonly #kafka: KafkaClient;
  readonly #groupId: string;
  readonly #topic: string;
  #coordinator: Address | null = null;
  #memberId = "";

  constructor(kafka: KafkaClient, { group, topic }: { readonly group: string; readonly topic: string }) {
    this.#kafka = kafka;
    this.#groupId = group;
    this.#topic = topic;
  }

  /** Joins or rejoins the group, and resolves when the rebalance is complete. */
  join(): Promise<Generation> {
    return this.#atCoordinator(async (coordinator) => {
      let joined = await this.#sendJoin(coordinator);
      if (joined.errorCode === kafkaErrors.MEMBER_ID_REQUIRED) {
        this.#memberId = joined.memberId;
        joined = await this.#sendJoin(coordinator);
      }
      const { generationId, memberId, leader, members, protocolName } = throwIfError(joined);
      this.#memberId = memberId;
      const identity = { groupId: this.#groupId, generationId, memberId };
      const assignments = leader === memberId ? await this.#assign(members) : [];
      const synced = await coordinator.send(syncGroup, {
        ...identity,
        protocolType: CONSUMER,
        protocolName,
        assignments,
      });
      const own = readAssignment(throwIfError(synced).assignment)?.filter(({ topic }) => topic === this.#topic) ?? [];
      return { ...identity, partitions: own.flatMap(({ partitions }) => partitions) };
    });
  }

  #sendJoin(coordinator: Connection) {
    const metadata = subscriptionBytes([this.#topic]);
    return coordinator.send(joinGroup, {
      groupId: this.#groupId,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      rebalanceTimeoutMs: SESSION_TIMEOUT_MS,
      memberId: this.#memberId,
      protocolType: CONSUMER,
      protocols: PROTOCOLS.map((name) => ({ name, metadata })),
    });
  }

  async #assign(joined: readonly { memberId: string; metadata: Uint8Array }[]) {
    const members = joined.map(({ memberId, metadata }) => ({ memberId, topics: subscribedTopics(metadata) ?? [] }));
    const { topics } = await this.#kafka.metadata([...new Set(members.flatMap((member) => member.topics))]);
    // Another member's topic may not exist yet; it is left unassigned, as in Kafka's consumer.
    const own = topics.find(({ name }) => name === this.#topic);
    if (own !== undefined && own.errorCode !== 0) throw new KafkaError(own.errorCode);
    const counts = new Map(topics.map(({ name, partitions }) => [name ?? "", partitions.length]));
    return [...assignRoundRobin(members, counts)].map(([memberId, partitions]) => ({
      memberId,
      assignment: assignmentBytes(0, partitions),
    }));
  }

  async heartbeat(generation: Generation): Promise<void> {
    await this.#atCoordinator(async (coordinator) => throwIfError(await coordinator.send(heartbeat, generation)));
  }

  committed({ partitions }: Generation): Promise<Committed[]> {
    const wanted = partitions.map((partition) => ({ topic: this.#topic, partition }));
    return this.#atCoordinator((coordinator) => fetchOffsets(coordinator, this.#groupId, wanted));
  }

  commit(generation: Generation, offsets: readonly Committed[]): Promise<void> {
    return this.#atCoordinator((coordinator) => commitOffsets(coordinator, generation, offsets));
  }

  async leave(): Promise<void> {
    const [groupId, memberId] = [this.#groupId, this.#memberId];
    if (memberId === "") return;
    // Not on the member's lane, where a JoinGroup request may be waiting.
    const coordinator = this.#coordinator ?? (await this.#kafka.coordinator("group", groupId));
    await this.#kafka.send(coordinator, leaveGroup, (version) =>
      version < 3 ? { groupId, memberId, members: [] } : { groupId, memberId: "", members: [{ memberId }] },
    );
  }

  async #atCoordinator<T>(request: (coordinator: Connection) => Promise<T>): Promise<T> {
    const memberId = this.#memberId;
    try {
      const address = (this.#coordinator ??= await this.#kafka.coordinator("group", this.#groupId));
      return await request(await this.#kafka.connection(address, LANE));
    } catch (error) {
      const kafkaError = kafkaErrorIn(error);
      if (kafkaError === null || kafkaError.isRetriable) this.#coordinator = null;
      if (kafkaError?.errorName === "UNKNOWN_MEMBER_ID" && this.#memberId === memberId) this.#memberId = "";
      throw error;
    }
  }
}
