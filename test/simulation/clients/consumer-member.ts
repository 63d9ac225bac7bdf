import { kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import type { PartitionIndex, TopicId } from "#base/ids.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { consumerGroupHeartbeat } from "#protocol/apis/68-consumer-group-heartbeat.ts";
import type { ClusterClient } from "./cluster-client.ts";
import type { KafkaConnection } from "./connection.ts";
import { type GroupMember, LONG_REBALANCE_MS, type MemberOptions, type Ownership } from "./group-member.ts";
import { Routes } from "./routes.ts";
import { memberOffsets } from "./stable-offsets.ts";

const HEARTBEAT_MS = 700;
const RETRY_MS = 60;
/** How long a static member waits for the session of the one before it. */
const UNRELEASED_MS = 400;
const REPEATED_SHARE = 0.05;
const [JOINS, LEAVES, PAUSES] = [0, -1, -2];

type Next = "again" | "elsewhere" | "over";

/**
 * One member of a group of KIP-848, as a client's library is one: the coordinator tells it what to read, and it says
 * when it has given up the rest. Like `SimulatedMember` it reads no records.
 */
export class ConsumerMember implements GroupMember {
  readonly name: string;
  readonly positions = new Map<number, number>();
  readonly #client: ClusterClient;
  readonly #options: MemberOptions;
  readonly #routes: Routes;
  readonly #owned = new Set<number>();
  #topicId: TopicId | null = null;
  #epoch = JOINS;
  /** The coordinator may not know what was said before. */
  #saysAll = true;
  /** What it owns has changed since its last heartbeat. */
  #hasChanged = false;
  #isLeaving = false;
  #isOver = false;
  #commits = true;

  constructor(name: string, client: ClusterClient, options: MemberOptions) {
    this.name = name;
    this.#client = client;
    this.#options = options;
    this.#routes = new Routes(client);
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** It has everything that it was told to read, and the coordinator knows. */
  get isStable(): boolean {
    return this.#epoch > JOINS && !this.#hasChanged && this.positions.size === this.#owned.size;
  }

  get generation(): number {
    return this.#epoch;
  }

  start(): void {
    void this.#live();
  }

  leave(): void {
    this.#isLeaving = true;
  }

  kill(): void {
    this.#isOver = true;
    this.#release([...this.#owned]);
    this.#client.process.end();
  }

  stopCommitting(): void {
    this.#commits = false;
  }

  async #live(): Promise<void> {
    const place = { kind: "group", key: this.#options.group } as const;
    while (!this.#isOver) {
      const connection = await this.#routes.to(place);
      const next = connection === null ? "elsewhere" : await this.#takePart(connection);
      if (next === "over") this.#isOver = true;
      if (next !== "elsewhere") continue;
      // It keeps what it has: only a coordinator can take that away.
      this.#routes.forget(place);
      this.#saysAll = true;
      await this.#pause(RETRY_MS);
    }
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#client.process.clock.after(ms + this.#client.random.below(20), resolve);
    });
  }

  /** One heartbeat, and what follows from the answer. */
  async #takePart(connection: KafkaConnection): Promise<Next> {
    if (this.#isLeaving) return this.#leaveGroup(connection);
    const { group, observer } = this.#options;
    const sentAtMs = this.#client.process.clock.monotonic();
    const answer = await this.#beat(connection);
    if (answer === null) return "elsewhere";
    if (answer.errorCode !== 0) return this.#nextAfter(answer.errorCode, "ConsumerGroupHeartbeat");
    this.#saysAll = false;
    this.#hasChanged = false;
    this.#epoch = answer.memberEpoch;
    observer.alive(group, this.name, { sentAtMs, broker: null });
    if (answer.assignment !== null) this.#adopt(answer.assignment.topicPartitions);
    const found = await this.#findPositions(connection);
    // What was given up or taken over is said at once: others wait for it.
    if (found !== "again" || this.#hasChanged) return found;
    const next = await this.#work(connection);
    if (next === "again") await this.#pause(HEARTBEAT_MS);
    return next;
  }

  #beat(connection: KafkaConnection) {
    const { group, instanceId, topic, repeats } = this.#options;
    const saysAll = this.#saysAll || this.#epoch === JOINS;
    const partitions = [...this.#owned] as PartitionIndex[];
    const owned = this.#topicId === null || partitions.length === 0 ? [] : [{ topicId: this.#topicId, partitions }];
    const request = {
      groupId: group,
      memberId: this.name,
      memberEpoch: this.#epoch,
      instanceId,
      rebalanceTimeoutMs: saysAll ? LONG_REBALANCE_MS : -1,
      subscribedTopicNames: saysAll ? [topic] : null,
      topicPartitions: saysAll || this.#hasChanged ? owned : null,
    };
    // The protocol cannot tell what a member owned before from what it owns now, so only the others come again.
    // A repeat has another client id, which the coordinator writes to its log. So repeats end with the commits.
    if (request.topicPartitions === null && this.#client.random.chance(REPEATED_SHARE) && this.#commits) {
      repeats?.add({ kind: "group", key: group }, (other) => other.ask(consumerGroupHeartbeat, 1, request));
    }
    return connection.ask(consumerGroupHeartbeat, 1, request);
  }

  #adopt(assigned: readonly { readonly topicId: TopicId; readonly partitions: readonly number[] }[]): void {
    const wanted = new Set(assigned.flatMap(({ partitions }) => partitions));
    this.#topicId = assigned[0]?.topicId ?? this.#topicId;
    const lost = [...this.#owned].filter((partition) => !wanted.has(partition));
    const gained = [...wanted].filter((partition) => !this.#owned.has(partition));
    this.#release(lost);
    for (const partition of gained) this.#owned.add(partition);
    this.#hasChanged = lost.length + gained.length > 0;
    const { group, observer } = this.#options;
    if (gained.length > 0) observer.assigned(group, this.#epoch, { member: this.name, partitions: gained });
  }

  #release(partitions: readonly number[]): void {
    for (const partition of partitions) {
      this.#owned.delete(partition);
      this.positions.delete(partition);
    }
    if (partitions.length > 0) this.#options.observer.released(this.#options.group, this.name, partitions);
  }

  /** It is not a member any more, as far as the coordinator knows. */
  #loseAll(): void {
    this.#release([...this.#owned]);
    this.#epoch = JOINS;
    this.#saysAll = true;
  }

  #ownership(partition: number): Ownership {
    return { group: this.#options.group, generation: this.#epoch, member: this.name, partition };
  }

  async #findPositions(connection: KafkaConnection): Promise<Next> {
    const partitions = [...this.#owned].filter((partition) => !this.positions.has(partition));
    if (partitions.length === 0) return "again";
    const { group, topic, observer, work } = this.#options;
    const tell = partitions.map((one) => work?.positioning(one) ?? observer.fetching(this.#ownership(one)));
    const who = { groupId: group, memberId: this.name, memberEpoch: this.#epoch };
    const told = await memberOffsets(connection, who, { topic, partitions });
    if (typeof told === "number") return this.#nextAfter(told, "OffsetFetch");
    if (told === "unknown") return "elsewhere";
    if (told === "unstable") {
      await this.#pause(RETRY_MS);
      return "again";
    }
    partitions.forEach((partition, at) => {
      tell[at]?.(told[at] as number);
      this.positions.set(partition, Math.max(0, told[at] as number));
    });
    return "again";
  }

  async #work(connection: KafkaConnection): Promise<Next> {
    const { group: groupId, work } = this.#options;
    if (work === null) return this.#commits && this.positions.size > 0 ? this.#commit(connection) : "again";
    const identity = { groupId, memberId: this.name, generationIdOrMemberEpoch: this.#epoch };
    const isSure = await work.work(identity, this.positions);
    if (!isSure) this.positions.clear();
    return "again";
  }

  async #commit(connection: KafkaConnection): Promise<Next> {
    const { group: groupId, topic, instanceId: groupInstanceId, observer } = this.#options;
    for (const [partition, position] of this.positions) {
      this.positions.set(partition, position + 1 + this.#client.random.below(5));
    }
    const commits = [...this.positions].map(([partition, offset]) => ({ ...this.#ownership(partition), offset }));
    const tell = commits.map((one) => observer.committing(one));
    const partitions = commits.map(({ partition, offset }) => ({
      partitionIndex: partition as never,
      committedOffset: offset as never,
      committedMetadata: null,
    }));
    const answer = await connection.ask(offsetCommit, 9, {
      groupId,
      memberId: this.name,
      groupInstanceId,
      generationIdOrMemberEpoch: this.#epoch,
      topics: [{ name: topic, partitions }],
    });
    const codes = answer?.topics[0]?.partitions.map(({ errorCode }) => errorCode) ?? null;
    tell.forEach((one, at) => one(codes?.[at] ?? null));
    if (codes === null) return "elsewhere";
    const problem = codes.find((code) => code !== 0 && code !== kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION);
    return problem === undefined ? "again" : this.#nextAfter(problem, "OffsetCommit");
  }

  async #leaveGroup(connection: KafkaConnection): Promise<Next> {
    this.#release([...this.#owned]);
    if (this.#epoch === JOINS && this.#saysAll) return "over";
    const { group, instanceId } = this.#options;
    const answer = await connection.ask(consumerGroupHeartbeat, 1, {
      groupId: group,
      memberId: this.name,
      memberEpoch: instanceId === null ? LEAVES : PAUSES,
      instanceId,
    });
    if (answer === null) return "elsewhere";
    const { UNKNOWN_MEMBER_ID, GROUP_ID_NOT_FOUND } = kafkaErrors;
    if ([0, UNKNOWN_MEMBER_ID, GROUP_ID_NOT_FOUND].includes(answer.errorCode)) return "over";
    return this.#nextAfter(answer.errorCode, "ConsumerGroupHeartbeat");
  }

  async #nextAfter(errorCode: number, request: string): Promise<Next> {
    switch (errorCode) {
      case kafkaErrors.FENCED_MEMBER_EPOCH:
      case kafkaErrors.UNKNOWN_MEMBER_ID:
        this.#loseAll();
        return "again";
      case kafkaErrors.STALE_MEMBER_EPOCH:
        // The next heartbeat tells the epoch.
        return "again";
      case kafkaErrors.NOT_COORDINATOR:
      case kafkaErrors.COORDINATOR_NOT_AVAILABLE:
      case kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS:
        return "elsewhere";
      case kafkaErrors.GROUP_ID_NOT_FOUND:
        // It was shut out, and the group went back to classic members. Kafka's client ends, and people start it again.
        if (this.#epoch === JOINS) break;
        this.#loseAll();
        return "again";
      case kafkaErrors.FENCED_INSTANCE_ID:
      case kafkaErrors.UNRELEASED_INSTANCE_ID:
        // The one before it may be dead, and its session is not over yet.
        this.#loseAll();
        await this.#pause(UNRELEASED_MS);
        return this.#isLeaving ? "over" : "again";
    }
    this.#options.observer.misbehaved(`${this.name}: ${request} was answered ${kafkaErrorName(errorCode)}`);
    return "elsewhere";
  }
}
