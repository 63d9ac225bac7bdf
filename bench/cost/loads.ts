/* Loads that consist of slices with a fixed amount of work, so that two clusters can take turns. */
import { writeBatchHeader } from "#protocol/records/record-batch.ts";
import { requestError } from "../../test/harness/measurement/leader-change.ts";
import { fetchRecords, nextOffset, produce, recordBatch } from "../../test/harness/protocol/requests.ts";
import { makeTopic, produceSurely, type Running, type StartOptions } from "../../test/harness/systems/system.ts";
import { fill } from "../workloads/backlog.ts";
import { reassign } from "../workloads/reassignment.ts";
import { closeAll, type Lane, openLanes } from "../workloads/node-load.ts";
import { JAVA_CLIENT, LIBRDKAFKA, Mix, type MixClient } from "./mix.ts";

export interface Driver {
  /** Sends the requests of one slice, and resolves to their number when all have a response. */
  slice(): Promise<number>;
  close(): void;
  /** For long slices: how many warm the brokers up, and the most that are measured. */
  readonly unmeasuredSlices?: number;
  readonly slices?: number;
}

export interface CostLoad {
  readonly description: string;
  readonly options?: StartOptions;
  /** The brokers sync every record. Otherwise they turn syncing off, as the C baseline and the default of 0.7.0 do. */
  readonly isSynced?: true;
  /** Creates the topic, and warms the brokers up. */
  start(running: Running, topic: string): Promise<Driver>;
}

interface Batches {
  readonly count: number;
  readonly valueBytes: number;
}

const RECORD: Batches = { count: 1, valueBytes: 1024 };
/** The smallest batch that takes the same path through a broker as one of 128 KiB. */
const MEDIUM: Batches = { count: 17, valueBytes: 1024 };
const LARGE: Batches = { count: 127, valueBytes: 1024 };
/** After so many requests V8 has optimized the code that runs for each request, but partly only with Maglev. */
const WARM_UP_REQUESTS = 12_000;
/** Single records take so little disk space that the warm-up can last until TurboFan has compiled that code. */
const WARM_UP_RECORDS = { alone: 30_000, pipelined: 96_000 };
/** Each of these waits for an fsync. */
const WARM_UP_SYNCED_REQUESTS = 3000;
const FETCH_BYTES = 1024 * 1024;
/** More than a leader keeps in memory, so that the fetches read the segment. */
const BACKLOG_BYTES = 64 * 1024 * 1024;
const CATCH_UP_RECORDS = 250_000;
const MIX_RECORDS = { warmUp: 3000, slice: 60 };
/** The rest of the warm-up, which a quick comparison can shorten. */
const MIX_UNMEASURED_SLICES = 250;

/** Idempotent producers, one for each lane. */
export class Producers {
  readonly #lanes: readonly Lane[];
  readonly #topic: string;
  readonly #sequences: number[];
  readonly #batches = new Map<Batches, Buffer>();

  constructor(lanes: readonly Lane[], topic: string) {
    this.#lanes = lanes;
    this.#topic = topic;
    this.#sequences = lanes.map(() => 0);
  }

  /** Each lane sends `requests`, with `inFlight` of them at a time. Resolves to the number of all requests. */
  async send(batches: Batches, { requests, inFlight }: { requests: number; inFlight: number }): Promise<number> {
    const senders = this.#lanes.flatMap((_lane, producerId) => {
      let left = requests;
      return Array.from({ length: inFlight }, async () => {
        while (left-- > 0) await this.#sendOne(producerId, batches);
      });
    });
    await Promise.all(senders);
    return requests * this.#lanes.length;
  }

  async #sendOne(producerId: number, batches: Batches): Promise<void> {
    const { count } = batches;
    const nowMs = Date.now();
    // Sending copies the batch, so all lanes share it.
    const batch = this.#batches.get(batches) ?? recordBatch({ ...batches, timestampMs: nowMs });
    this.#batches.set(batches, batch);
    const baseSequence = this.#sequences[producerId]!;
    this.#sequences[producerId] = baseSequence + count;
    const records = { recordsCount: count, lastOffsetDelta: count - 1, baseTimestamp: nowMs, maxTimestamp: nowMs };
    writeBatchHeader(batch, { ...records, producerId, baseSequence, producerEpoch: 0, attributes: 0 });
    const { connection, partition } = this.#lanes[producerId]!;
    const code = await produce(connection, { topic: this.#topic, partition, batch });
    if (code !== 0) throw requestError(`a produce failed with error code ${code}`, code);
  }
}

