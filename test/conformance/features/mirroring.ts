import { writeFileSync } from "node:fs";
import path from "node:path";
import kafkajs, { type Admin, type Kafka } from "kafkajs";
import { until } from "#testing/until.ts";
import { committedOffsets, topicOffsets } from "../../harness/clients/admin-offsets.ts";
import { type Access, javaSettings } from "../../harness/clients/access.ts";
import { KafkaNode } from "../../harness/clients/kafka-node.ts";
import { mustBe } from "../../harness/must-be.ts";
import { type Command, Program } from "../../harness/program.ts";
import { type Bench, type Feature, valuesOf } from "./feature.ts";
import { withFolder } from "./folder.ts";

const LIMIT_MS = 600_000;
const DAY_MS = 86_400_000;
const RECORDS = 100;

/** One end of a mirror, whichever system it is. */
interface Side {
  readonly name: string;
  readonly bootstrap: string;
  readonly kafka: Kafka;
  readonly admin: Admin;
  /** How many copies its topics have. */
  readonly copies: number;
  /** Where MirrorMaker has to log in. */
  readonly access?: Access | undefined;
}

/** Settings that a topic of long keeping has, with keys of features that only one side has. */
const kept = {
  "retention.ms": "-1",
  "segment.jitter.ms": "60000",
  preallocate: "false",
  "compression.lz4.level": "12",
  "remote.storage.enable": "false",
  "max.message.bytes": "2000000",
};
const compacted = { "cleanup.policy": "compact", "delete.retention.ms": "777000" };

/** MirrorMaker from one side to the other, topics and groups under their own names, every look a second apart. */
function mirror(java: Command, folder: string, of: { from: Side; to: Side; topic: string }): Program {
  const { from, to, topic } = of;
  const file = path.join(folder, `${from.name}-${to.name}.properties`);
  const copies = ["replication", "checkpoints.topic.replication", "heartbeats.topic.replication"];
  const stored = ["offset-syncs.topic.replication", "offset.storage.replication", "config.storage.replication"];
  const looks = ["refresh.topics", "refresh.groups", "sync.topic.configs", "emit.checkpoints", "sync.group.offsets"];
  const lines = [
    `clusters=${from.name},${to.name}`,
    `${from.name}.bootstrap.servers=${from.bootstrap}`,
    `${to.name}.bootstrap.servers=${to.bootstrap}`,
    `${from.name}->${to.name}.enabled=true`,
    `${from.name}->${to.name}.topics=${topic}.*`,
    `${from.name}->${to.name}.groups=${topic}.*`,
    `${to.name}->${from.name}.enabled=false`,
    "replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
    "sync.group.offsets.enabled=true",
    "sync.topic.acls.enabled=false",
    "emit.heartbeats.enabled=false",
    "offset.lag.max=0",
    "offset.flush.interval.ms=1000",
    // Looking for plug-ins through all classes takes most of its start.
    "plugin.discovery=service_load",
    ...[...copies, ...stored, "status.storage.replication"].map((what) => `${what}.factor=${to.copies}`),
    ...looks.map((what) => `${what}.interval.seconds=1`),
  ];
  for (const { name, access } of [from, to]) {
    lines.push(...Object.entries(javaSettings(access)).map(([setting, value]) => `${name}.${setting}=${value}`));
  }
  // Where offsets were synchronized to is kept at the source.
  writeFileSync(file, [...lines, `${from.name}.offset-syncs.topic.replication.factor=${from.copies}`].join("\n"));
  return new Program(java, ["org.apache.kafka.connect.mirror.MirrorMaker", file], LIMIT_MS);
}

async function settingsOf({ admin }: Side, topic: string): Promise<Map<string, string>> {
  const resources = [{ type: kafkajs.ConfigResourceTypes.TOPIC, name: topic }];
  const described = await admin.describeConfigs({ includeSynonyms: false, resources });
  const entries = described.resources[0]?.configEntries ?? [];
  return new Map(entries.map(({ configName, configValue }) => [configName, configValue]));
}

/** Resolves once the topic is there with these settings. */
async function untilSet(side: Side, topic: string, config: Readonly<Record<string, string>>): Promise<void> {
  await until(`${topic} has its settings at ${side.name}`, async () => {
    if (!(await side.admin.listTopics()).includes(topic)) return false;
    const found = await settingsOf(side, topic);
    return Object.entries(config).every(([key, value]) => found.get(key) === value);
  });
}

/** Resolves once the partition has so many records, and none of them was deleted. */
async function untilCopied(side: Side, topic: string, count: number): Promise<void> {
  await until(`${topic} has ${count} records at ${side.name}`, async () => {
    const [ends] = await topicOffsets(side.admin, topic);
    return ends?.low === "0" && ends.high === String(count);
  });
}

