import { expect, test } from "@jest/globals";
import { lossOf } from "#contract/known-loss.ts";
import { allPartitions } from "../state.ts";
import { Scenario } from "../testing/scenario.ts";

/** The only in-sync replica, on broker 1, has lost power. */
function rowAfter(...commands: string[]) {
  const scenario = new Scenario();
  const setup = [
    "register 1",
    "register 2",
    "create t on=1,2",
    "handover t-0 to=2",
    "handover t-0 to=1",
    "isr t-0 to=1",
  ];
  for (const command of [...setup, "register 1 life=b boot=2", ...commands]) scenario.run(command);
  return [...allPartitions(scenario.state)][0]!.row;
}

test("a longer log wins over a member that has lost every record above its log start", () => {
  expect(rowAfter("ends t-0 1=-1:10:0:10:10 2=0:20:0:0:5")).toMatchObject({
    leader: 2,
    missedDeletion: { logStart: 10 },
  });
});

test("a lossy election stores the end of the elected log", () => {
  expect(lossOf(rowAfter("lost 2", "ends t-0 1=0:20:0:0:5"))).toEqual({ lossyEpoch: 4, keptEpoch: 0, keptEnd: 20 });
});

test.each([
  ["a shorter log lowers that end", "2=0:15:0:0:5", { keptEpoch: 0, keptEnd: 15 }],
  ["a log with records that the first has lost proves nothing", "2=1:30:0:0:30", { keptEpoch: -1, keptEnd: 0 }],
])("a second lossy election of %s", (_, end, kept) => {
  const first = ["lost 2", "ends t-0 1=0:20:0:0:5"];
  const row = rowAfter(...first, "register 2", "register 1 life=c disk=9", `ends t-0 1=-1:0 ${end}`);
  expect(lossOf(row)).toEqual({ lossyEpoch: 6, ...kept });
});

test("an elected log without records vouches for the records below its log start", () => {
  expect(lossOf(rowAfter("lost 2", "ends t-0 1=-1:20:0:20:20"))).toMatchObject({ keptEpoch: 3, keptEnd: 20 });
});

test.each([
  ["adopts the deletion of records that survived", 20, { leader: 2, missedDeletion: { logStart: 20 } }],
  ["does not lead after its offsets were reused and deleted", 22, { leader: 1 }],
])("a late replica %s", (_, start, expected) => {
  const history = ["lost 2", "ends t-0 1=0:20:0:0:5", "register 2", "register 1 life=c boot=3"];
  expect(rowAfter(...history, `ends t-0 1=-1:${start}:0:${start}:${start} 2=0:25:0:0:20`)).toMatchObject(expected);
});
