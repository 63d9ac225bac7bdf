import type { PartitionIndex } from "#base/ids.ts";
import { describeLogDirs } from "#protocol/apis/35-describe-log-dirs.ts";
import { incrementalAlterConfigs } from "#protocol/apis/44-incremental-alter-configs.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { ask } from "../../test/harness/protocol/ask.ts";
import { run } from "../../test/harness/systems/jars.ts";
import { cpuSeconds, nowMs, sleep } from "../../test/harness/measurement/machine.ts";
import { SteadyProducer } from "../workloads/steady-batches.ts";
import {
  makeTopic,
  produceSurely,
  type Running,
  type RunningBroker,
  until,
  withConnection,
} from "../../test/harness/systems/system.ts";
import type { Context, OnRound, Pair } from "./context.ts";
import { deletingAfter } from "./topics.ts";
import { warmTurns } from "./turns.ts";

/** Fewer would leave no closed segments worth compacting. */
const RECORDS_MIN = 200_000;
const KEYS = 50_000;
const VALUE_BYTES = 1000;
const RECORDS_PER_BATCH = 500;
const SEGMENT_BYTES = 67_108_864;
/** What is left at least and at most: each key once, and beside that the segment that is still written to. */
const LEFT_BYTES_MIN = KEYS * VALUE_BYTES;
const LEFT_BYTES_MAX = 1.1 * KEYS * (VALUE_BYTES + 40) + SEGMENT_BYTES;

const STEADY_BEFORE_MS = 1000;
const steady = { periodMs: 5, records: 10, recordBytes: 1024 };

type Topics = [compacted: string, beside: string];
let topics = 0;

/** Writes every key again and again. */
async function fill(broker: RunningBroker, topic: string, records: number): Promise<void> {
  const [value, timestamp] = [Buffer.alloc(VALUE_BYTES, "tidemark "), Date.now()];
  // Steps through all keys by a prime, so that no two neighbours have neighbouring keys.
  const all = Array.from({ length: KEYS }, (_, index) => ({ key: `key-${(index * 7919) % KEYS}`, value, timestamp }));
  const batches = Array.from({ length: KEYS / RECORDS_PER_BATCH }, () => buildBatch(all.splice(0, RECORDS_PER_BATCH)));
  await withConnection(broker, async (connection) => {
    let next = 0;
    const send = async (): Promise<void> => {
      while (next < records / RECORDS_PER_BATCH) {
        await produceSurely(connection, { topic, partition: 0, batch: batches[next++ % batches.length]! });
      }
    };
    await Promise.all([send(), send(), send(), send()]);
  });
}

const bytesOf = (broker: RunningBroker, topic: string): Promise<number> =>
  withConnection(broker, async (connection) => {
    const partitions = [0 as PartitionIndex];
    const { results } = await ask(connection, describeLogDirs, 1, { topics: [{ topic, partitions }] });
    const found = results.flatMap((result) => result.topics).find(({ name }) => name === topic);
    const size = found?.partitions[0]?.partitionSize;
    if (size === undefined) throw new Error(`broker ${broker.id} does not report the size of ${topic}`);
    return Number(size);
  });

const TOPIC_RESOURCE = 2;
const ALL_BROKERS = { resourceType: 4, resourceName: "" };

async function setConfig(
  broker: RunningBroker,
  of: typeof ALL_BROKERS,
  [name, value]: [string, string],
): Promise<void> {
  const request = { resources: [{ ...of, configs: [{ name, configOperation: 0, value }] }], validateOnly: false };
  const { responses } = await withConnection(broker, (to) => ask(to, incrementalAlterConfigs, 0, request));
  if (responses[0]?.errorCode !== 0) throw new Error(`setting ${name} failed: ${JSON.stringify(responses)}`);
}

interface Compaction {
  readonly seconds: number;
  readonly brokerCpuSeconds: number;
}

/** Compacts a new topic of one replica, beside a produce to another topic that the same broker leads. */
async function measure({ brokers, pids }: Running, [topic, beside]: Topics, records: number): Promise<Compaction> {
  const [broker, ...others] = brokers as [RunningBroker, ...RunningBroker[]];
  const config = {
    "min.insync.replicas": "1",
    "segment.bytes": `${SEGMENT_BYTES}`,
    "min.cleanable.dirty.ratio": "0.01",
  };
  await makeTopic(broker, { name: topic, partitions: 1, replicas: [broker.id], config });
  const replicas = [broker, ...others].map(({ id }) => id);
  await makeTopic(broker, { name: beside, partitions: 1, replicas });
  await fill(broker, topic, records);
  // What the kernel has yet to write would be in the window that happens to come then.
  await run("sync", []);
  const filled = await bytesOf(broker, topic);
  if (filled < records * VALUE_BYTES) throw new Error(`${topic} has ${filled} bytes, too few to compact`);
  const producer = new SteadyProducer({ ...steady, topic: beside, leader: broker });
  try {
    await sleep(STEADY_BEFORE_MS);
    const [startMs, cpu] = [nowMs(), cpuSeconds(pids)];
    await setConfig(broker, { resourceType: TOPIC_RESOURCE, resourceName: topic }, ["cleanup.policy", "compact"]);
    const left = await until(
      `${topic} compacted`,
      async () => {
        await sleep(100);
        const bytes = await bytesOf(broker, topic);
        return bytes <= LEFT_BYTES_MAX ? bytes : undefined;
      },
      { limitMs: 240_000 },
    );
    const [endMs, brokerCpuSeconds] = [nowMs(), cpuSeconds(pids) - cpu];
    if (left < LEFT_BYTES_MIN) throw new Error(`${topic} has ${left} bytes left: fewer than its keys need`);
    return { seconds: (endMs - startMs) / 1000, brokerCpuSeconds };
  } finally {
    await producer.stop();
  }
}

/** Warms up, then calls `seen` with each measured compaction. A round is one compaction, whatever its length. */
export async function compactionRuns(
  context: Context,
  pairs: readonly Pair[],
  seen: OnRound<Compaction>,
): Promise<void> {
  // With the default, the figure would mostly measure the cleaner's pause.
  for (const { running } of pairs) await setConfig(running.brokers[0]!, ALL_BROKERS, ["log.cleaner.backoff.ms", "200"]);
  const records = Math.max(RECORDS_MIN, context.extent.backlogRecords);
  await warmTurns<Compaction>(context, pairs, {
    workload: "compaction",
    measure(pair) {
      const names: Topics = [`compacted-${++topics}`, `beside-${topics}`];
      return deletingAfter(pair, names, () => measure(pair.running, names, records));
    },
    figureOf: ({ brokerCpuSeconds }) => records / brokerCpuSeconds,
    describe: ({ system }, { seconds }) => `${system.name}: compacted in ${seconds.toFixed(1)} s`,
    seen,
  });
}
