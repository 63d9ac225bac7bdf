import { expect, test } from "@jest/globals";
import { ReadEpochs } from "./read-epochs.ts";

test.each([
  ["the last epoch is intact", { epoch: 3, endOffset: 170 }, 150],
  ["the last epoch has lost its end", { epoch: 3, endOffset: 120 }, 120],
  ["the last epoch and the end of an earlier one are lost", { epoch: 1, endOffset: 80 }, 80],
  ["an earlier epoch continues where the last one started", { epoch: 1, endOffset: 200 }, 100],
])("a consumer continues at the divergence if %s", (_, end, offset) => {
  const epochs = new ReadEpochs();
  epochs.onRead({ from: 0, leaderEpoch: 1 });
  epochs.onRead({ from: 100, leaderEpoch: 3 });
  expect([epochs.reconcile(150, end), epochs.last]).toEqual([offset, end.epoch]);
});

test("a leader epoch without records is not a truncation", () => {
  const epochs = new ReadEpochs({ offset: 50, leaderEpoch: 3 });
  expect([epochs.reconcile(50, { epoch: 1, endOffset: 100 }), epochs.last]).toEqual([50, 1]);
});
