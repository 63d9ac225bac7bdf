import type { Subject } from "../harness/clients/access.ts";
import { nameOf } from "../harness/clients/cell.ts";
import type { Client } from "./client.ts";
import { accessTools } from "./features/access-tools.ts";
import { connect } from "./features/connect.ts";
import { consumerProtocol } from "./features/consumer-protocol.ts";
import { frameworks } from "./features/copiers.ts";
import { features } from "./features/features.ts";
import { kafkaTools } from "./features/kafka-tools.ts";
import { mirroring } from "./features/mirroring.ts";
import { schemaRegistry } from "./features/schema-registry.ts";
import { SHARED_PREFIX } from "./features/serializer-samples.ts";
import { READER, serializers } from "./features/serializers.ts";
import { streams } from "./features/streams.ts";
import {
  apicurio,
  confluentJavaScript,
  franzGo,
  goSerializers,
  java,
  javaScriptSerializers,
  kafkaGo,
  kcat,
  ofMaven,
  ofTheProject,
  python,
  rskafka,
  sarama,
} from "../harness/clients/installers.ts";

const noPlugin = "it needs a third-party plugin for the codec";
const noCooperation = "it has no cooperative assignor";
const noGroups = "it has no consumer groups";
const noShares = "it has no share groups";
const noConfigs = "it creates and deletes topics, but does not support configs";
const noRack = "its fetches have no rack";
const noAdmin = "it has no admin commands";

const lackNew = (reason: string): Client["lacks"] =>
  Object.fromEntries(consumerProtocol.map(({ name }) => [name, reason]));
const classicOnly = lackNew("it supports only the classic protocol");

const noSerializer = "the application registers its schemas and passes their ids";
const explicitOnly = { "automatic registration": noSerializer, "lookup of a registered .proto file": noSerializer };

const serializer = (library: Pick<Client, "name" | "language" | "install" | "lacks">): Client => ({
  ...library,
  login: "HTTP Basic",
  // Referenced schemas have subjects of their own, which match topic ACLs by their name.
  rights: [{ topics: [`${SHARED_PREFIX}*`], roles: ["Producer"] }],
  features: serializers,
});

const serializerClients: readonly Client[] = [
  serializer({
    name: "confluent-kafka-python serializers",
    language: "Python",
    install: () => python("confluent-python", "confluent-kafka", "serializers.py"),
    lacks: {},
  }),
  serializer({
    name: "@confluentinc/schemaregistry",
    language: "JavaScript",
    install: () => javaScriptSerializers("confluent.mjs", "@confluentinc/schemaregistry"),
    lacks: {},
  }),
  serializer({
    name: "@kafkajs/confluent-schema-registry",
    language: "JavaScript",
    install: () => javaScriptSerializers("kafkajs.mjs", "@kafkajs/confluent-schema-registry"),
    lacks: {
      ...explicitOnly,
      Protobuf: "its Protobuf records lack the message indexes of Confluent's wire format",
      "schema ids in headers": "it supports only ids in the value's prefix",
    },
  }),
  serializer({
    name: "confluent-kafka-go serdes",
    language: "Go",
    install: () => goSerializers("confluent", "confluent-kafka-go/v2"),
    lacks: {},
  }),
  serializer({
    name: "franz-go pkg/sr",
    language: "Go",
    install: () => goSerializers("franz-go", "pkg/sr"),
    lacks: explicitOnly,
  }),
];

/** It consumes the topics of all serializers, and has no ACL for the subjects that their schemas reference. */
export const reader: Subject = {
  ...READER,
  rights: [{ topics: serializerClients.map(({ name }) => `${nameOf(name, "")}*`), roles: ["Consumer"] }],
};

