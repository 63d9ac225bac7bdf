import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { Scenario } from "../machine/testing/scenario.ts";
import { ReplicaWaits } from "./replica-waits-state.ts";

test("a broker's failure starts the wait of a replica that already lagged, without reading the partitions", () => {
  const scenario = new Scenario();
  for (const line of ["register 1", "register 2", "create t on=1,2", "isr t-0 to=1"]) scenario.run(line);
  const before = scenario.state;
  const waits = new ReplicaWaits();
  waits.onTakeover(before, 0);
  scenario.run("lost 2");
  const after = { ...scenario.state, partitions: new Scenario().state.partitions };
  waits.onCommitted([{ kind: "broker", broker: after.brokers.get(brokerId(2))! }], { before, after }, 7);
  expect([...waits.byBroker.get(brokerId(2))!.values()]).toMatchObject([{ partition: 0, sinceMs: 7 }]);
});
