const forEach = (users: readonly string[], whys: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(
    users.flatMap((user) => Object.entries(whys).map(([what, why]) => [`${user}: ${what}`, why] as const)),
  );

const sameReason = (why: string, requests: readonly string[]): Record<string, string> =>
  Object.fromEntries(requests.map((what) => [what, why]));

/** What Tidemark answers otherwise than Kafka, and why. */
export const differences: Readonly<Record<string, string>> = {
  "login with its own nonce twice": "Kafka 4 shuts librdkafka before 2.6.1 out",
  "login with another binding": "Kafka does not compare it with the first message",
  ...sameReason("brokers replicate by another protocol, so ClusterAction does not replace Describe on the topic", [
    "OffsetForLeaderEpoch with CLUSTER_ACTION on CLUSTER",
    "OffsetForLeaderEpoch with ALL on CLUSTER",
  ]),
  ...sameReason("Kafka returns UNKNOWN_SERVER_ERROR", [
    "DescribeTopicPartitions with an empty TOPIC name",
    "Metadata with a null name",
  ]),
  ...sameReason("Kafka returns no error for an unknown topic or an empty group id", [
    "DescribeShareGroupOffsets with an empty TOPIC name",
    "DescribeShareGroupOffsets with an empty GROUP name",
    "DescribeShareGroupOffsets with an empty TRANSACTIONAL_ID name",
  ]),
  ...sameReason("an empty id is rejected before the topic is looked up", [
    "Produce in a transaction with an empty TRANSACTIONAL_ID name",
    "AddPartitionsToTxn with an empty TRANSACTIONAL_ID name",
  ]),
  "Produce with null records": "Kafka never responds",
  ...forEach(["alice", "bob"], {
    "records written under a transactional id alone": "a non-empty id is authorized even without a transactional batch",
    "users described": "Kafka never answers",
    "users described by name": "a refusal of the whole has no line for each user",
  }),
  ...forEach(["alice"], {
    "share groups begun at an offset": "Kafka tells the id of a topic that is hidden from the client",
  }),
  ...forEach(["alice", "admin"], {
    "records read as a broker": "brokers replicate by another protocol, so a replica id is ignored",
  }),
  ...forEach(["admin"], {
    "topics by name": "rights to a topic that does not exist are not told",
    "partitions of topics": "rights to a topic that does not exist are not told",
    "a topic that would be created": "Metadata waits for the new topic",
    "coordinators of transactions": "Kafka does not wait until their topic is there",
    "settings described": "of all brokers only what was set is told",
    "settings replaced": "settings of all brokers can be replaced",
    "states of share groups": "Kafka calls a topic that does not exist an invalid request",
    "offsets of share groups": "Kafka names no error for a topic that does not exist",
    "rules of any kind made": "Kafka answers UNKNOWN_SERVER_ERROR",
    "groups deleted": "somebody who was given a member id is about to join",
  }),
};
