import { kafkaErrorName, kafkaErrors as codes } from "#base/error-codes.ts";
import { shareGroupHeartbeat } from "#protocol/apis/76-share-group-heartbeat.ts";
import { shareFetch } from "#protocol/apis/78-share-fetch.ts";
import { shareAcknowledge } from "#protocol/apis/79-share-acknowledge.ts";
import type { ClusterClient } from "./cluster-client.ts";
import type { KafkaConnection } from "./connection.ts";
import { type Place, Routes } from "./routes.ts";

/** Records of one partition, both offsets included. */
export interface ShareRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
}

export interface AcquiredRange extends ShareRange {
  readonly deliveryCount: number;
}

/** The member has kept its records until then, and its session has lasted so long. */
type Held = (untilMs: number) => void;

export interface ShareObserver {
  /** Called when a member asks a broker for records. The returned function is called with the acquired records. */
  acquiring(partition: number, broker: number): (member: string, ranges: readonly AcquiredRange[]) => Held;
  /** The group has the word that it is through with these records. */
  ended(partition: number, member: string, range: ShareRange): void;
  misbehaved(what: string): void;
}

export interface DeadLetterObserver {
  /** `rejected` follows the broker's confirmation; `mayBeAccepted` precedes the request. */
  note(partition: number, range: ShareRange, fate: "delivered" | "rejected" | "mayBeAccepted"): void;
}

export interface ShareOptions {
  readonly group: string;
  readonly topic: string;
  /** As Kafka's clients make it: no longer than a UUID. */
  readonly memberId: string;
  readonly observer: ShareObserver;
  /** Null without a dead-letter topic. */
  readonly letters: DeadLetterObserver | null;
}

export const LOCK_MS = 2000;
const HEARTBEAT_MS = 700;
const RETRY_MS = 100;
const JOINS = 0;
const [ACCEPT, RELEASE, REJECT] = [1, 2, 3];
const TYPES = [ACCEPT, ACCEPT, ACCEPT, ACCEPT, RELEASE, REJECT];
const KEPT_SHARE = 0.1;
/** Now and then for longer than the lock lasts. */
const KEPT_MS = [1000, 1500, LOCK_MS + 300];
/** What passes, or means that somebody else is responsible by now. */
const passing: ReadonlySet<number> = new Set([
  codes.NOT_COORDINATOR,
  codes.COORDINATOR_NOT_AVAILABLE,
  codes.COORDINATOR_LOAD_IN_PROGRESS,
  codes.UNKNOWN_MEMBER_ID,
  codes.FENCED_MEMBER_EPOCH,
  codes.GROUP_ID_NOT_FOUND,
]);

/** A member of a share group: gets records, and accepts most of them, gives others back, and rejects a few. */
export class ShareMember {
  readonly name: string;
  readonly #client: ClusterClient;
  readonly #options: ShareOptions;
  readonly #routes: Routes;
  #epoch = JOINS;
  #topicId = "";
  #partitions: readonly number[] = [];

  constructor(name: string, client: ClusterClient, options: ShareOptions) {
    this.name = name;
    this.#client = client;
    this.#options = options;
    this.#routes = new Routes(client);
  }

  start(): void {
    this.#client.refreshSoon();
    void this.#beat();
    void this.#read();
  }

