import { expect, test } from "@jest/globals";
import { type Incarnation, NO_BROKER } from "#base/ids.ts";
import type { Registration } from "#contract/control.ts";
import type { WaitReason } from "#contract/election-wait.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { apply } from "./apply.ts";
import type { Change } from "./changes.ts";
import { decide } from "./decide.ts";
import type { Event } from "./events.ts";
import { checkInvariants } from "./invariants.ts";
import { partitionOf, type State } from "./state.ts";
import { records } from "./testing/logs.ts";
import { stateWith } from "./testing/partition-state.ts";
import { registrationOf } from "./testing/registration.ts";
import { ids, rowWith } from "./testing/rows.ts";

/** A stopped cluster of version 0.1.0, whose broker rows list no abilities. Broker 3 never returns. */
class StoppedCluster {
  readonly #stored = rowWith({ leader: NO_BROKER, isr: [], elr: ids(1, 2, 3) });
  #state: State;

  constructor() {
    const state = stateWith(this.#stored, { alive: [] });
    const rows = Array.from(
      state.brokers.values(),
      ({ abilities: _, ...broker }): Change => ({ kind: "broker", broker }),
    );
    this.#state = apply(state, rows, state.version);
  }

  get row(): PartitionRow {
    return partitionOf(this.#state, this.#stored)!;
  }

  /** Starts the current version in the directory of a process that has left no record of its incarnation. */
  start(id: number, different: Partial<Registration> = {}): void {
    const process = { incarnation: `${id}b` as Incarnation, predecessors: [{ incarnation: null }], ...different };
    this.#run({ kind: "brokerRegistered", registration: registrationOf(id, process) });
    this.#run({ kind: "circumstancesChanged" });
  }

  /** Broker 2 has more records than broker 1. */
  compareLogs(expired: WaitReason | null): void {
    const ends = ids(1, 2).map((broker) => ({
      ...records({ epoch: 0, end: 10 * broker, highWatermark: 10 }),
      broker,
      brokerEpoch: this.#state.brokers.get(broker)!.epoch,
    }));
    this.#run({ kind: "logEndsReported", partition: { ...this.#stored, ends }, expired });
  }

  #run(event: Event): void {
    for (const changes of decide(this.#state, event).commits) {
      checkInvariants(this.#state, changes);
      this.#state = apply(this.#state, changes, this.#state.version);
    }
  }
}

test("a broker that has stopped cleanly leads as soon as it registers", () => {
  const cluster = new StoppedCluster();
  cluster.start(1, { cleanStopOf: registrationOf(1).incarnation });
  expect(cluster.row).toMatchObject({ leader: 1, elr: [2, 3] });
});

test.each<[string, Partial<Registration>, WaitReason]>([
  ["were killed", {}, "UncleanShutdown"],
  ["have lost power", { bootId: "boot-2" }, "EligibleReplicaDown"],
])("of brokers that %s, the best log leads when the wait for the absent one expires", (_, different, reason) => {
  const cluster = new StoppedCluster();
  for (const id of [1, 2]) cluster.start(id, different);
  cluster.compareLogs(null);
  expect(cluster.row.leader).toBe(NO_BROKER);
  cluster.compareLogs(reason);
  expect(cluster.row).toMatchObject({ leader: 2, lossyEpoch: cluster.row.leaderEpoch });
});