/** Every client, in the order of the page. */
export const clients: readonly Client[] = [
  {
    name: "kafkajs",
    language: "JavaScript",
    login: "SCRAM-SHA-512",
    features,
    install: () => ofTheProject("kafkajs", "kafkajs"),
    lacks: {
      snappy: noPlugin,
      lz4: noPlugin,
      zstd: noPlugin,
      "recompression (all codecs)": noPlugin,
      "cooperative rebalance": noCooperation,
      "static membership": "it has no static membership",
      "offset reset policy none": "without a committed offset it always resets to the earliest or latest offset",
      ...classicOnly,
      "share group": noShares,
    },
  },
  {
    name: "kafka-clients",
    language: "Java",
    login: "client.properties",
    features,
    install: () => java("Driver"),
    lacks: {},
  },
  {
    name: "@confluentinc/kafka-javascript",
    language: "JavaScript, librdkafka",
    login: "SCRAM-SHA-256",
    features,
    install: confluentJavaScript,
    lacks: {
      "offset reset policy none": "its consumer logs the error and retries",
      "share group": noShares,
      "admin API": "its admin client neither adds partitions nor reads or alters configs",
    },
  },
  {
    name: "confluent-kafka-python",
    language: "Python, librdkafka",
    login: "SCRAM-SHA-512",
    features,
    install: () => python("confluent-python", "confluent-kafka"),
    lacks: {},
  },
  {
    name: "kafka-python",
    language: "Python",
    login: "SCRAM-SHA-512",
    features,
    install: () => python("kafka-python", "kafka-python"),
    lacks: { ...classicOnly, "share group": noShares },
  },
  {
    name: "@platformatic/kafka",
    language: "JavaScript",
    login: "SCRAM-SHA-256",
    features,
    install: () => ofTheProject("platformatic", "@platformatic/kafka"),
    lacks: {
      "cooperative rebalance": noCooperation,
      "share group": noShares,
      "regex subscription (KIP-848)": "it subscribes only to topic names",
      "static membership (KIP-848)": "its static members leave the group permanently when they close",
      "online migration to KIP-848": "its classic members omit their generation when they fetch offsets",
    },
  },
  {
    name: "franz-go",
    language: "Go",
    login: "SCRAM-SHA-512",
    features,
    install: franzGo,
    lacks: { "static membership (KIP-848)": "it leaves the group without its instance id, which Kafka also rejects" },
  },
  {
    name: "kafka-go",
    language: "Go",
    login: "SCRAM-SHA-512",
    features,
    install: kafkaGo,
    lacks: {
      "follower fetching": noRack,
      "idempotent producer": "its producer is not idempotent",
      "leader killed": "its producer is not idempotent",
      transactions: "its producer has no transactions",
      "exactly-once processing": "its producer has no transactions",
      "cooperative rebalance": noCooperation,
      "static membership": "it has no static membership",
      "offset reset policy none": "without a committed offset it always resets to the earliest or latest offset",
      ...classicOnly,
      "share group": noShares,
    },
  },
  {
    name: "Sarama",
    language: "Go",
    login: "SCRAM-SHA-512",
    features,
    install: sarama,
    lacks: {
      "offset reset policy none": "without a committed offset it always resets to the earliest or latest offset",
      ...classicOnly,
      "share group": noShares,
    },
  },
  {
    name: "rskafka",
    language: "Rust",
    login: "SCRAM-SHA-512",
    features,
    install: rskafka,
    lacks: {
      "follower fetching": noRack,
      "idempotent producer": "its producer is not idempotent",
      "leader killed": "its producer is not idempotent",
      "recompression (all codecs)": "its Fetch version predates zstd, so the broker rejects it, as Kafka does",
      transactions: "its producer has no transactions",
      "exactly-once processing": "its producer has no transactions",
      "consumer group rebalance": noGroups,
      "cooperative rebalance": noGroups,
      "static membership": noGroups,
      ...lackNew(noGroups),
      commits: noGroups,
      "automatic commits": noGroups,
      "offset reset policy none": noGroups,
      "share group": noGroups,
      "compacted topic": noConfigs,
      "admin API": noConfigs,
    },
  },
  {
    name: "kcat",
    language: "C, librdkafka",
    login: "SCRAM-SHA-256",
    features,
    install: kcat,
    lacks: {
      transactions: "it cannot abort a transaction that it has written to",
      "exactly-once processing": "it either consumes or produces, not both",
      ...lackNew("Debian builds it with a librdkafka that predates the protocol"),
      "share group": noShares,
      "compacted topic": noAdmin,
      "admin API": noAdmin,
    },
  },
  {
    name: "kafka-tools",
    language: "Java",
    login: "client.properties",
    features: kafkaTools,
    install: () => java(),
    lacks: {},
  },
  {
    name: "Kafka Streams",
    language: "Java",
    login: "client.properties",
    // It makes the topics that it needs in between, and deletes records that it has worked off.
    rights: [{ topics: ["kafka-streams.*"], allow: ["Create", "Delete"] }],
    features: streams,
    install: () => java(),
    lacks: {},
  },
  {
    name: "Kafka Connect",
    language: "Java",
    login: "SCRAM-SHA-512",
    // Workers make the topics of their group; each connector that reads topics is a group of its own.
    rights: [
      { topics: ["kafka-connect.*"], allow: ["Create"] },
      { groups: ["connect-*"], roles: ["Consumer"] },
      // The worker that leads writes the configs of connectors under an id of the group.
      { transactionalIds: ["connect-cluster-*"], roles: ["Producer"] },
    ],
    features: connect,
    install: () => java("org.apache.kafka.connect.cli.ConnectDistributed"),
    lacks: {},
  },
  {
    name: "Flink",
    language: "Java",
    login: "client.properties",
    features: frameworks,
    install: () => ofMaven("flink", ["FlinkCopier"]),
    lacks: {},
  },
  {
    name: "Spring Kafka",
    language: "Java",
    login: "client.properties",
    features: frameworks,
    install: () => ofMaven("spring", ["SpringCopier"]),
    lacks: {},
  },
  {
    name: "MirrorMaker 2",
    language: "Java",
    login: "SCRAM-SHA-256",
    rights: "all",
    features: mirroring,
    install: () => java(),
    lacks: {},
  },
  {
    name: "Apicurio Registry",
    language: "Java",
    login: "SCRAM-SHA-512",
    // Its groups have random names. It checks the configs of its topics at startup.
    rights: [
      {
        topics: ["_schemas", "kafkasql-*", "registry-events"],
        groups: ["*"],
        roles: ["Producer", "Consumer"],
        allow: ["Create", "DescribeConfigs"],
      },
    ],
    features: schemaRegistry,
    install: apicurio,
    lacks: {},
  },
  // After Apicurio, because the copy of its schemas needs an empty registry.
  ...serializerClients,
];

const toolsWithAccess = [...kafkaTools, ...accessTools];

/** From version 4 on Kafka, too, takes that request only from who may act as a broker. */
const asBroker = "it sends the brokers' version of AddPartitionsToTxn, which requires ClusterAction";
const noSettings = "it accepts no client settings, so it cannot authenticate";

/** What else a client lacks where it logs in, by its name. */
const lacksWithLogins: Readonly<Record<string, Client["lacks"]>> = {
  "kafka-tools": { ClientCompatibilityTest: noSettings, TransactionalMessageCopier: noSettings },
  "Kafka Streams": { StreamsSmokeTest: noSettings },
  "@platformatic/kafka": { transactions: asBroker, "exactly-once processing": asBroker },
};

/** The same, asked of a cluster where they log in: Kafka's tools have commands for users and their rights. */
export const clientsThatLogIn: readonly Client[] = clients.map((client) => ({
  ...client,
  features: client.features === kafkaTools ? toolsWithAccess : client.features,
  lacks: { ...client.lacks, ...lacksWithLogins[client.name] },
}));
