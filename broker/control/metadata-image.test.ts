import { describe, expect, test } from "@jest/globals";
import type { BrokerId, PartitionIndex, TopicId } from "#base/ids.ts";
import type { BackupRow } from "#contract/backup.ts";
import { isNewer, type MetadataRows, type MetadataVersion, type PartitionRow, type TopicRow } from "#contract/rows.ts";
import { COMPLETED_DELETIONS_KEPT, MetadataImage } from "./metadata-image.ts";

const none: MetadataRows = { brokers: [], topics: [], partitions: [], deletions: [], brokerConfigs: [] };
const version = (sequence: number): MetadataVersion => ({ controllerEpoch: 1, sequence }) as MetadataVersion;
const id = (digit: string): TopicId => digit.repeat(32) as TopicId;
const topic = (digit: string, name: string): TopicRow => ({ topicId: id(digit), name, config: {}, partitionCount: 1 });
const partition = (digit: string, partitionEpoch: number, leader = 1): PartitionRow =>
  ({
    topicId: id(digit),
    partition: 0,
    replicas: [1, 2],
    adding: [],
    removing: [],
    removed: [],
    leader,
    leaderEpoch: 0,
    partitionEpoch,
    isr: [1, 2],
    elr: [],
    lost: [],
    minIsr: 1,
    synced: false,
  }) as unknown as PartitionRow;

