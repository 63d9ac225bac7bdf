import type { PlayedBroker } from "./played-broker.ts";

const PARTITIONS_A_REQUEST = 1000;

export interface TopicsShape {
  readonly topics: number;
  readonly partitionsEach: number;
}

/** As a Kafka client of this broker does, with three replicas. */
export async function createTopics(broker: PlayedBroker, { topics, partitionsEach }: TopicsShape): Promise<void> {
  const all = Array.from({ length: topics }, (_, number) => ({
    name: `played-topic-${number}`,
    partitionCount: partitionsEach,
    replicationFactor: 3,
    assignments: null,
    config: { "min.insync.replicas": "2" },
  }));
  while (all.length > 0) {
    const some = all.splice(0, Math.ceil(PARTITIONS_A_REQUEST / partitionsEach));
    const made = await broker.admin({ kind: "createTopics", topics: some, validateOnly: false });
    const failure = made.kind === "createTopics" ? made.topics.find(({ errorCode }) => errorCode !== 0) : made;
    if (failure !== undefined) throw new Error(`a topic was not made: ${JSON.stringify(failure)}`);
  }
}
