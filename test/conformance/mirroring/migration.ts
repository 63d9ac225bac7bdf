/* The steps of docs/how-to/migration.md, from a Kafka with SCRAM and ACLs that restarts in between. */
import assert from "node:assert/strict";
import kafkajs, { Kafka } from "kafkajs";
import { Run } from "#testing/tidemark.ts";
import { type Cluster, securityOf } from "../../harness/clients/cluster.ts";
import { consume, offsetOf, type Stored, writeTransactions } from "./clients.ts";
import { MirrorProcess, print } from "./mirror-process.ts";
import { allow, CLIENT, type SecuredSource, SHOP, startSecuredSource } from "./secured-source.ts";
import { ADMIN, type Setup } from "./setup.ts";

const topic = "orders";
const AUDIT = "orders-audit";
const BILLING = { groupId: "billing", topic };
const TOPICS = ["TOPIC", "orders*"] as const;
const GROUP = ["GROUP", BILLING.groupId] as const;
const WRITE_GRANT = allow("shop", "WRITE", TOPICS);
const ACLS = [
  // Only what the page lists.
  allow("mirror", "READ", TOPICS),
  allow("mirror", "DESCRIBE_CONFIGS", TOPICS),
  allow("mirror", "DESCRIBE", GROUP),
  allow("mirror", "DESCRIBE", ["CLUSTER", "kafka-cluster"]),
  WRITE_GRANT,
  allow("shop", "WRITE", ["TRANSACTIONAL_ID", "orders*"]),
  allow("shop", "READ", TOPICS),
  allow("shop", "READ", GROUP),
  { ...allow("shop", "WRITE", ["TOPIC", AUDIT]), permissionType: kafkajs.AclPermissionTypes.DENY },
];

class Migration {
  readonly #source: SecuredSource;
  readonly #cluster: Cluster;
  /** The application on Tidemark. All its ACLs there are copies. */
  readonly #shop: Kafka;
  readonly #options: readonly string[];
  readonly #committed: Stored[] = [];
  #consumed = 0;

  constructor(source: SecuredSource, cluster: Cluster) {
    this.#source = source;
    this.#cluster = cluster;
    const { ssl } = securityOf(cluster.loginsOf(ADMIN)!.admin);
    this.#shop = new Kafka({ ...CLIENT, brokers: cluster.bootstrap.split(","), ssl, sasl: SHOP });
    this.#options = [...source.options, "--topics", "orders*", "--acls"];
  }

  async start(): Promise<MirrorProcess> {
    const { node, shop, passwordFile } = this.#source;
    await node.admin.createAcls({ acl: ACLS });
    const audit = { topic: AUDIT, numPartitions: 1, configEntries: [{ name: "retention.ms", value: "-1" }] };
    await node.admin.createTopics({ topics: [{ topic, numPartitions: 3 }, audit], timeout: 30_000 });
    await this.#cluster.command("users", "create", SHOP.username, "--password-file", passwordFile);
    await this.#write(shop);
    await this.#consume(shop);
    const check = new Run(["mirror", "check", ...this.#options]);
    assert.equal(await check.exit(), 0, check.output);
    await assert.rejects(this.#mirror("verify", "--timeout", "1"), /Differences:.*topic orders-audit/s);
    const mirror = await MirrorProcess.start(this.#cluster, this.#options);
    await this.#untilVerified();
    print("verify rejects an empty target, and accepts the first copy");
    return mirror;
  }

  async restartSource(): Promise<void> {
    await this.#source.restart();
    await this.#write(this.#source.shop);
    await this.#untilVerified();
    print("the mirror continues after a full restart of the source");
  }

  async moveGroup(): Promise<void> {
    await this.#consume(this.#source.shop);
    await this.#mirror("wait-group", BILLING.groupId);
    await this.#consume(this.#shop);
    print("after wait-group, the group continues on Tidemark");
  }

  async returnGroup(): Promise<void> {
    const { node, shop } = this.#source;
    const before = await offsetOf(node.admin, BILLING);
    await assert.rejects(this.#mirror("return-group", BILLING.groupId, "--execute"), /Read/);
    await node.admin.createAcls({ acl: [allow("mirror", "READ", GROUP)] });
    await this.#mirror("return-group", BILLING.groupId);
    assert.equal(await offsetOf(node.admin, BILLING), before, "a preview changes nothing");
    await this.#mirror("return-group", BILLING.groupId, "--execute");
    await this.#consume(shop);
    print("after return-group, the group continues on Kafka");
  }

  async promote(): Promise<void> {
    const { node, shop } = this.#source;
    await this.#write(shop);
    await node.admin.deleteAcls({ filters: [WRITE_GRANT] });
    await this.#cluster.command("mirror", "promote", "--all", "--yes");
    await this.#write(this.#shop);
    await this.#consume(this.#shop, this.#committed.length - this.#consumed);
    await assert.rejects(sendOne(this.#shop, AUDIT), { type: "TOPIC_AUTHORIZATION_FAILED" });
    await this.#mirror("verify", "--full");
    print(`promoted; the group has read ${this.#consumed} records once each, and the Deny ACL applies`);
    await sendOne(node.kafka, AUDIT);
    await assert.rejects(this.#mirror("verify"), /WrittenAfterPromotion\s+records orders-audit/);
    print("verify reports a record that was written to Kafka after the promotion");
  }

  #mirror(...args: readonly string[]): Promise<string[]> {
    return this.#cluster.command("mirror", ...args, ...this.#options);
  }

  async #untilVerified(): Promise<void> {
    await this.#mirror("verify", "--full", "--timeout", "120");
    const copied = (await this.#cluster.records(topic)).map(({ offset, value }) => ({ offset, value }));
    assert.deepEqual(copied, this.#committed);
  }

  async #write(kafka: Kafka): Promise<void> {
    this.#committed.push(...(await writeTransactions(kafka, { topic, prefix: `${this.#committed.length}`, size: 50 })));
  }

  /** Wherever the group runs, it must get exactly the next records. */
  async #consume(kafka: Kafka, count = 35): Promise<void> {
    const expected = this.#committed.slice(this.#consumed, this.#consumed + count);
    this.#consumed += count;
    assert.deepEqual(await consume(kafka, BILLING, count), expected);
  }
}

async function sendOne(kafka: Kafka, to: string): Promise<void> {
  const producer = kafka.producer();
  await producer.connect();
  try {
    await producer.send({ topic: to, messages: [{ value: "late" }] });
  } finally {
    await producer.disconnect();
  }
}

export async function migrate(setup: Setup, { hasZooKeeper }: { hasZooKeeper: boolean }): Promise<void> {
  const [started] = await Promise.all([startSecuredSource(setup, hasZooKeeper), setup.cluster.start()]);
  await using source = started;
  const migration = new Migration(source, setup.cluster);
  const mirror = await migration.start();
  await migration.restartSource();
  await migration.moveGroup();
  await migration.returnGroup();
  await migration.moveGroup();
  await migration.promote();
  await mirror.kill();
}
