import { expect, test } from "@jest/globals";
import { type Incarnation, topicId } from "#base/ids.ts";
import { TRANSACTIONS } from "#contract/abilities.ts";
import type { Registration } from "#contract/control.ts";
import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { apply } from "./apply.ts";
import { decide } from "./decide.ts";
import type { EventResult } from "./decision.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, snapshotRows, type State, stateOf } from "./state.ts";
import { registrationOf } from "./testing/registration.ts";
import { problemOfTransactions } from "./transactions.ts";

const topic = { topicId: topicId("1".repeat(32)), name: TRANSACTIONS_TOPIC, config: {}, partitionCount: 1 };
const NEW = { abilities: [TRANSACTIONS] };

class Machine {
  state: State = stateOf(EMPTY_STORED_STATE, FIRST_VERSION, {});

  register(id: number, different: Partial<Registration>): EventResult {
    const { commits, answer } = decide(this.state, {
      kind: "brokerRegistered",
      registration: registrationOf(id, different),
    });
    for (const changes of commits) this.state = apply(this.state, changes, FIRST_VERSION);
    return answer;
  }

  get told(): (readonly string[] | undefined)[] {
    return snapshotRows(this.state).brokers.map(({ abilities }) => abilities);
  }
}

test("there are no transactions while a broker of an earlier version is in the cluster, dead or alive", () => {
  const machine = new Machine();
  machine.register(1, NEW);
  machine.register(2, { abilities: [] });
  expect(problemOfTransactions(machine.state, TRANSACTIONS_TOPIC)?.errorMessage).toContain("Broker 2");
  expect(problemOfTransactions(machine.state, "orders")).toBeNull();
  machine.register(2, { ...NEW, incarnation: "2b" as Incarnation });
  expect(problemOfTransactions(machine.state, TRANSACTIONS_TOPIC)).toBeNull();
});

test("once there are some, no broker of an earlier version joins", () => {
  const machine = new Machine();
  machine.register(1, NEW);
  machine.state = apply(machine.state, [{ kind: "topic", row: topic }], FIRST_VERSION);
  expect(machine.register(2, { abilities: [] })).toMatchObject({ kind: "registrationRefused", code: "WRONG_VERSION" });
  expect(machine.register(2, NEW)).toMatchObject({ kind: "registered" });
});

test("an older controller does not keep what brokers can do: the same process says it again to the next one", () => {
  const machine = new Machine();
  machine.register(1, { abilities: [] });
  expect(machine.told).toEqual([[]]);
  const epoch = machine.register(1, NEW);
  expect(epoch).toEqual(machine.register(1, NEW));
  expect(machine.told).toEqual([[TRANSACTIONS]]);
});
