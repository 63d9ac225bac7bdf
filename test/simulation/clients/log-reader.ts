import { sleep } from "#base/clock.ts";
import { kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { batchPositions, lastOffsetOf } from "#protocol/records/record-batch.ts";
import { type LoggedRecord, loggedRecordsOf } from "../oracle/logged-record.ts";
import { checkedRecords } from "./checked-records.ts";
import type { ClusterClient } from "./cluster-client.ts";
import { batchesHandedOn } from "./committed-view.ts";
import type { KafkaConnection } from "./connection.ts";

export interface ReadRecord extends LoggedRecord {
  /** A consumer returns it to its application. */
  readonly isVisible: boolean;
}

/** All that a consumer gets of a partition. */
export interface ReadLog {
  readonly logStart: number;
  readonly endOffset: number;
  /** By offset. */
  readonly records: ReadonlyMap<number, ReadRecord>;
}

export interface LogToRead {
  readonly topic: string;
  readonly partition: number;
  /** If omitted, the leader. A follower serves only consumers in its rack. */
  readonly replica?: { readonly broker: number; readonly rack: string } | undefined;
}

const RETRY_MS = 100;
const LATEST = -1;
const EARLIEST = -2;

/** Reads a whole partition with `read_committed`, through any faults. It waits until no transaction is open. */
export class LogReader {
  /** Why the reader has not finished. */
  state = "has not started";
  readonly #client: ClusterClient;
  readonly #log: LogToRead;
  readonly #records = new Map<number, ReadRecord>();
  #logStart: number | null = null;
  #position = 0;
  #leaderEnd = 0;

  constructor(client: ClusterClient, log: LogToRead) {
    this.#client = client;
    this.#log = log;
  }

  async read(): Promise<ReadLog> {
    const { topic, partition, replica } = this.#log;
    for (;;) {
      const leader = this.#client.view(topic, partition)?.leader ?? -1;
      const from = this.#logStart === null ? leader : (replica?.broker ?? leader);
      const connection = from < 0 ? null : this.#client.connection(from);
      if (connection === null) this.state = from < 0 ? "has no leader" : `cannot connect to broker ${from}`;
      const result =
        connection && (await (this.#logStart === null ? this.#start(connection) : this.#fetch(connection)));
      if (result === "end") return { logStart: this.#logStart ?? 0, endOffset: this.#position, records: this.#records };
      if (result === "progress") continue;
      this.#client.refreshSoon();
      await sleep(this.#client.process.clock, RETRY_MS);
    }
  }

  async #start(connection: KafkaConnection): Promise<"progress" | null> {
    const start = await this.#listOffset(connection, EARLIEST);
    const end = start === null ? null : await this.#listOffset(connection, LATEST);
    if (start === null || end === null) return null;
    this.#logStart = start;
    this.#position = start;
    this.#leaderEnd = end;
    this.#records.clear();
    return "progress";
  }

  async #listOffset(connection: KafkaConnection, timestamp: number): Promise<number | null> {
    const { topic: name, partition: partitionIndex } = this.#log;
    const topics = [{ name, partitions: [{ partitionIndex, timestamp }] }];
    const response = await connection.ask(listOffsets, 5, { replicaId: -1, isolationLevel: 0, topics } as never);
    const answer = response?.topics[0]?.partitions[0];
    return answer?.errorCode === 0 ? answer.offset : this.#failed("ListOffsets", answer?.errorCode);
  }

  async #fetch(connection: KafkaConnection): Promise<"progress" | "end" | null> {
    const { topic, partition } = this.#log;
    const fetchOffset = this.#position;
    const partitions = [{ partition, fetchOffset, partitionMaxBytes: this.#client.random.pick([8000, 1 << 20]) }];
    const body = { maxWaitMs: 100, minBytes: 1, isolationLevel: 1, forgottenTopicsData: [] };
    const rackId = this.#log.replica?.rack ?? "";
    const response = await connection.ask(fetch, 12, { ...body, rackId, topics: [{ topic, partitions }] } as never);
    const answer = response?.responses[0]?.partitions[0];
    if (answer?.errorCode === kafkaErrors.OFFSET_OUT_OF_RANGE) this.#logStart = null;
    if (answer?.errorCode !== 0) return this.#failed(`Fetch at ${fetchOffset}`, answer?.errorCode);
    const { bytes } = checkedRecords(answer.records);
    const visible = batchesHandedOn(bytes, answer.abortedTransactions ?? []);
    for (const at of batchPositions(bytes)) {
      for (const record of loggedRecordsOf(bytes, at)) {
        if (record.offset >= fetchOffset) this.#records.set(record.offset, { ...record, isVisible: visible.has(at) });
      }
      this.#position = lastOffsetOf(bytes, at) + 1;
    }
    const { highWatermark, lastStableOffset } = answer;
    this.state = `is read up to ${this.#position}; last stable offset ${lastStableOffset}, end ${highWatermark}`;
    // A follower may not know the leader's high watermark yet.
    if (this.#position < Math.max(highWatermark, this.#leaderEnd)) return "progress";
    return "end";
  }

  #failed(request: string, errorCode: number | undefined): null {
    this.state = `${request}: ${errorCode === undefined ? "no response" : kafkaErrorName(errorCode)}`;
    return null;
  }
}
