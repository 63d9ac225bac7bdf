import { expect, test } from "@jest/globals";
import { containerWarnings } from "./container.ts";
import { parseListener, planListeners } from "./listener-plan.ts";

test("a container warns about an internal topic that needs more brokers than it has", () => {
  const config = { "offsets.topic.replication.factor": "3", "transaction.state.log.replication.factor": "1" };
  expect(containerWarnings(config, { brokers: 1, listeners: [] })).toEqual([
    expect.stringMatching(/^consumer groups wait for 3 brokers.*TIDEMARK_BROKERS=3/),
  ]);
});

test("a container warns about a listener that is bound to loopback", () => {
  const flags = { listeners: ["A://localhost:1", "B://:2"].map((entry) => parseListener(entry)!), bind: "0.0.0.0" };
  const listeners = planListeners(flags, { port: 9092, brokers: 1 });
  expect(containerWarnings({}, { brokers: 1, listeners })).toEqual([expect.stringContaining("bind A://:1")]);
});
