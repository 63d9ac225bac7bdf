const forEach = (users: readonly string[], whys: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(
    users.flatMap((user) => Object.entries(whys).map(([what, why]) => [`${user}: ${what}`, why] as const)),
  );

/** What Tidemark answers otherwise than Kafka, and why. */
export const differences: Readonly<Record<string, string>> = {
  "login with its own nonce twice": "Kafka 4 shuts librdkafka before 2.6.1 out",
  "login with another binding": "Kafka does not compare it with the first message",
  ...forEach(["alice", "bob"], {
    "records written under a transactional id alone": "the right to the id is asked for, whatever the batch says",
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
    "rules that concern nobody made": "Kafka takes hosts that no client can have",
    "rules of any kind made": "Kafka answers UNKNOWN_SERVER_ERROR",
    "groups deleted": "somebody who was given a member id is about to join",
  }),
};