/** Every partition of the new topic has one record afterwards. */
async function newLanes(running: Running, topic: string, of: { partitions: number; each: number }): Promise<Lane[]> {
  await makeTopic(running.brokers[0]!, { name: topic, partitions: of.partitions });
  const lanes = await openLanes(running, topic, of.each);
  const batch = recordBatch({ ...RECORD, timestampMs: Date.now() });
  // A batch that a new leader rejects would leave a gap in an idempotent producer's sequence.
  for (const [index, { connection, partition }] of lanes.entries()) {
    if (index % of.each === 0) await produceSurely(connection, { topic, partition, batch });
  }
  return lanes;
}

interface ProduceShape {
  readonly batches: Batches;
  readonly warmUp: Batches;
  readonly warmUpRequests?: number;
  readonly partitions: number;
  /** Connections for each partition. */
  readonly each: number;
  readonly inFlight: number;
  /** Of each connection, in one slice. */
  readonly requests: number;
}

const producing =
  (shape: ProduceShape): CostLoad["start"] =>
  async (running, topic) => {
    const lanes = await newLanes(running, topic, shape);
    const producers = new Producers(lanes, topic);
    const { warmUpRequests = WARM_UP_REQUESTS } = shape;
    await producers.send(shape.warmUp, { ...shape, requests: warmUpRequests / lanes.length });
    return { slice: () => producers.send(shape.batches, shape), close: () => closeAll(lanes) };
  };

/** Resolves to the offset of the next fetch. */
async function consume({ connection, partition }: Lane, from: { topic: string; offset: number }): Promise<number> {
  const { records, errorCode } = await fetchRecords(connection, { ...from, partition, maxBytes: FETCH_BYTES });
  const next = nextOffset(records);
  if (next <= from.offset) {
    throw requestError(`a fetch at ${from.offset} returned no records, with code ${errorCode}`, errorCode);
  }
  return next;
}

/** Each of the consumers fetches every batch as soon as it is committed. */
const tailing =
  (consumers: number): CostLoad["start"] =>
  async (running, topic) => {
    const lanes = await newLanes(running, topic, { partitions: 1, each: consumers + 1 });
    const producers = new Producers(lanes.slice(0, 1), topic);
    let offset = 1;
    const fetches = async (count: number): Promise<number> => {
      for (let sent = 0; sent < count; sent += consumers, offset++) {
        const waiting = lanes.slice(1).map((lane) => consume(lane, { topic, offset }));
        await Promise.all([...waiting, producers.send(RECORD, { requests: 1, inFlight: 1 })]);
      }
      return count;
    };
    await fetches(2 * WARM_UP_REQUESTS);
    return { slice: () => fetches(50), close: () => closeAll(lanes) };
  };

/** A request is one record, with its share of the consumers' fetches. */
const mixing =
  (client: MixClient): CostLoad["start"] =>
  async (running, topic) => {
    const mix = new Mix(topic, client);
    try {
      await mix.start(running);
      await mix.send(MIX_RECORDS.warmUp);
    } catch (error) {
      mix.close();
      throw error;
    }
    const slice = (): Promise<number> => mix.send(MIX_RECORDS.slice);
    return { slice, close: () => mix.close(), unmeasuredSlices: MIX_UNMEASURED_SLICES };
  };

const readingBacklog =
  (batches: Batches): CostLoad["start"] =>
  async (running, topic) => {
    const lanes = await newLanes(running, topic, { partitions: 1, each: 1 });
    const requests = Math.ceil(BACKLOG_BYTES / (batches.count * batches.valueBytes));
    await new Producers(lanes, topic).send(batches, { requests, inFlight: 5 });
    // The newest records are in the leader's memory.
    const end = Math.floor(0.9 * requests * batches.count);
    let offset = 1;
    const fetches = async (count: number): Promise<number> => {
      for (let sent = 0; sent < count; sent++) {
        offset = await consume(lanes[0]!, { topic, offset });
        if (offset >= end) offset = 1;
      }
      return count;
    };
    await fetches(WARM_UP_REQUESTS / 6);
    return { slice: () => fetches(4), close: () => closeAll(lanes) };
  };

