import type { PartitionRow } from "#contract/rows.ts";
import { apply } from "../apply.ts";
import type { Change } from "../changes.ts";
import { decide } from "../decide.ts";
import { EMPTY_STORED_STATE, FIRST_VERSION, type State, stateOf } from "../state.ts";
import { registrationOf } from "./registration.ts";

/** Brokers 1 to 4 of the current version, and one topic with this row. Default: every broker is alive. */
export function stateWith(
  row: PartitionRow,
  { alive = [1, 2, 3, 4], shuttingDown = [] }: { alive?: number[] | undefined; shuttingDown?: number[] } = {},
): State {
  let state = stateOf(EMPTY_STORED_STATE, FIRST_VERSION, {});
  for (const id of [1, 2, 3, 4]) {
    const registration = registrationOf(id);
    state = apply(state, decide(state, { kind: "brokerRegistered", registration }).commits.flat(), FIRST_VERSION);
  }
  const brokers = Array.from(state.brokers.values(), (broker): Change => {
    const status = { isFenced: !alive.includes(broker.id), isShuttingDown: shuttingDown.includes(broker.id) };
    return { kind: "broker", broker: { ...broker, ...status } };
  });
  const config = { "min.insync.replicas": String(row.minIsr) };
  const topic = { topicId: row.topicId, name: "t", partitionCount: 1, config };
  return apply(state, [...brokers, { kind: "partition", row }, { kind: "topic", row: topic }], FIRST_VERSION);
}
