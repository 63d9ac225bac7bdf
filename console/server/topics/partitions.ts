import { describeLogDirs } from "#protocol/apis/35-describe-log-dirs.ts";
import { topicDetails } from "../../../client/admin/cluster-events.ts";
import { explainMissing } from "../../../client/admin/admin-client.ts";
import { throwIfPermanent } from "../../../client/errors.ts";
import type { KafkaClient } from "../../../client/kafka-client.ts";
import type { Address } from "../../../client/network/dial.ts";
import { EARLIEST, LATEST, offsetsOnLeader, topicMetadata } from "../../../client/topic-metadata.ts";
import type { PartitionDetail } from "../../api/topics.ts";
import { needing } from "../authorization.ts";
import type { Viewer } from "../route.ts";

/** `log-dirs` also uses DescribeLogDirs at brokers that lack Tidemark's own request. */
type Sizes = "details" | "log-dirs";

/** The partitions of one topic that one broker leads. */
interface Led {
  readonly leader: Address;
  readonly topic: string;
  readonly partitions: readonly number[];
}

type Values<Value = number> = readonly (readonly [partition: number, value: Value])[];
type Size = Pick<PartitionDetail, "sizeBytes" | "remoteBytes">;

async function offsetsOf(kafka: KafkaClient, led: Led, timestamp: bigint): Promise<Values> {
  const partitions = led.partitions.map((partition) => ({ topic: led.topic, partition }));
  const found = await offsetsOnLeader(kafka, led.leader, { partitions, timestamp, isCommittedOnly: false });
  return found.map(({ partition, offset }) => [partition, Number(offset)]);
}

async function sizesOf(kafka: KafkaClient, { leader, topic, partitions }: Led, sizes: Sizes): Promise<Values<Size>> {
  const connection = await kafka.connection(leader);
  const details = await topicDetails(connection, topic);
  if (details !== null) {
    return details.flatMap(({ isTiered, ledPartitions }) =>
      ledPartitions.map(
        ({ partition, sizeBytes, remoteBytes }) =>
          [partition, { sizeBytes, ...(isTiered && { remoteBytes }) }] as const,
      ),
    );
  }
  if (sizes !== "log-dirs") return [];
  const { results } = await connection.send(describeLogDirs, { topics: [{ topic, partitions }] });
  return results
    .flatMap(({ topics }) => topics.flatMap((one) => one.partitions))
    .filter(({ isFutureKey }) => !isFutureKey)
    .map(({ partitionIndex, partitionSize }) => [partitionIndex, { sizeBytes: partitionSize }]);
}

/** A leader that has failed or moved leaves gaps, so that the other partitions are still shown. */
async function fromEach<Value>(
  leaders: readonly Led[],
  ask: (led: Led) => Promise<Values<Value>>,
): Promise<Map<number, Value>> {
  const orNone = (error: unknown): Values<Value> => {
    throwIfPermanent(error);
    return [];
  };
  return new Map((await Promise.all(leaders.map((led) => ask(led).catch(orNone)))).flat());
}

/** The offsets and the size of each partition of a topic, by partition number. */
export function partitionDetails(viewer: Viewer, topic: string, sizes: Sizes): Promise<PartitionDetail[]> {
  const describe = async (kafka: KafkaClient): Promise<PartitionDetail[]> => {
    const { leaders, brokers } = await topicMetadata(kafka, topic, { createsTopics: false });
    const byLeader = Map.groupBy(leaders.keys(), (partition) => brokers.get(leaders[partition]!));
    const led = [...byLeader].flatMap(([leader, partitions]) =>
      leader === undefined ? [] : [{ leader, topic, partitions }],
    );
    const [starts, ends, reported] = await Promise.all([
      fromEach(led, (one) => offsetsOf(kafka, one, EARLIEST)),
      fromEach(led, (one) => offsetsOf(kafka, one, LATEST)),
      fromEach(led, (one) => sizesOf(kafka, one, sizes)),
    ]);
    return leaders.map((_, partition) => ({
      startOffset: starts.get(partition) ?? null,
      endOffset: ends.get(partition) ?? null,
      sizeBytes: null,
      ...reported.get(partition),
    }));
  };
  return needing(viewer, [{ operation: "DESCRIBE", resource: "topic", name: topic }], () =>
    viewer.admin.call(describe, explainMissing(topic)),
  );
}
