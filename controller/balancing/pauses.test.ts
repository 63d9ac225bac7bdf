import { expect, test } from "@jest/globals";
import { DEFAULT_MOVE_OPTIONS } from "#contract/balancing.ts";
import { partitionGuard } from "../machine/healing-guards.ts";
import { allPartitions } from "../machine/state.ts";
import { Scenario } from "../machine/testing/scenario.ts";
import { clusterPause, partitionPause } from "./pauses.ts";

test("balancing pauses during the restore of a cluster", () => {
  const { state } = new Scenario();
  const circumstances = { options: DEFAULT_MOVE_OPTIONS, hasOtherMoves: false, hasSession: () => true };
  expect(clusterPause(state, circumstances)).toBeNull();
  expect(clusterPause({ ...state, restore: { phase: "awaitingBrokers" } }, circumstances)).toContain("restore");
});

test("balancing pauses during the restore of a topic, and healing skips that topic", () => {
  const scenario = new Scenario();
  for (const line of ["register 1", "create t on=1"]) scenario.run(line);
  const { state } = scenario;
  const { topic, row } = [...allPartitions(state)][0]!;
  expect([partitionPause(state), partitionGuard(state, row)]).toEqual([null, null]);
  Object.assign(topic, { restore: {} });
  expect([partitionPause(state), partitionGuard(state, row)]).toEqual([
    "a topic is being restored",
    "RestoreInProgress",
  ]);
});
