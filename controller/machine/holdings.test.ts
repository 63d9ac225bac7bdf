import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { topicId } from "#base/ids.ts";
import { decide } from "./decide.ts";
import { CLUSTER_PARTITIONS_MAX } from "./new-partitions.ts";
import { stateOf, storedOf } from "./state.ts";
import { Scenario } from "./testing/scenario.ts";

test("the sums that are kept up are those that counting all rows gives", () => {
  const scenario = new Scenario();
  const brokers = [1, 2, 3, 4].map((broker) => `register ${broker}`);
  const lines = ["create t on=1,2,3/2,3,1", "create u on=1", "reassign t-0=4,2,3", "lost 1", "delete t"];
  for (const line of [...brokers, ...lines]) {
    scenario.run(line);
    const { state } = scenario;
    expect(state.holdings).toEqual(stateOf(storedOf(state), state.version, {}).holdings);
  }
  expect(scenario.state.holdings.partitionCount).toBe(1);
});

test("a full cluster refuses further partitions, but for those of its coordinators", () => {
  const scenario = new Scenario();
  for (const line of ["register 1", "create t on=1"]) scenario.run(line);
  const holdings = { ...scenario.state.holdings, partitionCount: CLUSTER_PARTITIONS_MAX - 2 };
  const state = { ...scenario.state, holdings };
  const shape = { partitionCount: 2, replicationFactor: 1, assignments: null, config: {} };
  const topics = ["a", "b", "__consumer_offsets"].map((name) => ({ name, ...shape }));
  const topicIds = ["a", "b", "c"].map((digit) => topicId(digit.repeat(32)));
  const refused = { errorCode: kafkaErrors.POLICY_VIOLATION };
  const creation = { kind: "createTopics", topics, validateOnly: false } as const;
  expect(decide(state, { kind: "topicsCreateRequested", request: creation, topicIds, start: 0 }).answer).toMatchObject({
    response: { topics: [{ errorCode: 0 }, refused, { errorCode: 0 }] },
  });
  const grown = [{ name: "t", totalCount: 4, assignments: null }];
  const growth = { kind: "createPartitions", topics: grown, validateOnly: false } as const;
  expect(decide(state, { kind: "partitionsCreateRequested", request: growth, start: 0 }).answer).toMatchObject({
    response: { topics: [refused] },
  });
});
