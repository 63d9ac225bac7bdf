import { assert } from "#base/assert.ts";
import type { Clock } from "#base/clock.ts";
import { type BrokerId, type LeaderEpoch, NO_TOPIC_ID, type TopicId } from "#base/ids.ts";
import type { Deadline, Deadlines } from "../replication/deadlines.ts";
import {
  type WriteTxnMarkersRequest,
  type WriteTxnMarkersResponse,
  writeTxnMarkers,
} from "#protocol/apis/27-write-txn-markers.ts";
import type { AskBroker } from "#protocol/question.ts";
import { byTopic } from "./by-topic.ts";
import { type TxnMarker, type Leader, type MarkerBatch, MarkerState, type OwedMarker } from "./marker-state.ts";
import type { TopicPartition } from "./partition-set.ts";
import type { WrittenMarker } from "./written-markers.ts";

export interface MarkerPorts {
  readonly clock: Clock;
  readonly deadlines: Deadlines;
  readonly ask: AskBroker;
  leaderOf(at: TopicPartition): Leader;
  rowOf(at: TopicPartition): { readonly topicId: TopicId; readonly leaderEpoch: LeaderEpoch } | undefined;
}

/** `written`: every partition has its marker. `fenced`: there is a newer coordinator. */
export type MarkerOutcome = "written" | "fenced";

export interface MarkerListener {
  /** Called for each partition whose leader reports where it has committed the marker. */
  onWritten(marker: WrittenMarker): void;
  done(outcome: MarkerOutcome): void;
}

type Stamp = WriteTxnMarkersRequest["markers"][number]["topics"][number]["stamp"];
type PartitionResult = WriteTxnMarkersResponse["markers"][number]["topics"][number]["partitions"][number];

/**
 * The names of the connections (lanes) to one broker, each with one request in flight. Markers that arrive while all
 * lanes are busy share the next request. There are several, because a partition with slow followers delays its request,
 * and other partitions must not wait behind it.
 */
const LANES = ["markers", "markers 2", "markers 3", "markers 4"];
/** A separate lane for retries: for partitions whose last marker failed. */
const RETRY_LANES = ["late markers"];
const REST_MS = 100;
/** From this transaction version, the producer epoch shows that a marker is superseded, so it needs no stamp. */
const EPOCH_PER_TRANSACTION = 2;
const NO_STAMP: Stamp = { attempt: -1, topicId: NO_TOPIC_ID, leaderEpochs: [] };
/** Longer than the 30 s after which the partition's leader responds with a timeout. */
const ANSWER_MS_MAX = 40_000;

/**
 * Sends the markers of committed and aborted transactions to the leaders of their partitions. The markers of many
 * transactions share one request to each broker. A marker is retried until it is written.
 */
export class MarkerSender {
  readonly #ports: MarkerPorts;
  readonly #state = new MarkerState();
  readonly #waiting = new Map<TxnMarker, MarkerListener>();
  /** Lanes with a request in flight, by broker. */
  readonly #taken = new Map<BrokerId, Set<string>>();
  /** The number of requests so far. A new process has new coordinator epochs, so it may start again at 0. */
  #attempts = 0;
  #isDue = false;
  #rest: Deadline | null = null;
  #isStopped = false;

  constructor(ports: MarkerPorts) {
    this.#ports = ports;
  }

  /** @param partitions  at least one. */
  send(txnMarker: TxnMarker, partitions: Iterable<TopicPartition>, listener: MarkerListener): void {
    this.#state.add(txnMarker, partitions);
    this.#waiting.set(txnMarker, listener);
    this.#flushSoon();
  }

  /** Stops sending this marker: a new coordinator has taken over its transaction. */
  drop(txnMarker: TxnMarker): void {
    this.#state.drop(txnMarker);
    this.#waiting.delete(txnMarker);
  }

  /** The partitions that have no marker yet. */
  partitionsOf(txnMarker: TxnMarker): readonly TopicPartition[] {
    return this.#state.partitionsOf(txnMarker);
  }

  /** Call when partition leaders may have changed. */
  refresh(): void {
    if (this.#state.isResting) this.#wake();
  }

  stop(): void {
    this.#isStopped = true;
    this.#rest?.cancel();
  }

  #wake(): void {
    this.#rest?.cancel();
    this.#rest = null;
    this.#state.wake();
    this.#flushSoon();
  }