/** A slice adds a replica and removes it again. A request is one MiB. */
async function catchingUp({ brokers }: Running, topic: string): Promise<Driver> {
  const leader = brokers[0]!;
  await makeTopic(leader, { name: topic, partitions: 1, replicas: [leader.id] });
  const sizeBytes = await fill(leader, { topic, records: CATCH_UP_RECORDS, recordsPerBatch: LARGE.count });
  const slice = async (): Promise<number> => {
    await reassign(topic, brokers.slice(0, 2));
    await reassign(topic, [leader]);
    return sizeBytes / FETCH_BYTES;
  };
  return { slice, close: () => undefined, unmeasuredSlices: 5, slices: 12 };
}

const UNBATCHED = { batches: RECORD, warmUp: RECORD, requests: 10 };
const BATCHED = { batches: LARGE, warmUp: MEDIUM, partitions: 6, each: 1, inFlight: 5, requests: 2 };
const ALONE = { partitions: 1, each: 1, inFlight: 1 };
const SYNCED_ALONE = { ...ALONE, warmUpRequests: WARM_UP_SYNCED_REQUESTS };
/** Every read takes the path of data that is older than ten minutes (docs/adr/0020). */
const VERIFYING: StartOptions = { config: { "log.verify.all.reads.enable": "true" } };

export const LOADS = {
  batches: { description: "produce 1 KB records in 128 KiB batches", start: producing(BATCHED) },
  "small-records": {
    description: "produce 100 B records in 128 KiB batches",
    start: producing({ ...BATCHED, batches: { count: 1190, valueBytes: 100 } }),
  },
  tls: {
    description: "produce 1 KB records in 128 KiB batches over TLS",
    options: { hasTls: true },
    start: producing(BATCHED),
  },
  unbatched: {
    description: "produce unbatched 1 KB records, 60 in flight",
    start: producing({ ...UNBATCHED, partitions: 6, each: 2, inFlight: 5, warmUpRequests: WARM_UP_RECORDS.pipelined }),
  },
  "one-record": {
    description: "produce one 1 KB record at a time",
    start: producing({ ...UNBATCHED, ...ALONE, warmUpRequests: WARM_UP_RECORDS.alone }),
  },
  "one-batch": {
    description: "produce one 128 KiB batch at a time",
    start: producing({ ...ALONE, batches: LARGE, warmUp: MEDIUM, requests: 5 }),
  },
  "synced-record": {
    description: "produce one synced 1 KB record at a time",
    isSynced: true,
    start: producing({ ...UNBATCHED, ...SYNCED_ALONE }),
  },
  "synced-batch": {
    description: "produce one synced 128 KiB batch at a time",
    isSynced: true,
    start: producing({ ...SYNCED_ALONE, batches: LARGE, warmUp: MEDIUM, requests: 5 }),
  },
  mix: { description: "one record of the mix, as librdkafka sends it", start: mixing(LIBRDKAFKA) },
  "mix-sessions": { description: "one record of the mix, as the Java client sends it", start: mixing(JAVA_CLIENT) },
  "mix-tls": {
    description: "one record of the mix over TLS, as librdkafka sends it",
    options: { hasTls: true },
    start: mixing(LIBRDKAFKA),
  },
  "synced-mix": {
    description: "one synced record of the mix, as the Java client sends it",
    isSynced: true,
    start: mixing(JAVA_CLIENT),
  },
  tail: { description: "10 consumers at the tail", start: tailing(10) },
  backlog: {
    description: "fetch 1 MiB of a backlog in 16 KiB batches",
    start: readingBacklog({ ...RECORD, count: 16 }),
  },
  "backlog-large": { description: "fetch 1 MiB of a backlog in 128 KiB batches", start: readingBacklog(LARGE) },
  "old-backlog": {
    description: "fetch and verify 1 MiB of a backlog in 16 KiB batches",
    options: VERIFYING,
    start: readingBacklog({ ...RECORD, count: 16 }),
  },
  "old-backlog-large": {
    description: "fetch and verify 1 MiB of a backlog in 128 KiB batches",
    options: VERIFYING,
    start: readingBacklog(LARGE),
  },
  "catch-up": { description: "a new follower copies 1 MiB in 128 KiB batches", start: catchingUp },
} as const satisfies Record<string, CostLoad>;

export type LoadName = keyof typeof LOADS;

/** The batches of the loads that the C baseline can serve. */
export const BASELINE_BATCHES: Partial<Record<LoadName, Batches>> = { "one-record": RECORD, "one-batch": LARGE };