async function write({ kafka }: Side, topic: string, values: readonly string[], key?: string): Promise<void> {
  const producer = kafka.producer({ idempotent: true });
  await producer.connect();
  // Older than any default keeps them.
  const timestamp = String(Date.now() - 30 * DAY_MS);
  await producer.send({ topic, acks: -1, messages: values.map((value) => ({ value, timestamp, key: key ?? value })) });
  await producer.disconnect();
}

/** What a group of this side reads until it has `last`; it commits all of it. */
async function readOn({ kafka }: Side, topic: string, group: string, last: string): Promise<string[]> {
  const consumer = kafka.consumer({ groupId: group });
  const values: string[] = [];
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await new Promise<void>((resolve) => {
    const eachMessage = ({ message }: { message: { value: Buffer | null } }): Promise<void> => {
      values.push(String(message.value));
      if (values.at(-1) === last) resolve();
      return Promise.resolve();
    };
    void consumer.run({ eachMessage });
  });
  await consumer.disconnect();
  return values;
}

/** Everything that `from` has of the topic goes to `to`, and what happens meanwhile; then its clients go over. */
async function move(java: Command, folder: string, of: { from: Side; to: Side; topic: string }): Promise<void> {
  const { from, to, topic } = of;
  const [end] = await topicOffsets(from.admin, topic);
  const before = Number(end?.high);
  const program = mirror(java, folder, of);
  try {
    await Promise.race([
      program.end().then(() => Promise.reject(new Error(program.complaint()))),
      (async () => {
        await untilSet(to, topic, kept);
        await untilSet(to, `${topic}-state`, compacted);
        await untilCopied(to, topic, before);
        const configEntries = Object.entries({ ...kept, "retention.ms": "99000000000" });
        const changed = configEntries.map(([name, value]) => ({ name, value }));
        const resources = [{ type: kafkajs.ConfigResourceTypes.TOPIC, name: topic, configEntries: changed }];
        await from.admin.alterConfigs({ validateOnly: false, resources });
        await untilSet(to, topic, Object.fromEntries(configEntries));
        await until("the group's offset has arrived", async () => {
          const [found] = await committedOffsets(to.admin, { groupId: topic, topics: [topic] });
          return found?.partitions[0]?.offset === String(before);
        });
      })(),
    ]);
  } finally {
    program.kill();
  }
  await write(to, topic, [`after-${to.name}`]);
  mustBe(`the group reads on at ${to.name}`, await readOn(to, topic, topic, `after-${to.name}`), [`after-${to.name}`]);
}

async function thereAndBack({ cluster, command, topic, logins }: Bench): Promise<void> {
  await withFolder(async (folder) => {
    await using node = await KafkaNode.start(command, folder);
    const { bootstrap, admin, kafka } = cluster;
    const here: Side = { name: "tidemark", bootstrap, admin, kafka, copies: 3, access: logins?.user };
    const there: Side = { name: "kafka", bootstrap: node.bootstrap, admin: node.admin, kafka: node.kafka, copies: 1 };
    const entries = (config: object) => Object.entries(config).map(([name, value]) => ({ name, value: String(value) }));
    const topics = [
      { topic, numPartitions: 1, configEntries: entries(kept) },
      { topic: `${topic}-state`, numPartitions: 1, configEntries: entries(compacted) },
    ];
    await there.admin.createTopics({ topics });
    const values = valuesOf("old", RECORDS);
    await write(there, topic, values);
    await write(there, `${topic}-state`, values, "the same key");
    await readOn(there, topic, topic, values.at(-1) ?? "");
    await move(command, folder, { from: there, to: here, topic });
    mustBe("records here", await cluster.values(topic), [...values, "after-tidemark"]);
    await there.admin.deleteTopics({ topics: [topic, `${topic}-state`] });
    await there.admin.deleteGroups([topic]);
    await here.admin.alterConfigs({
      validateOnly: false,
      resources: [{ type: kafkajs.ConfigResourceTypes.TOPIC, name: topic, configEntries: entries(kept) }],
    });
    await move(command, folder, { from: here, to: there, topic });
    mustBe("records back there", await readOn(there, topic, `${topic}-all`, "after-kafka"), [
      ...values,
      "after-tidemark",
      "after-kafka",
    ]);
  });
}

export const mirroring: readonly Feature[] = [
  {
    name: "Kafka to Tidemark and back",
    what:
      "Mirrors from a real Apache Kafka to Tidemark and back: records older than the default retention, a " +
      "compacted topic, topic configs and later changes to them, and a group that resumes at its committed " +
      "offsets.",
    run: thereAndBack,
  },
];
