import { fetch } from "#protocol/apis/01-fetch.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { batchPositions, lastOffsetOf } from "#protocol/records/record-batch.ts";
import type { RecordDraft } from "#protocol/records/record-batch-builder.ts";
import { checkedRecords } from "./checked-records.ts";
import type { ClusterClient } from "./cluster-client.ts";
import type { KafkaConnection } from "./connection.ts";
import type { KeyPlan } from "./producer.ts";
import type { GroupIdentity, IdHolder, Outcome, TransactionalProducer } from "./transactional-producer.ts";

/** What a transaction says of one input partition: that its group goes on elsewhere. */
export interface Move {
  readonly group: string;
  readonly partition: number;
  readonly from: number;
  readonly to: number;
}

export interface CopyObserver {
  began(transaction: string, client: IdHolder, moves: readonly Move[]): void;
  /** The request to commit a transaction leaves; nobody knows how it ends until somebody sees it. */
  committing(transaction: string, moves: readonly Move[]): void;
  /** The word of the coordinator. */
  ended(transaction: string, isCommitted: boolean): void;
  said(text: () => string): void;
}

/** A group's partitions in the hands of one consumer. */
export interface Owner {
  readonly identity: GroupIdentity;
  /** Where each goes on, as the coordinator said and as committed since. */
  readonly committed: Map<number, number>;
}

export interface CopierOptions {
  readonly input: string;
  readonly outputPartitions: number;
  /** Null: records have none. */
  readonly keys: KeyPlan | null;
  /** After so long the coordinator aborts a transaction. */
  readonly timeoutMs: number;
  readonly observer: CopyObserver;
  /** A sleep within a transaction is a fault, so none starts after the other faults have ended. */
  readonly maySleep: () => boolean;
  /** Called when a transaction's outputs and offsets are written, and it is still open. */
  readonly onStaged?: () => Promise<Outcome>;
}

/** `aborted`: positions are to be fetched anew, since a consumer does not go back by itself. */
export type CopyResult = "copied" | "nothing" | "aborted" | "over";

const ABORTED_SHARE = 0.12;
const ASLEEP_SHARE = 0.02;
const PADDING_BYTES_MAX = 300;
const EARLIEST = -2;
/** Applications choose their timestamps, so records may seem to be from before or after their transaction. */
const TIMESTAMP_SKEWS_MS = [0, -3000, 3000];
/** Stands between a transaction's name and the rest of what its records say. */
const NAME_END = "|";

/** The transaction that wrote a record, by what the record says; null for others. */
export function transactionOf(content: string): string | null {
  const end = content.indexOf(NAME_END);
  return end < 0 ? null : content.slice(0, end);
}

/**
 * Copies from one topic to another, each time within a transaction: reads some input, writes what it became, and
 * commits both the outputs and where the input goes on, or neither.
 */
export class Copier {
  readonly #client: ClusterClient;
  readonly #producer: TransactionalProducer;
  readonly #options: CopierOptions;
  #serial = 0;
  #skewMs = 0;

  constructor(client: ClusterClient, producer: TransactionalProducer, options: CopierOptions) {
    this.#client = client;
    this.#producer = producer;
    this.#options = options;
  }

