import { writeFileSync } from "node:fs";
import path from "node:path";
import { until } from "#testing/until.ts";
import { mustBe } from "../../harness/must-be.ts";
import { messageCopier } from "./copiers.ts";
import { type Bench, type Feature, valuesOf } from "./feature.ts";
import { withFolder } from "./folder.ts";
import { mustSay, tool, TOOLS, toolOfUser, writeLines } from "./tool.ts";

const write = ({ cluster, topic }: Bench, count: number): Promise<void> =>
  cluster.write(topic, { values: valuesOf("value", count), partitions: 1 });

/** A file for a command, for as long as `use` takes. */
const withFile = <T>(text: string, use: (file: string) => Promise<T>): Promise<T> =>
  withFolder((folder) => {
    const file = path.join(folder, "file.json");
    writeFileSync(file, text);
    return use(file);
  });

async function compatibility(bench: Bench): Promise<void> {
  await bench.cluster.makeTopic(bench.topic, { partitions: 1 });
  const supported = ["offsets-for-times", "cluster-id", "create-topics", "describe-configs", "idempotent-producer"];
  const args = supported.flatMap((name) => [`--${name}-supported`, "true"]);
  // The answer that there is no authorizer counts as support.
  const rest = ["--describe-acls-supported", "true", "--expect-record-too-large-exception", "false"];
  const nodes = ["--num-cluster-nodes", "3", "--topic", bench.topic];
  await tool(bench, `${TOOLS}.ClientCompatibilityTest`, ...args, ...rest, ...nodes);
}

async function verifiable(bench: Bench): Promise<void> {
  await bench.cluster.makeTopic(bench.topic, { partitions: 3 });
  const topic = ["--topic", bench.topic, "--max-messages", "2000"];
  const written = await toolOfUser(bench, `${TOOLS}.VerifiableProducer`, ...topic);
  mustSay(written, /"acked":2000/);
  const read = await toolOfUser(bench, `${TOOLS}.VerifiableConsumer`, ...topic, "--group-id", bench.topic);
  const consumed = [...read.matchAll(/"name":"records_consumed".*?"count":(\d+)|"count":(\d+).*?"records_consumed"/g)];
  const count = consumed.reduce((sum, [, first, second]) => sum + Number(first ?? second), 0);
  mustBe("records consumed", [count], [2000]);
  const values = (await bench.cluster.values(bench.topic)).map(Number).sort((a, b) => a - b);
  mustBe(
    "what is there",
    values,
    Array.from({ length: 2000 }, (_, n) => n),
  );
}

async function topics(bench: Bench): Promise<void> {
  const { cluster, topic } = bench;
  const command = `${TOOLS}.TopicCommand`;
  const shape = ["--partitions", "2", "--replication-factor", "3", "--config", "cleanup.policy=compact"];
  await tool(bench, command, "--create", "--topic", topic, ...shape);
  mustSay(await tool(bench, command, "--list"), new RegExp(`^${topic}$`, "m"));
  await tool(bench, command, "--alter", "--topic", topic, "--partitions", "4");
  await until("the topic is fully replicated", () => cluster.isWhole(topic));
  const described = await tool(bench, command, "--describe", "--topic", topic);
  mustSay(described, /PartitionCount: ?4\s+ReplicationFactor: ?3\s+Configs:.*cleanup.policy=compact/);
  await tool(bench, command, "--delete", "--topic", topic);
  await until("the topic is gone", async () => (await cluster.partitionsOf(topic)) === 0);
}

async function configs(bench: Bench): Promise<void> {
  await bench.cluster.makeTopic(bench.topic, { partitions: 1 });
  const command = `${TOOLS}.ConfigCommand`;
  const entity = ["--entity-type", "topics", "--entity-name", bench.topic];
  await tool(bench, command, "--alter", ...entity, "--add-config", "retention.ms=12345000");
  mustSay(await tool(bench, command, "--describe", ...entity), /retention.ms=12345000/);
  await tool(bench, command, "--alter", ...entity, "--delete-config", "retention.ms");
  const described = await tool(bench, command, "--describe", ...entity);
  if (described.includes("12345000")) throw new Error(`a deleted config is still there: ${described}`);
  mustSay(await tool(bench, command, "--describe", "--all", "--entity-type", "brokers", "--entity-name", "1"), /=/);
  const group = ["--entity-type", "groups", "--entity-name", bench.topic];
  await tool(bench, command, "--alter", ...group, "--add-config", "consumer.session.timeout.ms=50000");
  mustSay(await tool(bench, command, "--describe", ...group), /consumer.session.timeout.ms=50000/);
  await tool(bench, command, "--alter", ...group, "--delete-config", "consumer.session.timeout.ms");
  const user = ["--entity-type", "users", "--entity-name", bench.topic];
  await tool(bench, command, "--alter", ...user, "--add-config", "producer_byte_rate=1000000");
  mustSay(await tool(bench, command, "--describe", ...user), /producer_byte_rate=1000000/);
  await tool(bench, command, "--alter", ...user, "--delete-config", "producer_byte_rate");
}

