import { kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch, TopicId } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { unlimitedPool } from "../../client-state/state-pool.ts";
import type { StoredRecord } from "../../coordination/coordinator-log.ts";
import { Deadlines } from "../../replication/deadlines.ts";
import { FakeReplica } from "../../testing/fake-replica.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { Partitions } from "../consumer/assignment.ts";
import { assignorsNamed } from "../consumer/assignors.ts";
import type { ConsumerGroup, ConsumerGroupLimits } from "../consumer/consumer-group-state.ts";
import type { ConsumerHeartbeat, HeartbeatAnswer } from "../consumer/heartbeat.ts";
import type { HeldPartitions } from "../consumer/reconciliation-state.ts";
import { GroupPartition } from "../group-partition.ts";

export const GROUP = "g";
export const TOPIC = "orders";
export const SESSION_MS = 45_000;
const ASSIGNORS = ["uniform", "range"];

/** The topics of a cluster. */
class Topics {
  readonly #topics = new Map<string, { topicId: TopicId; partitionCount: number }>();

  set(name: string, partitionCount: number): void {
    const topicId = this.#topics.get(name)?.topicId ?? (String(this.#topics.size + 1).padStart(32, "0") as TopicId);
    this.#topics.set(name, { topicId, partitionCount });
  }

  delete(name: string): void {
    this.#topics.delete(name);
  }

  get(name: string): { topicId: TopicId; partitionCount: number } | undefined {
    return this.#topics.get(name);
  }

  get names(): string[] {
    return [...this.#topics.keys()];
  }
}

/** One group of KIP-848 in a partition of `__consumer_offsets`, with coordinators that follow one another. */
export class ConsumerLife {
  readonly clock = new FakeClock();
  readonly replica = new FakeReplica(new Deadlines(this.clock));
  readonly topics = new Topics();
  membersMax = 10;
  assignmentIntervalMs = 0;
  migrationPolicy: ConsumerGroupLimits["migrationPolicy"] = "bidirectional";
  rewriteBytesMin = Number.POSITIVE_INFINITY;
  partition: GroupPartition;
  limits = (): ConsumerGroupLimits => ({
    membersMax: this.membersMax,
    sessionTimeoutMs: SESSION_MS,
    heartbeatIntervalMs: 5000,
    assignmentIntervalMs: this.assignmentIntervalMs,
    migrationPolicy: this.migrationPolicy,
  });
  #ids = 0;

  private constructor() {
    this.topics.set(TOPIC, 6);
    this.partition = this.#coordinator();
  }

  static async begin(): Promise<ConsumerLife> {
    const life = new ConsumerLife();
    await life.#loaded();
    return life;
  }

  get group(): ConsumerGroup | undefined {
    return this.partition.consumerGroup(GROUP);
  }

  #coordinator(): GroupPartition {
    const { clock, replica } = this;
    const partition = new GroupPartition(
      {
        clock,
        logger: silent,
        deadlines: new Deadlines(clock),
        memory: unlimitedPool("groups"),
        newId: () => `id${this.#ids++}`,
        rewriteBytesMin: () => this.rewriteBytesMin,
        rewriteDeleteDelayMs: () => 0,
        limits: () => ({ membersMax: 10, initialDelayMs: 0 }),
        shareGroup: () => {
          throw new Error("these groups have no members of share groups");
        },
        clusterOf: () => ({
          topic: (name) => this.topics.get(name),
          topicNames: () => this.topics.names,
          assignors: assignorsNamed(ASSIGNORS),
          limits: () => this.limits(),
        }),
        mirroredTopicId: () => undefined,
        onLoaded: () => {},
      },
      { index: 0, epoch: replica.leaderEpoch, replica: () => replica },
    );
    partition.load();
    return partition;
  }