describe("metadata image", () => {
  test("the unfenced broker with the lowest id does not depend on the order of the rows", () => {
    const image = new MetadataImage();
    const brokers = [3, 1, 2].map((one) => ({ id: one, isFenced: one === 1 })) as unknown as MetadataRows["brokers"];
    image.applySnapshot({ ...none, brokers }, version(1));
    expect(image.coordinatingBroker).toBe(2);
  });

  test.each([true, false])("the copy for a recovery has healsByDefault: %s", (healsByDefault) => {
    const image = new MetadataImage();
    image.applySnapshot({ ...none, healsByDefault }, version(1));
    image.applyDelta(none, version(2));
    expect(image.snapshot().healsByDefault).toBe(healsByDefault);
  });

  test.each([
    ["the start of backup", { backup: { isEnabled: true } as BackupRow }],
    ["the first topic", { topics: [topic("a", "t")] }],
  ])("%s ends a pending restore", (_, rows) => {
    const image = new MetadataImage();
    image.applySnapshot({ ...none, restore: { phase: "resolving" } }, version(1));
    image.applyDelta({ ...none, ...rows }, version(2));
    expect(image.restore).toBeNull();
  });

  test("a partition row replaces an older one and an older one changes nothing", () => {
    const image = new MetadataImage();
    image.applySnapshot({ ...none, topics: [topic("a", "t")], partitions: [partition("a", 3)] }, version(1));
    const stale = image.applyDelta({ ...none, partitions: [partition("a", 2, 2)] }, version(2));
    expect(stale.rows.partitions).toEqual([]);
    const fresh = image.applyDelta({ ...none, partitions: [partition("a", 4, 2)] }, version(3));
    expect(fresh.rows.partitions).toHaveLength(1);
    expect(image.partition(id("a"), 0 as PartitionIndex)?.leader).toBe(2);
    expect(image.version).toEqual(version(3));
  });

  test("a topic that a snapshot does not mention is named, not deleted", () => {
    const image = new MetadataImage();
    image.applySnapshot({ ...none, topics: [topic("a", "t"), topic("b", "u")] }, version(1));
    const change = image.applySnapshot({ ...none, topics: [topic("b", "u")] }, version(9));
    expect(change.unmentioned.map((one) => one.name)).toEqual(["t"]);
    expect(image.isDeleted(id("a"))).toBe(false);
    expect(image.topicByName("t")).toBeUndefined();
  });

  test("a partition that a snapshot of its topic does not mention leaves the image, its data is another matter", () => {
    const image = new MetadataImage();
    const second = { ...partition("a", 1), partition: 1 as PartitionIndex };
    const both = [partition("a", 1), second];
    image.applySnapshot({ ...none, topics: [topic("a", "t")], partitions: both }, version(1));
    image.applySnapshot({ ...none, topics: [topic("a", "t")], partitions: [partition("a", 9)] }, version(9));
    expect(image.partitions(id("a")).map((row) => row.partitionEpoch)).toEqual([9]);
    expect(image.partition(id("a"), 1 as PartitionIndex)).toBeUndefined();
    expect(image.snapshot().partitions).toHaveLength(1);
  });

  test("a deleted topic does not come back with a late row, and its name is free for another", () => {
    const image = new MetadataImage();
    image.applySnapshot({ ...none, topics: [topic("a", "t")], partitions: [partition("a", 1)] }, version(1));
    const waitingFor = [1 as BrokerId];
    image.applyDelta({ ...none, deletions: [{ topicId: id("a"), name: "t", waitingFor }] }, version(2));
    image.applyDelta({ ...none, topics: [topic("a", "t")], partitions: [partition("a", 7)] }, version(3));
    expect(image.topicByName("t")).toBeUndefined();
    expect(image.partitions(id("a"))).toEqual([]);
    image.applyDelta({ ...none, topics: [topic("c", "t")], partitions: [partition("c", 1)] }, version(4));
    expect(image.topicByName("t")?.topicId).toBe(id("c"));
  });

  test("old deletions are forgotten, unless they wait for a broker or a purge", () => {
    const image = new MetadataImage();
    const deletion = (name: string) => ({ topicId: id(name), name, waitingFor: [] });
    const pending = [
      { ...deletion("a"), waitingFor: [1 as BrokerId] },
      { ...deletion("b"), purges: ["g"] },
    ];
    const completed = Array.from({ length: COMPLETED_DELETIONS_KEPT + 1 }, (_, n) => deletion(`t${n}t`));
    image.applyDelta({ ...none, deletions: [...pending, ...completed] }, version(1));
    expect(image.isDeleted(completed[0]!.topicId)).toBe(true);
    image.applyDelta(none, version(2));
    expect(image.snapshot().deletions).toEqual([...pending, ...completed.slice(1)]);
  });

  test("a broker that left the cluster is forgotten, and its id is free for another", () => {
    const image = new MetadataImage();
    const broker = (epoch: number) => ({ id: 4, epoch, isFenced: false }) as unknown as MetadataRows["brokers"][number];
    image.applySnapshot(
      { ...none, brokers: [broker(7)], brokerConfigs: [{ broker: "4", config: { a: "1" } }] },
      version(1),
    );
    image.applyDelta({ ...none, removedBrokers: [4 as BrokerId] }, version(2));
    expect(image.brokers()).toEqual([]);
    expect(image.brokerConfig("4")).toEqual({});
    image.applyDelta({ ...none, removedBrokers: [4 as BrokerId], brokers: [broker(9)] }, version(3));
    expect(image.broker(4 as BrokerId)?.epoch).toBe(9);
  });

  test("versions are ordered by controller epoch first", () => {
    const later = { controllerEpoch: 2, sequence: 1 } as MetadataVersion;
    expect(isNewer(later, version(99))).toBe(true);
    expect(isNewer(version(99), later)).toBe(false);
    expect(isNewer(version(1), version(1))).toBe(false);
  });

  test("keeps quotas that a snapshot says nothing of, and none besides those that it names", () => {
    const image = new MetadataImage();
    image.applySnapshot(none, version(1));
    expect([image.quotas.size, image.snapshot().quotas]).toEqual([0, undefined]);
    const row = (user: string, rate?: number) => ({
      entity: { user },
      values: rate === undefined ? {} : { producer_byte_rate: rate },
    });
    image.applySnapshot({ ...none, quotas: [row("alice", 1), row("bob", 2)] }, version(2));
    image.applySnapshot(none, version(3));
    image.applyDelta({ ...none, quotas: [row("bob"), row("alice", 3)] }, version(4));
    expect([...image.quotas.values()]).toEqual([row("alice", 3)]);
    image.applySnapshot({ ...none, quotas: [] }, version(5));
    expect(image.snapshot().quotas).toEqual([]);
  });

  test("keeps users that a snapshot says nothing of, and none besides those that it names", () => {
    const image = new MetadataImage();
    image.applySnapshot(none, version(1));
    expect([image.security, image.snapshot().security]).toEqual([null, undefined]);
    const user = (name: string) => ({ name, verifiers: {} });
    const told = (users: string[]) => ({ ...none, security: { decoyKey: "d", users: users.map(user), acls: [] } });
    image.applySnapshot(told(["alice", "bob"]), version(2));
    image.applySnapshot(none, version(3));
    expect([...image.security!.users.keys()]).toEqual(["alice", "bob"]);
    image.applyDelta(
      { ...told(["carol"]), security: { ...told(["carol"]).security, removedUsers: ["bob"] } },
      version(4),
    );
    expect([...image.security!.users.keys()]).toEqual(["alice", "carol"]);
    image.applySnapshot(told(["bob"]), version(5));
    expect(image.snapshot().security?.users).toEqual([user("bob")]);
  });
});