  #flushSoon(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#ports.clock.soon(() => {
      this.#isDue = false;
      if (!this.#isStopped) this.#flush();
    });
  }

  #flush(): void {
    const { batches, written } = this.#state.take(
      (at) => this.#ports.leaderOf(at),
      (broker, isRetry) => this.#freeLane(broker, isRetry) !== undefined,
    );
    for (const batch of batches) void this.#ask(batch);
    for (const txnMarker of written) this.#finish(txnMarker, "written");
    this.#restIfNeeded();
  }

  async #ask(batch: MarkerBatch): Promise<void> {
    const { broker, isRetry } = batch;
    const lane = this.#freeLane(broker, isRetry);
    assert(lane !== undefined, "markers are dequeued only for an idle lane");
    const taken = this.#taken.get(broker) ?? new Set();
    this.#taken.set(broker, taken.add(lane));
    const asked = await this.#ports.ask(broker, {
      api: writeTxnMarkers,
      version: 2,
      body: { markers: requestOf(batch.markers, { attempt: ++this.#attempts, ports: this.#ports }) },
      timeoutMs: ANSWER_MS_MAX,
      lane,
    });
    taken.delete(lane);
    if (this.#isStopped) return;
    const results = asked.kind === "answered" ? resultsIn(asked.body) : NO_RESULTS;
    for (const marker of batch.markers) this.#report(marker, results.get(nameOf(marker))?.position);
    const { written, fenced } = this.#state.answered(batch, (marker) => results.get(nameOf(marker))?.errorCode ?? null);
    for (const txnMarker of written) this.#finish(txnMarker, "written");
    for (const txnMarker of fenced) this.#finish(txnMarker, "fenced");
    this.#flushSoon();
  }

  #report({ txnMarker, partition }: OwedMarker, position: PartitionResult["position"]): void {
    const {
      topicId = NO_TOPIC_ID,
      firstOffset = -1,
      firstLeaderEpoch = -1,
      highWatermark = -1,
      leaderEpoch = -1,
    } = position ?? {};
    if (highWatermark < 0) return;
    const { isCommit } = txnMarker;
    const marker = { topicId, partition, isCommit, firstOffset, firstLeaderEpoch, highWatermark, leaderEpoch };
    this.#waiting.get(txnMarker)?.onWritten(marker);
  }

  #freeLane(broker: BrokerId, isRetry: boolean): string | undefined {
    const taken = this.#taken.get(broker);
    return (isRetry ? RETRY_LANES : LANES).find((lane) => taken?.has(lane) !== true);
  }

  #finish(txnMarker: TxnMarker, outcome: MarkerOutcome): void {
    const listener = this.#waiting.get(txnMarker);
    this.#waiting.delete(txnMarker);
    listener?.done(outcome);
  }

  #restIfNeeded(): void {
    if (!this.#state.isResting || this.#rest !== null) return;
    this.#rest = this.#ports.deadlines.after(REST_MS, () => this.#wake());
  }
}

interface Stamping {
  readonly attempt: number;
  readonly ports: MarkerPorts;
}

function requestOf(markers: readonly OwedMarker[], stamping: Stamping): WriteTxnMarkersRequest["markers"] {
  const partitions = Map.groupBy(markers, ({ txnMarker }) => txnMarker);
  return Array.from(partitions, ([txnMarker, owed]) => ({
    producerId: txnMarker.producerId,
    producerEpoch: txnMarker.producerEpoch,
    transactionResult: txnMarker.isCommit,
    topics: byTopic(owed).map((topic) => ({
      name: topic.name,
      partitionIndexes: topic.partitions,
      stamp: txnMarker.version < EPOCH_PER_TRANSACTION ? stampOf(topic, stamping) : NO_STAMP,
    })),
    coordinatorEpoch: txnMarker.coordinatorEpoch,
    transactionVersion: txnMarker.version,
    mustSync: txnMarker.mustSync ?? false,
  }));
}

function stampOf({ name, partitions }: { name: string; partitions: number[] }, { attempt, ports }: Stamping): Stamp {
  const rows = partitions.map((partition) => ports.rowOf({ topic: name, partition }));
  assert(
    rows.every((row) => row !== undefined),
    "markers are sent only to partitions that have a leader",
  );
  return { attempt, topicId: rows[0]!.topicId, leaderEpochs: rows.map(({ leaderEpoch }) => leaderEpoch) };
}

const NO_RESULTS: ReadonlyMap<string, PartitionResult> = new Map();

/** Within one request, a producer id identifies one transaction. */
const nameOf = ({ topic, partition, txnMarker }: OwedMarker): string => `${txnMarker.producerId} ${topic} ${partition}`;

function resultsIn({ markers }: WriteTxnMarkersResponse): Map<string, PartitionResult> {
  const results = new Map<string, PartitionResult>();
  for (const { producerId, topics } of markers) {
    for (const { name, partitions } of topics) {
      for (const one of partitions) results.set(`${producerId} ${name} ${one.partitionIndex}`, one);
    }
  }
  return results;
}
