import { afterAll, beforeAll, describe, expect, jest, test } from "@jest/globals";
import { Consumer, stringDeserializers } from "@platformatic/kafka";
import type { CommandResult } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { committedOffsets } from "../harness/clients/admin-offsets.ts";
import { type Consumer as ClassicConsumer, Kafka, logLevel } from "../harness/clients/kafkajs.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { partitionFor } from "../../broker/groups/coordinator.ts";
import { withAdmin } from "../harness/clients/with-admin.ts";
import { LiveSite } from "../harness/live-site.ts";

jest.setTimeout(180_000);

const TOPIC = "orders";
const GROUP = "shop";
const PARTITIONS = 6;

/** What `groups show` prints as JSON. */
interface Shown {
  readonly state: string;
  readonly members: readonly { id: string }[];
  readonly partitions: readonly { topic: string; committed: string; end: string; lag: string; member: string }[];
}

/** Records that members of a group were given, and who had each partition last. */
class Seen {
  readonly #places = new Set<string>();
  readonly owners = new Map<number, string>();

  add(partition: number, offset: string, owner: string): void {
    this.#places.add(`${partition}/${offset}`);
    this.owners.set(partition, owner);
  }

  get records(): number {
    return this.#places.size;
  }
}

describe("a consumer group of a real client", () => {
  const site = new LiveSite();
  const seen = new Seen();
  const consumers: ClassicConsumer[] = [];
  let kafka: Kafka;
  let written = 0;

  const write = async (count: number): Promise<void> => {
    const producer = kafka.producer();
    await producer.connect();
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const messages = Array.from({ length: count }, (_, n) => ({ partition, value: `order ${n}` }));
      await producer.send({ topic: TOPIC, acks: -1, messages });
    }
    await producer.disconnect();
    written += count * PARTITIONS;
  };

  /** A member that commits what it was given four times a second. */
  const join = async (name: string): Promise<void> => {
    const consumer = kafka.consumer({ groupId: GROUP, sessionTimeout: 10_000, heartbeatInterval: 250 });
    await consumer.connect();
    await consumer.subscribe({ topic: TOPIC, fromBeginning: true });
    await consumer.run({
      autoCommitInterval: 250,
      eachMessage: async ({ partition, message }) => seen.add(partition, message.offset, name),
    });
    consumers.push(consumer);
  };

  const committed = async (): Promise<number> => {
    const [topic] = await withAdmin(kafka, (admin) => committedOffsets(admin, { groupId: GROUP, topics: [TOPIC] }));
    return (topic?.partitions ?? []).reduce((sum, { offset }) => sum + Math.max(0, Number(offset)), 0);
  };

  beforeAll(async () => {
    await site.started("--brokers", "3");
    const brokers = site.clusterFile().brokers.map((broker) => broker.kafka);
    const retry = { initialRetryTime: 100, maxRetryTime: 1000, retries: 100 };
    kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, requestTimeout: 5000, retry });
    await withAdmin(kafka, (admin) =>
      admin.createTopics({ topics: [{ topic: TOPIC, numPartitions: PARTITIONS, replicationFactor: 3 }] }),
    );
  });

  afterAll(async () => {
    await Promise.all(consumers.map((consumer) => consumer.disconnect()));
    await site.dispose();
  });

  test("shares the partitions among its members, and every record is given to some of them", async () => {
    await join("a");
    await write(50);
    await until(async () => seen.records === written);
    await join("b");
    await until(async () => {
      await write(1);
      return new Set(seen.owners.values()).size === 2;
    });
    await until(async () => seen.records === written);
    expect(new Set(seen.owners.keys()).size).toBe(PARTITIONS);
  });

  test("goes on after its coordinator was killed: no commit is lost, no record skipped", async () => {
    await until(async () => (await committed()) === written);
    const coordinator = await site.leaderOf(OFFSETS_TOPIC, partitionFor(GROUP, 50));
    site.killBroker(coordinator);
    expect(await committed()).toBe(written);
    await write(50);
    await until(async () => seen.records === written);
    await until(async () => (await committed()) === written);
  });

  const groups = (...args: string[]): Promise<CommandResult> => site.told("groups", ...args);
  const json = <T>(...args: string[]): Promise<T> => site.json<T>("groups", ...args);

  /**
   * The group once it is stable with as many members as there are: after its coordinator died a client may join once
   * more, whenever it notices, and its former self counts until its session ends.
   */
  const settled = async (): Promise<Shown> => {
    for (;;) {
      const shown = await json<Shown>("show", GROUP);
      if (shown.state === "Stable" && shown.members.length === consumers.length) return shown;
    }
  };

  test("is shown by the command, with its members and without lag", async () => {
    const listed = /^GROUP +STATE +TYPE +KIND\nshop +Stable +consumer +classic\n$/;
    await until(async () => listed.test((await groups("list")).out));
    const shown = await settled();
    expect(shown.members).toHaveLength(2);
    expect(shown.partitions).toHaveLength(PARTITIONS);
    for (const { topic, committed: at, end, lag, member } of shown.partitions) {
      expect({ topic, at, lag }).toEqual({ topic: TOPIC, at: end, lag: "0" });
      expect(shown.members.map(({ id }) => id)).toContain(member);
    }
  });

  test("keeps its offsets while it has members; then they can be reset, and it can be deleted", async () => {
    const refused = await groups("reset", GROUP, "--topic", TOPIC, "--to", "beginning");
    expect(refused).toEqual({ code: 1, out: "", err: "tidemark: group shop has members; stop its consumers first\n" });
    expect((await groups("delete", GROUP)).err).toBe("tidemark: group shop has members; stop its consumers first\n");
    await Promise.all(consumers.splice(0).map((consumer) => consumer.disconnect()));
    await until(async () => (await json<Shown>("show", GROUP)).members.length === 0);
    await json("reset", GROUP, "--topic", TOPIC, "--to", "beginning", "--dry-run");
    expect(await committed()).toBe(written);
    const changes = await json("reset", GROUP, "--topic", TOPIC, "--partition", "2", "--to", "-5");
    expect(changes).toEqual([
      { topic: TOPIC, partition: 2, before: `${written / PARTITIONS}`, after: `${written / PARTITIONS - 5}` },
    ]);
    expect(await committed()).toBe(written - 5);
    await json("reset", GROUP, "--topic", TOPIC, "--to", "2020-01-01");
    expect(await committed()).toBe(0);
    expect(await groups("delete", GROUP)).toEqual({ code: 0, out: "group shop is deleted\n", err: "" });
    expect((await groups("show", GROUP)).err).toMatch(/^tidemark: group shop does not exist; /);
    expect((await groups("reset", GROUP, "--topic", "none", "--to", "end")).err).toBe(
      `tidemark: topic none does not exist; see \`tidemark topics list --data ${site.folder}\`\n`,
    );
  });

  test("of KIP-848 is shown, reset and deleted by the same commands", async () => {
    const NEW = "new";
    const consumer = new Consumer({
      clientId: "e2e",
      groupId: NEW,
      groupProtocol: "consumer",
      bootstrapBrokers: site.clusterFile().brokers.map((broker) => broker.kafka),
      deserializers: stringDeserializers,
    });
    const stream = await consumer.consume({ topics: [TOPIC], mode: "earliest", autocommit: 100 });
    stream.resume();
    const isSettled = ({ partitions }: Shown): boolean =>
      partitions.length === PARTITIONS && partitions.every(({ lag }) => lag === "0");
    await until(async () => isSettled(await json<Shown>("show", NEW)));
    expect(await json<Shown>("show", NEW)).toMatchObject({ kind: "consumer", state: "Stable", members: [{}] });
    expect(await json("list")).toContainEqual({ id: NEW, state: "Stable", protocolType: "consumer", kind: "consumer" });
    expect((await groups("delete", NEW)).err).toBe("tidemark: group new has members; stop its consumers first\n");
    await consumer.close(true);
    await json("reset", NEW, "--topic", TOPIC, "--to", "beginning");
    expect((await json<Shown>("show", NEW)).partitions[0]?.committed).toBe("0");
    expect(await groups("delete", NEW)).toEqual({ code: 0, out: "group new is deleted\n", err: "" });
  });
});
