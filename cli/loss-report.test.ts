import { expect, test } from "@jest/globals";
import type { ControllerStatus } from "#contract/controller-status.ts";
import { lossLines } from "./loss-report.ts";

const statusWith = (...checks: (object | undefined)[]): ControllerStatus =>
  ({
    topics: [{ topicId: "id", name: "t" }],
    partitions: checks.map((lossCheck, partition) => ({ topicId: "id", partition, lossCheck })),
  }) as unknown as ControllerStatus;

test("status says for each unclean election whether records were lost", () => {
  const none = { result: "none" };
  const pending = { result: "pending", awaited: [{ broker: 2 }] };
  expect(lossLines(statusWith(none, pending, { result: "possible" }, undefined, pending))).toEqual([
    "",
    "Unclean election in t-1, t-4: acknowledged records may be lost; the controller checks this when broker 2 returns.",
    "Unclean election in t-2: acknowledged records may be lost.",
    "Unclean election in t-0: nothing was lost.",
  ]);
  expect(lossLines(statusWith(undefined))).toEqual([]);
});
