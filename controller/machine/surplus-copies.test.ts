import { expect, test } from "@jest/globals";
import { partitionGuard } from "./healing-guards.ts";
import { storedOf } from "./state.ts";
import { Scenario } from "./testing/scenario.ts";

/** A cancellation waits for broker 2, so broker 3 is a surplus replica. */
function cancelled() {
  const scenario = new Scenario();
  const setup = ["register 1", "register 2", "register 3", "create t on=1,2 min.insync.replicas=2"];
  for (const command of [...setup, "reassign t-0=1,2,3", "isr t-0 to=1,3", "reassign t-0="]) scenario.run(command);
  return { state: scenario.state, row: storedOf(scenario.state).partitions[0]! };
}

test("a waiting cancellation does not block healing", () => {
  const { state, row } = cancelled();
  expect([row.removing, partitionGuard(state, row)]).toEqual([[3], null]);
});
