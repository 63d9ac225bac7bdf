import { expect, test } from "@jest/globals";
import type { Offset, PartitionIndex } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { FakeStateStore } from "../../groups/share/testing/fake-state-store.ts";
import { seededRandom } from "../../storage/testing/log-fixture.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { idOf, TestBroker } from "../../testing/test-broker.ts";
import type { TestClient } from "../../testing/test-client.ts";
import { shareFetch } from "#protocol/apis/78-share-fetch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";

const [PARTITIONS, MEMBERS, STEPS, SEEDS] = [4, 4, 80, 8];
const [ACCEPT, RELEASE] = [1, 2];

interface Given {
  readonly partition: number;
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
}

/** Members that fetch from all partitions of one topic, and give back some of what they get. */
class Group {
  readonly broker: TestBroker;
  readonly replicas: readonly FakeReplica[];
  readonly clients: readonly TestClient[];
  readonly #pick: (below: number) => number;
  readonly #epochs = Array<number>(MEMBERS).fill(0);
  readonly #given = Array.from({ length: MEMBERS }, (): Given[] => []);
  /** Records that no member has, and none has finished. */
  available = 0;

  constructor(seed: number) {
    const random = seededRandom(seed);
    this.#pick = (below) => Math.floor(random.next() * below);
    const store = new FakeStateStore();
    this.broker = new TestBroker({ shareStore: store });
    this.replicas = this.broker.addTopic({ id: 1, name: "t", partitions: PARTITIONS });
    for (let partition = 0; partition < PARTITIONS; partition++) {
      store.put({ group: "g", topicId: idOf(1), partition }, { startOffset: 0 });
    }
    this.clients = Array.from({ length: MEMBERS }, () => this.broker.connect());
  }

  get isWaiting(): boolean {
    return this.clients.some(({ openCount }) => openCount > 0);
  }

  step(): void {
    const member = this.#pick(MEMBERS);
    if (this.#pick(3) === 0) this.#produce();
    else if (this.clients[member]!.openCount === 0) void this.#fetch(member);
  }

  #produce(): void {
    const replica = this.replicas[this.#pick(PARTITIONS)]!;
    // The disk answers in a later turn.
    replica.disk = this.#pick(2) === 0 ? { fails: false } : null;
    const count = 1 + this.#pick(4);
    replica.append(buildBatch(Array.from({ length: count }, () => ({ value: "v", timestamp: 1 }))));
    this.available += count;
    replica.commit();
  }

  async #fetch(member: number): Promise<void> {
    const epoch = this.#epochs[member]!++;
    const given = this.#given[member]!.splice(0);
    const topics = Array.from({ length: PARTITIONS }, (_, partitionIndex) => ({
      partitionIndex: partitionIndex as PartitionIndex,
      acknowledgementBatches: given
        .filter(({ partition }) => partition === partitionIndex)
        .map(({ firstOffset, lastOffset }) => {
          const type = this.#pick(4) === 0 ? RELEASE : ACCEPT;
          if (type === RELEASE) this.available += lastOffset - firstOffset + 1;
          return { firstOffset, lastOffset, acknowledgeTypes: [type] };
        }),
    }));
    const answer = await this.clients[member]!.request(shareFetch, 2, {
      groupId: "g",
      memberId: `m${member}`,
      shareSessionEpoch: epoch,
      maxWaitMs: 5000,
      minBytes: 1,
      maxBytes: 1_000_000,
      maxRecords: 1 + this.#pick(6),
      batchSize: 500,
      shareAcquireMode: this.#pick(2),
      isRenewAck: false,
      topics: [{ topicId: idOf(1), partitions: topics }],
      forgottenTopicsData: [],
    });
    for (const { partitionIndex: partition, acquiredRecords } of answer.responses.flatMap((one) => one.partitions)) {
      for (const { firstOffset, lastOffset } of acquiredRecords) {
        this.available -= lastOffset - firstOffset + 1;
        this.#given[member]!.push({ partition, firstOffset, lastOffset });
      }
    }
  }
}

test("no member of a share group waits while there are records for it", async () => {
  let waits = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const group = new Group(seed);
    for (let step = 0; step < STEPS; step++) {
      group.step();
      for (let turn = 0; turn < 5; turn++) await settle();
      if (!group.isWaiting) continue;
      waits++;
      if (group.available > 0) throw new Error(`seed ${seed}, step ${step}: ${group.available} records lie there`);
    }
  }
  expect(waits).toBeGreaterThan(SEEDS);
});