  async #loaded(): Promise<void> {
    while (!this.partition.isLoaded) await this.clock.advance(10);
    await this.settled();
  }

  /** Lets happen what can happen now. Nothing is committed by that. */
  async settled(): Promise<void> {
    await this.clock.advance(0);
  }

  /** Every replica gets what is in the log, and what comes of that. */
  async committed(): Promise<void> {
    do {
      this.replica.commit();
      await this.settled();
    } while (this.replica.highWatermark < this.replica.logEnd);
  }

  /**
   * The next coordinator takes over. What was not committed may be lost.
   * @param between  what another one has written before it.
   */
  async changeCoordinator(
    { losesUncommitted }: { losesUncommitted: boolean },
    between: StoredRecord[] = [],
  ): Promise<void> {
    const { replica } = this;
    this.partition.end();
    replica.fail(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    while (losesUncommitted && replica.logEnd > replica.highWatermark) replica.kept.pop();
    replica.leaderEpoch = (replica.leaderEpoch + 1) as LeaderEpoch;
    const nowMs = this.clock.now();
    if (between.length > 0) replica.append(buildBatch(between.map((record) => ({ ...record, timestamp: nowMs }))));
    replica.commit();
    this.partition = this.#coordinator();
    await this.#loaded();
  }

  member(id: string, says: Partial<ConsumerHeartbeat> = {}): LifeMember {
    return new LifeMember(this, id, says);
  }

  /** Everybody sends heartbeats until nothing changes any more. */
  async settle(...members: readonly LifeMember[]): Promise<void> {
    for (let round = 0; round < 8; round++) for (const member of members) await member.beat();
  }
}

const TRY_AGAIN: readonly number[] = [
  kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS,
  kafkaErrors.COORDINATOR_NOT_AVAILABLE,
  kafkaErrors.NOT_COORDINATOR,
];

/** A client of KIP-848: it reads what it is told to read, and says so in its next heartbeat. */
export class LifeMember {
  readonly id: string;
  epoch = 0;
  owned: Partitions = new Map();
  /** The last answer's. */
  errorCode = 0;
  isWaiting = false;
  /** After an error it says everything anew. */
  #saysAll = true;
  readonly #life: ConsumerLife;
  readonly #says: Partial<ConsumerHeartbeat>;

  constructor(life: ConsumerLife, id: string, says: Partial<ConsumerHeartbeat>) {
    this.#life = life;
    this.id = id;
    this.#says = says;
  }

  /** What it reads of the one topic that all tests have. */
  get partitions(): number[] {
    return [...(this.owned.get(this.#life.topics.get(TOPIC)!.topicId) ?? [])].sort((a, b) => a - b);
  }

  /** Sends a heartbeat. The answer may come later. */
  send(says: Partial<ConsumerHeartbeat> = {}): void {
    this.isWaiting = true;
    const request = { ...this.#request(), ...says };
    this.#life.partition.consumerHeartbeat(GROUP, request, (answer) => this.#hear(answer, request.memberEpoch));
  }

  #request(): ConsumerHeartbeat {
    const all = this.#saysAll || this.epoch === 0;
    return {
      memberId: this.id,
      memberEpoch: this.epoch,
      instanceId: null,
      rackId: null,
      clientId: "test",
      clientHost: "10.0.0.1",
      topicRegex: null,
      sees: () => true,
      assignor: null,
      owned: this.owned,
      ...this.#says,
      rebalanceTimeoutMs: all ? 10_000 : -1,
      topics: all ? (this.#says.topics ?? [TOPIC]) : null,
    };
  }

  #hear({ errorCode, memberEpoch, assignment }: HeartbeatAnswer, asked: number): void {
    this.isWaiting = false;
    this.errorCode = errorCode;
    this.#saysAll = errorCode !== 0;
    if (errorCode !== 0 && !TRY_AGAIN.includes(errorCode)) [this.epoch, this.owned] = [0, new Map()];
    if (errorCode !== 0) return;
    this.epoch = Math.max(0, memberEpoch);
    if (asked < 0) this.owned = new Map();
    if (assignment !== null) this.owned = ownedOf(assignment);
  }

  /** Sends a heartbeat and has the log committed. Returns Kafka's error code. */
  async beat(says: Partial<ConsumerHeartbeat> = {}): Promise<number> {
    this.send(says);
    await this.#life.committed();
    return this.errorCode;
  }
}

const ownedOf = (assignment: HeldPartitions): Partitions =>
  new Map([...assignment].map(([topic, partitions]) => [topic, new Set(partitions.keys())]));
