import { expect, test } from "@jest/globals";
import { copyProgress } from "./copy-progress.ts";

test.each([
  ["is measured against the leader's log", 0, [100, 30], [100, 70]],
  ["starts at nothing before the new log exists", 0, [100, undefined], [100, 100]],
  ["is unknown without a leader", -1, [undefined, 0], [null, null]],
  ["is unknown if the leader reports no size", 0, [undefined, 30], [null, null]],
  ["is unknown while the new replica's broker is down", 0, [100], [null, null]],
])("the progress of a copy %s", (_, leader, sizes, [totalBytes, missingBytes]) => {
  const brokers = { sizeOn: (id: number) => sizes[id], isUp: (id: number) => id < sizes.length };
  expect(copyProgress({ leader, adding: [1] }, brokers)).toEqual({ totalBytes, missingBytes });
});