async function groups(bench: Bench): Promise<void> {
  const { cluster, topic } = bench;
  await cluster.makeTopic(topic, { partitions: 1 });
  await write(bench, 10);
  const command = `${TOOLS}.consumer.group.ConsumerGroupCommand`;
  const group = ["--group", topic, "--topic", topic];
  await toolOfUser(bench, command, ...group, "--reset-offsets", "--to-offset", "4", "--execute");
  mustSay(await toolOfUser(bench, command, "--list"), new RegExp(`^${topic}$`, "m"));
  const described = await toolOfUser(bench, command, "--describe", "--group", topic);
  mustSay(described, new RegExp(`${topic}\\s+${topic}\\s+0\\s+4\\s+10\\s+6\\s`));
  mustSay(await toolOfUser(bench, command, "--describe", "--state", "--group", topic), /Empty/);
  await tool(bench, command, "--delete-offsets", ...group);
  await tool(bench, command, "--delete", "--group", topic).catch((error: unknown) => {
    // Its last offset gone, the group may be, too.
    if (!/GroupIdNotFound|does not exist/.test(String(error))) throw error;
  });
  const listed = await tool(bench, command, "--list");
  if (listed.split("\n").includes(topic)) throw new Error(`a deleted group is still there: ${listed}`);
}

async function shareGroups(bench: Bench): Promise<void> {
  const { cluster, topic } = bench;
  await cluster.makeTopic(topic, { partitions: 1 });
  await write(bench, 10);
  const command = `${TOOLS}.consumer.group.ShareGroupCommand`;
  const [group, ofTopic] = [
    ["--group", topic],
    ["--topic", topic],
  ];
  await toolOfUser(bench, command, ...group, ...ofTopic, "--reset-offsets", "--to-latest", "--execute");
  mustSay(await toolOfUser(bench, command, "--list"), new RegExp(`^${topic}$`, "m"));
  const described = await toolOfUser(bench, command, "--describe", ...group);
  mustSay(described, new RegExp(`${topic}\\s+${topic}\\s+0\\s+10\\s`));
  mustSay(await toolOfUser(bench, command, "--describe", "--state", ...group), /Empty/);
  await toolOfUser(bench, command, "--describe", "--members", ...group);
  await tool(bench, command, ...group, ...ofTopic, "--delete-offsets");
  await tool(bench, command, ...group, "--delete");
  const listed = await tool(bench, command, "--list");
  if (listed.split("\n").includes(topic)) throw new Error(`a deleted group is still there: ${listed}`);
}

async function reassign(bench: Bench): Promise<void> {
  const { cluster, topic } = bench;
  await cluster.makeTopic(topic, { partitions: 1 });
  await write(bench, 100);
  const command = `${TOOLS}.reassign.ReassignPartitionsCommand`;
  const replicas = [...(await cluster.replicasOf(topic))].slice(0, 2);
  const plan = JSON.stringify({ version: 1, partitions: [{ topic, partition: 0, replicas }] });
  await withFile(plan, async (file) => {
    const planned = ["--reassignment-json-file", file];
    await tool(bench, command, ...planned, "--execute", "--throttle", "50000000");
    await until("the replicas are as asked", async () => `${await cluster.replicasOf(topic)}` === `${replicas}`);
    mustSay(await tool(bench, command, ...planned, "--verify"), /is completed[^]*Clearing topic-level throttles/);
  });
  mustSay(await tool(bench, command, "--list"), /No partition reassignments found/);
  mustBe("what is there", await cluster.values(topic), valuesOf("value", 100));
}

async function elect(bench: Bench): Promise<void> {
  const { cluster, topic } = bench;
  await cluster.makeTopic(topic, { partitions: 1 });
  const [preferred] = await cluster.replicasOf(topic);
  // Killed, it comes back as a follower.
  await cluster.killLeader(topic);
  await until("the topic is fully replicated", () => cluster.isWhole(topic));
  const args = ["--election-type", "preferred", "--topic", topic, "--partition", "0"];
  await tool(bench, `${TOOLS}.LeaderElectionCommand`, ...args);
  await until("the preferred replica leads", async () => (await cluster.leaderOf(topic)) === preferred);
}

