import { expect, test } from "@jest/globals";
import type { BrokerRecord } from "../../../controller/machine/state.ts";
import type { Facts } from "./facts.ts";
import type { RowChange } from "./invariant.ts";
import { demotionKeepsIsrFloor } from "./invariant-41-isr-floor.ts";

const demotedBroker = (id: number, isFenced: boolean) =>
  ({ id, isFenced, demotion: { reason: "Requested" } }) as BrokerRecord;
const row = (isr: number[]) => ({ isr, replicas: [1, 2], leaderEpoch: 0, minIsr: 1 });

test.each([
  [["shrink"], [41]],
  [["shrink", "fence 2", "unfence 2"], []],
  [["shrink", "fence 3", "fence 2", "unfence 2"], []],
  [["fence 2", "unfence 2", "shrink"], [41]],
  [["shrink", "fence 3", "unfence 3"], [41]],
])("a commit of %j, which removes demoted broker 2 from an ISR of two, breaks the invariants %j", (steps, expected) => {
  const broken: number[] = [];
  const invariant = demotionKeepsIsrFloor({
    registry: new Map([[2, demotedBroker(2, false)]]),
    registered: new Set([2]),
    counters: { demotedFollowers: 0 },
    fail: (number: number) => broken.push(number),
  } as unknown as Facts);
  const shrink = { partition: { name: "t-0" }, before: row([1, 2]), after: row([1]) } as unknown as RowChange;
  for (const step of steps) {
    const [action, id] = step.split(" ");
    const isFenced = action === "fence";
    if (action === "shrink") invariant.rowCommitted!(shrink);
    else invariant.brokerCommitted!(demotedBroker(Number(id), isFenced), demotedBroker(Number(id), !isFenced));
  }
  invariant.commitLanded!(1, 1);
  expect(broken).toEqual(expected);
});
