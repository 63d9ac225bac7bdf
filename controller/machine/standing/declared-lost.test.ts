import { expect, test } from "@jest/globals";
import { electionWaitOf } from "#contract/election-wait.ts";
import { comparedReplicas } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { withCurrentStandings } from "./revision.ts";

const fields = {
  replicas: [0, 1],
  leader: 0,
  adding: [],
  removing: [],
  isr: [0],
  elr: [],
  lost: [],
  removed: [],
  declaredLost: [1],
};

test.each([
  ["stays when healing removes the replica", {}, { replicas: [0], removed: [1] }, [1]],
  ["ends with the removal", { replicas: [0], removed: [1] }, { removed: [] }, undefined],
])("a declaration %s", (_, state, change, declaredLost) => {
  const [before, next] = [
    { ...fields, ...state },
    { ...fields, ...state, ...change },
  ] as unknown as PartitionRow[];
  expect(withCurrentStandings(before!, next!).declaredLost).toEqual(declaredLost);
});

test.each([{ elr: [0] }, { lost: [0] }, { lost: [0], incomplete: [0] }, { lost: [0], missingEnd: 5 }])(
  "an election with %j neither awaits nor compares a copy that was declared lost",
  (state) => {
    const row = { ...fields, isr: [], minIsr: 2, ...state } as unknown as PartitionRow;
    const { brokers } = electionWaitOf(row, (broker) => broker === 0);
    expect([brokers, comparedReplicas(row)]).toEqual([[], [0]]);
  },
);