async function logDirs(bench: Bench): Promise<void> {
  await bench.cluster.makeTopic(bench.topic, { partitions: 1 });
  await write(bench, 100);
  const out = await tool(bench, `${TOOLS}.LogDirsCommand`, "--describe", "--topic-list", bench.topic);
  const sizes = [...out.matchAll(/"size":(\d+)/g)].map(([, size]) => Number(size));
  if (sizes.length !== 3 || sizes.some((size) => size === 0)) throw new Error(`three sizes have to be in: ${out}`);
}

async function deleteRecords(bench: Bench): Promise<void> {
  const { cluster, topic } = bench;
  await cluster.makeTopic(topic, { partitions: 1 });
  await write(bench, 10);
  const what = JSON.stringify({ version: 1, partitions: [{ topic, partition: 0, offset: 7 }] });
  const out = await withFile(what, (file) => tool(bench, `${TOOLS}.DeleteRecordsCommand`, "--offset-json-file", file));
  mustSay(out, /low_watermark: 7/);
  mustBe("what is there", await cluster.values(topic), valuesOf("value", 10).slice(7));
}

async function offsets(bench: Bench): Promise<void> {
  const { cluster, topic } = bench;
  await cluster.makeTopic(topic, { partitions: 1 });
  await write(bench, 10);
  // Records of one call may have one time: which of them has the latest is not said.
  for (const [time, offset] of [
    ["latest", "10"],
    ["earliest", "0"],
    ["max-timestamp", "\\d"],
  ]) {
    const out = await toolOfUser(bench, `${TOOLS}.GetOffsetShell`, "--topic", topic, "--time", `${time}`);
    mustSay(out, new RegExp(`${topic}:0:${offset}$`, "m"));
  }
}

async function consoleLines(bench: Bench): Promise<void> {
  const { cluster, topic, logins } = bench;
  await cluster.makeTopic(topic, { partitions: 1 });
  await writeLines(bench, valuesOf("value", 100), logins?.user.properties).success();
  const consumed = await toolOfUser(
    bench,
    `${TOOLS}.consumer.ConsoleConsumer`,
    ...["--topic", topic, "--group", topic, "--from-beginning", "--max-messages", "100"],
  );
  mustBe("it reads", consumed.trim().split("\n"), valuesOf("value", 100));
}

async function transactions(bench: Bench): Promise<void> {
  const { cluster, topic } = bench;
  const command = `${TOOLS}.TransactionsCommand`;
  await cluster.makeTopic(topic, { partitions: 1 });
  const producer = cluster.kafka.producer({ transactionalId: topic, idempotent: true, transactionTimeout: 600_000 });
  await producer.connect();
  await (await producer.transaction()).send({ topic, messages: [{ value: "left open" }] });
  await producer.disconnect();
  await write(bench, 1);
  mustSay(await tool(bench, command, "list"), new RegExp(`^${topic}\\s.*Ongoing`, "m"));
  mustSay(await tool(bench, command, "describe", "--transactional-id", topic), new RegExp(`${topic}-0`));
  mustBe("behind an open transaction another client reads", await cluster.values(topic), []);
  await tool(bench, command, "abort", "--topic", topic, "--partition", "0", "--start-offset", "0");
  mustBe("after the abort another client reads", await cluster.values(topic), valuesOf("value", 1));
}

const feature = (name: string, what: string, run: Feature["run"]): Feature => ({ name, what, run });

/** Kafka's own commands, by the names that they have in Kafka's `bin/`. */
export const kafkaTools: readonly Feature[] = [
  feature("ClientCompatibilityTest", "Kafka's own test of the broker features that clients rely on.", compatibility),
  feature(
    "VerifiableProducer and -Consumer",
    "Produces 2,000 records; a group consumes each of them once.",
    verifiable,
  ),
  messageCopier,
  feature("kafka-console-producer and -consumer", "Produces 100 lines and consumes the same lines.", consoleLines),
  feature("kafka-topics", "Creates, lists, expands, describes and deletes a topic.", topics),
  feature(
    "kafka-configs",
    "Sets, describes and deletes topic configs, group configs and user quotas; describes broker configs.",
    configs,
  ),
  feature("kafka-consumer-groups", "Resets, lists, describes and deletes a group and its offsets.", groups),
  feature("kafka-share-groups", "Resets, lists, describes and deletes a share group and its offsets.", shareGroups),
  feature("kafka-transactions", "Lists, describes and aborts a transaction that blocks consumers.", transactions),
  feature(
    "kafka-reassign-partitions",
    "Removes a replica with a throttle, then runs --verify, which clears the throttle, and --list.",
    reassign,
  ),
  feature("kafka-leader-election", "Returns leadership to the preferred replica after it was killed.", elect),
  feature("kafka-log-dirs", "Reports the size of each replica.", logDirs),
  feature("kafka-delete-records", "Deletes the records below an offset.", deleteRecords),
  feature("kafka-get-offsets", "Returns the earliest, latest and max-timestamp offsets.", offsets),
];
