import type { BrokerId, PartitionIndex } from "#base/ids.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { ask } from "./ask.ts";
import { leadersOf } from "./log-ends.ts";
import type { Broker } from "./requests.ts";
import { type Running, until, withConnection } from "../systems/system.ts";

const LIMIT_MS = 300_000;
const LATEST = -1;

/** 0 and the numbers that follow it. */
const partitionIndexes = (length: number): PartitionIndex[] =>
  Array.from({ length }, (_, index) => index as PartitionIndex);

/** Gives each partition of a topic one record. An idempotent producer sends it, whose `sequence` counts from 0. */
export async function writeToEach(running: Running, topic: string, sequence = 0): Promise<void> {
  const producer = { id: 2 ** 30, epoch: 0, baseSequence: sequence };
  const records = buildBatch([{ value: Buffer.alloc(100), timestamp: Date.now() }], { producer });
  await until(
    `a record in each partition of ${topic}`,
    async () => {
      const leaders = await leadersOf(running, topic);
      for (const [leader, led] of Map.groupBy(partitionIndexes(leaders.length), (index) => leaders[index]!)) {
        const topicData = [{ name: topic, partitionData: led.map((index) => ({ index, records })) }];
        const { responses } = await withConnection(leader, (connection) =>
          ask(connection, produce, 7, { acks: -1, timeoutMs: LIMIT_MS, topicData }),
        );
        const refused = responses[0]?.partitionResponses.find(({ errorCode }) => errorCode !== 0);
        if (refused !== undefined) throw new Error(`a produce failed with error code ${refused.errorCode}`);
      }
      return true;
    },
    { limitMs: LIMIT_MS },
  );
}

/** Waits until one broker says of every partition of `topics` that it ends at `end`. */
export async function untilEachEnds(
  broker: Broker,
  of: { topics: readonly string[]; partitions: number; end: number },
): Promise<void> {
  const partitions = partitionIndexes(of.partitions).map((partitionIndex) => ({ partitionIndex, timestamp: LATEST }));
  const isServed = async (names: readonly string[]): Promise<true | undefined> => {
    const request = {
      replicaId: -1 as BrokerId,
      isolationLevel: 0,
      topics: names.map((name) => ({ name, partitions })),
    };
    const { topics } = await withConnection(broker, (connection) => ask(connection, listOffsets, 2, request));
    return topics.every((topic) => topic.partitions.every(({ offset }) => offset === of.end)) || undefined;
  };
  // One topic first: to ask for all of them again and again would slow the broker down.
  for (const names of [of.topics.slice(-1), of.topics])
    await until("the end offset of every partition", () => isServed(names), { limitMs: LIMIT_MS });
}
