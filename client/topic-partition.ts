/** A partition of a topic, by name. */
export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

export const topicPartitionKey = ({ topic, partition }: TopicPartition): string => `${topic}/${partition}`;

export const byTopicAndNumber = (a: TopicPartition, b: TopicPartition): number =>
  a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1;

export const byTopic = <P extends TopicPartition>(places: readonly P[]): Map<string, P[]> =>
  Map.groupBy(places, ({ topic }) => topic);
