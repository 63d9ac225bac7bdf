import { expect, test } from "@jest/globals";
import { startedRow } from "./move-start.ts";
import { moveOf } from "./planned-moves.ts";
import { allPartitions } from "./state.ts";
import { ids } from "./testing/rows.ts";
import { Scenario } from "./testing/scenario.ts";

test("a healing move does not start if the replica has been in sync since the plan", () => {
  const scenario = new Scenario();
  const stateAfter = (...lines: string[]) => {
    for (const line of lines) scenario.run(line);
    return { ...scenario.state, staticConfig: { "replica.reassign.after.ms": "1000" } };
  };
  const planned = stateAfter(...[1, 2, 3, 4].map((id) => `register ${id}`), "create t on=1,2,3", "lost 3");
  const move = moveOf([...allPartitions(planned)][0]!.row, ids(1, 2, 4), "healing");
  expect(startedRow(planned, move)).toMatchObject({ adding: [4], removing: [3] });
  expect(startedRow(stateAfter("register 3", "isr t-0 to=1,2,3", "lost 3"), move)).toBeNull();
});
