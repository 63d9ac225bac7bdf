import { expect, test } from "@jest/globals";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { Deadlines } from "../replication/deadlines.ts";
import { StalledProducers } from "./stalled-producers.ts";

const OFFSETS_TOPIC = "__consumer_offsets";
const PRODUCER_ID = 7;
const NEVER = Infinity;

/** One producer, whose groups are all in one partition. */
class Scenario {
  readonly #clock = new FakeClock();
  readonly #row = { leader: 1, leaderEpoch: 0 };
  readonly stalled = new StalledProducers({
    deadlines: new Deadlines(this.#clock),
    logger: silent,
    offsetsTopic: { name: OFFSETS_TOPIC, rowOf: () => this.#row },
  });
  #isClosed = false;
  readonly #connection = { stallLimit: null, remote: "client", close: () => void (this.#isClosed = true) };

  start() {
    this.stalled.onStarted(PRODUCER_ID);
    return this;
  }

  addOffsets(groupId = "billing") {
    this.#isClosed = false;
    this.stalled.onOffsetsAdded(this.#connection, { producerId: PRODUCER_ID, groupId, partition: 0 });
    return this;
  }

  verify(topic: string = OFFSETS_TOPIC) {
    this.stalled.onVerification(PRODUCER_ID, [{ topic, partition: 0 }]);
    return this;
  }

  end() {
    this.stalled.onTransactionEnded(PRODUCER_ID);
    return this;
  }

  elect(leader = 2) {
    this.#row.leader = leader;
    this.#row.leaderEpoch++;
    return this;
  }

  async secondsUntilDisconnected() {
    for (let tenths = 1; tenths <= 200; tenths++) {
      await this.#clock.advance(100);
      if (this.#isClosed) return Math.floor(tenths / 10);
    }
    return NEVER;
  }
}

const afterOneTransaction = () => new Scenario().start().addOffsets().verify().end();

test.each<[string, (scenario: Scenario) => Scenario]>([
  ["is slow to commit", (it) => it.addOffsets().verify()],
  ["adds offsets twice in a transaction", (it) => it.addOffsets().verify().addOffsets()],
  ["adds offsets of a second group", (it) => it.addOffsets().verify().addOffsets("other")],
  ["finds the new coordinator itself", (it) => it.elect().addOffsets().verify()],
  ["is idle during an election", (it) => it.elect()],
])("a producer that %s stays connected", async (_, steps) => {
  expect(await steps(afterOneTransaction()).secondsUntilDisconnected()).toBe(NEVER);
});

test.each<[string, number, (scenario: Scenario) => Scenario]>([
  ["does not reach a new coordinator", 1, (it) => it.elect().addOffsets()],
  ["reaches only the leader of another topic", 1, (it) => it.elect().addOffsets().verify("orders")],
  ["adds offsets again after an election", 1, (it) => it.addOffsets().verify().elect().addOffsets()],
  ["has aborted without reaching the new coordinator", 1, (it) => it.elect().addOffsets().end().addOffsets()],
  ["is already waiting at the election", 2, (it) => it.addOffsets().elect()],
  ["does not reach an unchanged coordinator", 10, (it) => it.addOffsets()],
  ["has restarted since the election", 10, (it) => it.elect().start().addOffsets()],
  ["loses its coordinator after the verification", 11, (it) => it.addOffsets().verify().elect()],
])("a silent producer that %s is disconnected after %d s", async (_, seconds, steps) => {
  expect(await steps(afterOneTransaction()).secondsUntilDisconnected()).toBe(seconds);
});

test("a producer is not disconnected before its group has a coordinator again", async () => {
  const scenario = afterOneTransaction().elect(-1).addOffsets();
  expect(await scenario.secondsUntilDisconnected()).toBe(NEVER);
  expect(await scenario.elect().secondsUntilDisconnected()).toBeLessThan(NEVER);
});

test("an election in a long transaction causes only one disconnection", async () => {
  const scenario = afterOneTransaction().addOffsets().verify().elect().addOffsets();
  expect(await scenario.secondsUntilDisconnected()).toBe(1);
  expect(await scenario.addOffsets().secondsUntilDisconnected()).toBe(NEVER);
});

test("each group of a producer has its own cached coordinator", async () => {
  const scenario = afterOneTransaction().addOffsets("other").verify().end().elect();
  expect(await scenario.addOffsets().verify().addOffsets("other").secondsUntilDisconnected()).toBe(1);
});

test("a producer that started at another transaction coordinator may have cached any broker", async () => {
  expect(await new Scenario().addOffsets().secondsUntilDisconnected()).toBe(1);
});

test("beyond the limits, the oldest producer and the oldest group count as unknown", async () => {
  const manyProducers = afterOneTransaction();
  for (let other = 1; other <= 10_000; other++) manyProducers.stalled.onStarted(PRODUCER_ID + other);
  expect(await manyProducers.addOffsets().secondsUntilDisconnected()).toBe(1);

  const manyGroups = afterOneTransaction();
  for (let other = 1; other <= 16; other++) manyGroups.addOffsets(`group-${other}`).verify().end();
  expect(await manyGroups.addOffsets().secondsUntilDisconnected()).toBe(1);
});