  async copy(owner: Owner): Promise<CopyResult> {
    if ((await this.#producer.prepare()) !== "done") return "over";
    const moves = await this.#read(owner);
    if (moves.length === 0) return "nothing";
    const name = `${this.#client.process.name}.${this.#serial++}`;
    this.#skewMs = TIMESTAMP_SKEWS_MS[this.#serial % TIMESTAMP_SKEWS_MS.length] as number;
    const { observer } = this.#options;
    observer.began(name, this.#producer.holder, moves);
    const written = await this.#write(name, owner, moves);
    if (written === "over") return "over";
    if (written === "done" && !this.#client.random.chance(ABORTED_SHARE)) {
      observer.committing(name, moves);
      const committed = await this.#producer.end(true);
      if (committed === "over") return "over";
      if (committed === "done") {
        observer.ended(name, true);
        for (const { partition, to } of moves) owner.committed.set(partition, to);
        return "copied";
      }
    }
    if ((await this.#producer.end(false)) !== "done") return "over";
    observer.ended(name, false);
    return "aborted";
  }

  async #read({ identity, committed }: Owner): Promise<Move[]> {
    const { random } = this.#client;
    const partitions = random.shuffled([...committed.keys()]).slice(0, random.between(1, 3));
    const moves: Move[] = [];
    for (const partition of partitions) {
      const from = committed.get(partition) as number;
      const to = await this.#advance(partition, from);
      if (to !== null && to !== from) moves.push({ group: identity.groupId, partition, from, to });
    }
    return moves;
  }

  /** Reads once. Where to go on; null when nothing was there. */
  async #advance(partition: number, fetchOffset: number): Promise<number | null> {
    const { input: topic } = this.#options;
    const place = { kind: "leader", topic, partition } as const;
    const connection = await this.#producer.routes.to(place);
    if (connection === null) return null;
    const partitionMaxBytes = this.#client.random.pick([100, 3000, 65_536]);
    // One that leads no more, and does not know of it, must not say that an offset is out of range.
    const currentLeaderEpoch = this.#client.view(topic, partition)?.leaderEpoch ?? -1;
    const wish = { partition, currentLeaderEpoch, fetchOffset, partitionMaxBytes };
    const body = {
      maxWaitMs: 50,
      minBytes: 1,
      maxBytes: 1 << 20,
      isolationLevel: 1,
      topics: [{ topic, partitions: [wish] }],
      forgottenTopicsData: [],
    };
    const response = await connection.ask(fetch, 12, body as never);
    const answer = response?.responses[0]?.partitions[0];
    if (answer?.errorCode === kafkaErrors.OFFSET_OUT_OF_RANGE) return this.#beginning(connection, partition);
    if (answer?.errorCode !== 0) this.#producer.routes.forget(place);
    const { bytes } = checkedRecords(answer?.records);
    const last = [...batchPositions(bytes)].at(-1);
    return last === undefined ? null : lastOffsetOf(bytes, last) + 1;
  }

  /** Where the group goes on when the log lacks its position. */
  async #beginning(connection: KafkaConnection, partition: number): Promise<number | null> {
    const topics = [{ name: this.#options.input, partitions: [{ partitionIndex: partition, timestamp: EARLIEST }] }];
    const response = await connection.ask(listOffsets, 5, { replicaId: -1, isolationLevel: 1, topics } as never);
    const answer = response?.topics[0]?.partitions[0];
    return answer?.errorCode === 0 ? answer.offset : null;
  }

  async #write(name: string, owner: Owner, moves: readonly Move[]): Promise<Outcome> {
    const { random } = this.#client;
    const { input: topic, outputPartitions } = this.#options;
    const targets = random.shuffled(Array.from({ length: outputPartitions }, (_, partition) => partition));
    for (const partition of targets.slice(0, random.between(1, 2))) {
      const batches = Array.from({ length: random.between(1, 3) }, () => this.#records(name));
      const outcome = await this.#producer.write(partition, batches);
      if (outcome !== "done") return outcome;
      await this.#maybeSleep();
    }
    const offsets = moves.map(({ partition, to: offset }) => ({ topic, partition, offset }));
    const staged = await this.#producer.commitOffsets(owner.identity, offsets);
    if (staged !== "done") return staged;
    await this.#maybeSleep();
    return (await this.#options.onStaged?.()) ?? "done";
  }

  #records(name: string): RecordDraft[] {
    const { random, process } = this.#client;
    const { keys } = this.#options;
    return Array.from({ length: random.between(1, 4) }, () => {
      // The oracle expects that no record is compacted before its timestamp.
      const timestamp = process.clock.now() + (keys === null ? this.#skewMs : -Math.abs(this.#skewMs));
      const value = `${name}${NAME_END}${this.#serial++}${".".repeat(random.below(PADDING_BYTES_MAX))}`;
      if (keys === null) return { value, timestamp };
      const key = `key-${Math.floor(process.clock.monotonic() / keys.changeMs) + random.below(keys.count)}`;
      const isTombstone = random.chance(keys.tombstoneShare);
      return isTombstone
        ? { key, value: null, timestamp, headers: [{ key: "was", value }] }
        : { key, value, timestamp };
    });
  }

  /** Now and then for so long that the transaction is over when it wakes up. */
  async #maybeSleep(): Promise<void> {
    const { random, process } = this.#client;
    if (!random.chance(ASLEEP_SHARE) || !this.#options.maySleep()) return;
    const sleepMs = this.#options.timeoutMs * (0.5 + random.next());
    this.#options.observer.said(() => `${process.name} falls asleep for ${Math.round(sleepMs)} ms`);
    await new Promise<void>((resolve) => void process.clock.after(sleepMs, resolve));
  }
}
