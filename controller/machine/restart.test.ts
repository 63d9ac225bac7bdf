import { expect, test } from "@jest/globals";
import { brokerEpoch, type Incarnation } from "#base/ids.ts";
import type { Registration } from "#contract/control.ts";
import { type Remainder, remainderOf } from "./restart.ts";
import type { BrokerRecord } from "./state.ts";
import { registrationOf } from "./testing/registration.ts";
import { rowWith } from "./testing/rows.ts";

const [before, registered, after] = ["before", "registered", "after"] as [Incarnation, Incarnation, Incarnation];
const record: BrokerRecord = {
  ...registrationOf(1, { incarnation: registered }),
  id: registrationOf(1).brokerId,
  epoch: brokerEpoch(1),
  heapLimitBytes: 1,
  isFenced: false,
  isShuttingDown: false,
  isDraining: false,
};
const ofOlderVersion = { ...record, abilities: [] };
const cached = (...all: Incarnation[]) => all.map((incarnation) => ({ incarnation, hasPageCache: true }));
const remounted = [{ incarnation: registered, hasPageCache: false }];

test.each<[string, Partial<Registration>, Remainder, Remainder]>([
  ["was killed", { predecessors: cached(registered) }, "whole", "whole"],
  ["has a new container", { predecessors: cached(registered), mountId: "2" }, "whole", "whole"],
  [
    "had a process that never registered",
    { predecessors: cached(registered, after), cleanStopOf: after },
    "whole",
    "whole",
  ],
  ["has a remounted volume with the same mount id", { predecessors: remounted }, "notWhole", "whole"],
  ["has a copy of a stopped directory", { predecessors: cached(before), cleanStopOf: before }, "notWhole", "notWhole"],
  ["has a copy from while an earlier process ran", { predecessors: cached(before) }, "notWhole", "notWhole"],
  ["has a copy from before its upgrade", { predecessors: [{ incarnation: null }] }, "notWhole", "notWhole"],
])("a broker that %s", (_, different, plain, synced) => {
  const judge = (isSynced: boolean) => remainderOf(record, registrationOf(1, different), rowWith({ synced: isSynced }));
  expect([judge(false), judge(true)]).toEqual([plain, synced]);
});

test("a process of an older version that was killed is judged by its mount id", () => {
  const judge = (mountId: string) =>
    remainderOf(ofOlderVersion, registrationOf(1, { predecessors: [{ incarnation: null }], mountId }), rowWith());
  expect([judge("1"), judge("2")]).toEqual(["whole", "notWhole"]);
});
