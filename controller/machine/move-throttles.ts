import type { AdminRequest } from "#contract/admin-calls.ts";
import { LEADER_RATE_KEY } from "#contract/throttles.ts";
import type { Change } from "./changes.ts";
import { rowChanges } from "./next-row/next-row.ts";
import { partitionsWhere, type State } from "./state.ts";

type Resource = Extract<AdminRequest, { kind: "alterConfigs" }>["resources"][number];

/**
 * Whether the request is `UNSET_THROTTLE_COMMAND`. Kafka's `kafka-reassign-partitions --verify` deletes the key of each
 * broker instead, so it does not end the throttle of another tool's reassignment.
 */
export const unsetsThrottle = ({ kind, name, changes, keepsMoveThrottles }: Resource): boolean =>
  keepsMoveThrottles !== true &&
  kind === "broker" &&
  name === "" &&
  changes.some(({ key, operation }) => key === LEADER_RATE_KEY && operation === "delete");

/** Ends the throttles of all running reassignments. */
export const withoutMoveThrottles = (state: State): Change[] =>
  partitionsWhere(state, (row) => row.moveThrottle !== undefined).flatMap(({ row }) =>
    rowChanges(state, row, { draft: { ...row, moveThrottle: undefined } }),
  );
