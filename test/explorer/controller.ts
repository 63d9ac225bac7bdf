import { type BrokerEpoch, type BrokerId, brokerId, partitionEpoch, partitionIndex, type TopicId } from "#base/ids.ts";
import type { PartitionName, Registration } from "#contract/control.ts";
import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import type { LossCheck } from "#contract/loss-check.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { apply } from "../../controller/machine/apply.ts";
import { decide } from "../../controller/machine/decide.ts";
import type { Decision } from "../../controller/machine/decision.ts";
import type { Event } from "../../controller/machine/events.ts";
import { checkInvariants } from "../../controller/machine/invariants.ts";
import { recoveredChanges } from "../../controller/machine/recovered-metadata.ts";
import {
  EMPTY_STORED_STATE,
  isAlive,
  isDemoted,
  partitionOf,
  type State,
  stateOf,
  storedOf,
} from "../../controller/machine/state.ts";
import { registrationOf } from "../../controller/machine/testing/registration.ts";
import type { Bounds } from "./bounds.ts";

export const TOPIC = "explored";
export const PARTITION: PartitionName = { topicId: "1".repeat(32) as TopicId, partition: partitionIndex(0) };
/** Every row has this partition epoch, so that histories with the same outcome are one state. */
export const CURRENT_EPOCH = partitionEpoch(1);

const VERSION = { controllerEpoch: 1, sequence: 0 } as State["version"];
const CLUSTER_ID = "explorer" as State["clusterId"];
const CONFIG = { [REASSIGN_AFTER_KEY]: "0" };

export const registered = (id: BrokerId, fields: Partial<Registration>): Event => ({
  kind: "brokerRegistered",
  registration: registrationOf(id, { clusterId: CLUSTER_ID, ...fields }),
});

function run(before: State, event: Event): { state: State; answer: Decision["answer"] } {
  const { commits, answer } = decide(before, event);
  let state = before;
  for (const changes of commits) {
    checkInvariants(state, changes);
    state = apply(state, changes, VERSION);
  }
  return { state, answer };
}

function initialState({ brokers, replicas, minIsr, isFlushed }: Bounds): State {
  const ids = Array.from({ length: brokers }, (_, id) => brokerId(id));
  const config = { "min.insync.replicas": String(minIsr), ...(isFlushed === true ? { "flush.messages": "1" } : {}) };
  const sizes = { partitionCount: -1, replicationFactor: -1, config };
  const topics = [
    { name: TOPIC, assignments: [replicas.map(brokerId)], ...sizes },
    // Healing counts only the brokers that have replicas.
    { name: "other", assignments: [ids], ...sizes },
  ];
  const topicIds = [PARTITION.topicId, "2".repeat(32) as TopicId];
  const events: Event[] = [
    ...ids.map((id) => registered(id, {})),
    {
      kind: "topicsCreateRequested",
      request: { kind: "createTopics", topics, validateOnly: false },
      topicIds,
      start: 0,
    },
  ];
  const empty = stateOf({ ...EMPTY_STORED_STATE, clusterId: CLUSTER_ID }, VERSION, CONFIG);
  return events.reduce((state, event) => run(state, event).state, empty);
}

interface Transition {
  readonly to: number;
  readonly answer: Decision["answer"];
}

interface ControllerState {
  readonly state: State;
  readonly rowIndex: number;
  readonly transitions: Map<string, Transition>;
}

/**
 * The product's controller as a numbered graph, which grows on demand. Its states differ only in the explored row and
 * in the fenced and demoted brokers: after each event, every broker gets its first incarnation and broker epoch again.
 */
export class Controller {
  readonly states: ControllerState[] = [];
  readonly rows: PartitionRow[] = [];
  readonly #initial: State;
  readonly #isFlushed: boolean;
  readonly #stateIndexes = new Map<string, number>();
  readonly #rowIndexes = new Map<string, number>();

  constructor(bounds: Bounds) {
    this.#initial = initialState(bounds);
    this.#isFlushed = bounds.isFlushed === true;
    this.#indexOf(this.#initial);
  }

  brokerEpochOf(id: BrokerId): BrokerEpoch {
    return this.#initial.brokers.get(id)!.epoch;
  }

  next(from: number, event: Event): Transition {
    const { state, transitions } = this.states[from]!;
    return transitions.getOrInsertComputed(JSON.stringify(event), () => {
      const result = run(state, event);
      return { to: result.state === state ? from : this.#indexOf(result.state), answer: result.answer };
    });
  }

  /** The state after a recovery of the metadata that has found the row of the state `source`. */
  recovered(from: number, { source }: { source: number }): number {
    const changes = recoveredChanges(this.states[source]!.state, { kept: null, epoch: VERSION.controllerEpoch });
    return this.#indexOf(apply(this.states[from]!.state, changes, VERSION));
  }

  #renumbered(check: LossCheck): LossCheck {
    if (check.result !== "pending") return check;
    const awaited = check.awaited.map((one) =>
      one.brokerEpoch === undefined ? one : { ...one, brokerEpoch: this.brokerEpochOf(one.broker) },
    );
    return { ...check, awaited };
  }

  #indexOf(state: State): number {
    const { lossCheck, ...unchecked } = partitionOf(state, PARTITION)!;
    // Elections and replication do not depend on `lossCheck`. Only that of a synced topic can end a report early.
    const found =
      lossCheck === undefined || !this.#isFlushed
        ? unchecked
        : { ...unchecked, lossCheck: this.#renumbered(lossCheck) };
    const row = { ...found, partitionEpoch: CURRENT_EPOCH, ...(found.surplus && { surplusEpoch: CURRENT_EPOCH }) };
    const fields = Object.entries(row).toSorted(([a], [b]) => a.localeCompare(b));
    const rowIndex = this.#rowIndexes.getOrInsertComputed(JSON.stringify(fields), () => this.rows.push(row) - 1);
    const alive = [...state.brokers.keys()].filter((id) => isAlive(state, id));
    const demoted = [...state.brokers.keys()].filter((id) => isDemoted(state, id));
    return this.#stateIndexes.getOrInsertComputed(`${rowIndex} ${alive.join()} ${demoted.join()}`, () => {
      const stored = storedOf(this.#initial);
      const brokers = stored.brokers.map((broker) => {
        const { demotion } = state.brokers.get(broker.id)!;
        return { ...broker, isFenced: !alive.includes(broker.id), ...(demotion && { demotion }) };
      });
      const partitions = stored.partitions.map((one) => (one.topicId === row.topicId ? row : one));
      const normalized = stateOf({ ...stored, brokers, partitions }, VERSION, CONFIG);
      return this.states.push({ state: normalized, rowIndex, transitions: new Map() }) - 1;
    });
  }
}