  kill(): void {
    this.#client.process.end();
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#client.process.clock.after(ms + this.#client.random.below(20), resolve);
    });
  }

  async #beat(): Promise<never> {
    const { group: groupId, topic, memberId, observer } = this.#options;
    const place: Place = { kind: "group", key: groupId };
    for (;;) {
      const connection = await this.#routes.to(place);
      const subscribedTopicNames = this.#epoch === JOINS ? [topic] : null;
      const request = { groupId, memberId, memberEpoch: this.#epoch, subscribedTopicNames };
      const answer = (await connection?.ask(shareGroupHeartbeat, 1, request)) ?? null;
      if (answer?.errorCode === 0) {
        this.#epoch = answer.memberEpoch;
        if (answer.assignment !== null) {
          const [assigned] = answer.assignment.topicPartitions;
          this.#topicId = assigned?.topicId ?? this.#topicId;
          this.#partitions = assigned?.partitions ?? [];
        }
        await this.#pause(HEARTBEAT_MS);
        continue;
      }
      if (answer !== null && !passing.has(answer.errorCode)) {
        observer.misbehaved(`${this.name}: ShareGroupHeartbeat was answered ${kafkaErrorName(answer.errorCode)}`);
      }
      const isOut = [codes.UNKNOWN_MEMBER_ID, codes.FENCED_MEMBER_EPOCH, codes.GROUP_ID_NOT_FOUND];
      if (answer !== null && isOut.some((code) => code === answer.errorCode)) this.#epoch = JOINS;
      else this.#routes.forget(place);
      await this.#pause(RETRY_MS);
    }
  }

  async #read(): Promise<never> {
    for (;;) {
      const partition = this.#partitions.length === 0 ? null : this.#client.random.pick(this.#partitions);
      const isDone = partition !== null && (await this.#take(partition));
      if (!isDone) await this.#pause(RETRY_MS);
    }
  }

  /** One session: gets records of a partition, and says what has become of them. */
  async #take(partition: number): Promise<boolean> {
    const { group: groupId, topic, memberId, observer } = this.#options;
    const place: Place = { kind: "leader", topic, partition };
    const broker = this.#client.view(topic, partition)?.leader ?? -1;
    const connection = await this.#routes.to(place);
    if (connection === null) return false;
    const tell = observer.acquiring(partition, broker);
    const topics = [
      { topicId: this.#topicId, partitions: [{ partitionIndex: partition, acknowledgementBatches: [] }] },
    ];
    const maxRecords = this.#client.random.pick([1, 10, 100]);
    const wish = { maxWaitMs: 300, minBytes: 1, maxRecords, batchSize: maxRecords, forgottenTopicsData: [] };
    const request = { groupId, memberId, shareSessionEpoch: 0, ...wish, topics };
    const answer = await connection.ask(shareFetch, 2, request as never);
    const told = answer?.responses[0]?.partitions[0];
    if (answer?.errorCode !== 0 || told?.errorCode !== 0) {
      this.#routes.forget(place);
      return false;
    }
    const ranges = told.acquiredRecords.map(({ firstOffset, lastOffset }) => ({ firstOffset, lastOffset }));
    for (const range of ranges) this.#options.letters?.note(partition, range, "delivered");
    await this.#acknowledge(connection, partition, { ranges, held: tell(this.name, told.acquiredRecords) });
    return ranges.length > 0;
  }

  /** Now and then it keeps the first records for a while: what others do with later ones must not be forgotten. */
  async #acknowledge(
    connection: KafkaConnection,
    partition: number,
    { ranges, held }: { ranges: readonly ShareRange[]; held: Held },
  ): Promise<void> {
    const { observer, letters } = this.#options;
    const { random } = this.#client;
    const keeps = ranges.length > 0 && random.chance(KEPT_SHARE);
    if (keeps) await this.#pause(random.pick(KEPT_MS));
    const said = (keeps ? [] : ranges).map((range) => ({ range, type: random.pick(TYPES) }));
    const acknowledgementBatches = said.map(({ range, type }) => ({ ...range, acknowledgeTypes: [type] }));
    const topics = [{ topicId: this.#topicId, partitions: [{ partitionIndex: partition, acknowledgementBatches }] }];
    const { group: groupId, memberId } = this.#options;
    // This ends the session, and gives back what was not acknowledged.
    const request = { groupId, memberId, shareSessionEpoch: -1, topics: said.length === 0 ? [] : topics };
    for (const { range, type } of said) if (type === ACCEPT) letters?.note(partition, range, "mayBeAccepted");
    const untilMs = this.#client.process.clock.monotonic();
    const answer = await connection.ask(shareAcknowledge, 2, request as never);
    if (answer?.errorCode === 0) held(untilMs);
    if (answer?.errorCode !== 0 || answer.responses[0]?.partitions[0]?.errorCode !== 0) return;
    for (const { range, type } of said) if (type !== RELEASE) observer.ended(partition, this.name, range);
    for (const { range, type } of said) if (type === REJECT) letters?.note(partition, range, "rejected");
  }
}
