import { expect, test } from "@jest/globals";
import { brokerEpoch, leaderEpoch, NO_EPOCH, offset } from "#base/ids.ts";
import type { LogTail } from "#contract/log-tail.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ReplicaEnd } from "../events.ts";
import { greatestEnd } from "../log-comparison/best-log.ts";
import { EMPTY, emptied, records } from "../testing/logs.ts";
import { ids, rowWith } from "../testing/rows.ts";
import { undisputedLogs } from "./undisputed-log.ts";

const endsOf = (logs: readonly LogTail[]): ReplicaEnd[] =>
  logs.map((log, at) => ({ ...log, broker: ids(at + 1)[0]!, brokerEpoch: brokerEpoch(1) }));

const offline = (row: Partial<PartitionRow>): PartitionRow => rowWith({ isr: [], elr: [], ...row });

const ALL = ids(1, 2, 3);
const original = records({ epoch: 1, end: 20, highWatermark: 10 });
const longer = records({ epoch: 1, end: 30, highWatermark: 10 });
const committed = records({ epoch: 1, end: 20, highWatermark: 20 });
const rewritten = records({ epoch: 2, end: 40, highWatermark: 10, previous: { epoch: 1, end: 15 } });

test.each<[string, Partial<PartitionRow>, LogTail[], number[]]>([
  ["a log wins over an empty one", { lost: ids(1) }, [EMPTY, original], [2]],
  ["equal logs win over their prefix", { lost: ALL }, [original, longer, longer], [2, 3]],
  ["a member wins with committed records", { lost: ALL }, [rewritten, committed], [2]],
  ["a member wins with the earlier epoch", { lost: ALL }, [rewritten, original], [2]],
  ["a member wins over a later epoch that was out of sync", { lost: ids(2) }, [rewritten, original], [2]],
  ["a replica wins that continues the member's log", { lost: ids(1) }, [original, longer], [2]],
  ["the later epoch wins without members", {}, [rewritten, original], [1]],
  ["the later epoch wins after a recovery of the metadata", { lost: ALL, incomplete: ALL }, [rewritten, original], [1]],
  ["no log wins if one has no high watermark", { lost: ALL }, [records({ epoch: 1, end: 5 }), longer], []],
  [
    "no log wins if the reports contradict each other",
    { lost: ALL, incomplete: ALL },
    [
      records({ epoch: 4, end: 30, highWatermark: 10, previous: { epoch: 2, end: 15 } }),
      records({ epoch: 2, end: 40, highWatermark: 20, previous: { epoch: 1, end: 20 } }),
    ],
    [],
  ],
  ["no log wins if each loses to another", {}, [longer, rewritten, committed], []],
])("%s", (_, row, logs, winners) => {
  expect(undisputedLogs(offline(row), endsOf(logs)).map(({ broker }) => broker)).toEqual(winners);
});

/** The reports of a log whose records have these leader epochs: with each high watermark, and with none. */
function reportsOf(epochs: readonly number[]): LogTail[] {
  const end = { lastEpoch: leaderEpoch(epochs.at(-1)!), logEnd: offset(epochs.length) };
  const epochEnds = [NO_EPOCH, ...new Set(epochs)].slice(0, -1).map((epoch) => ({
    epoch: leaderEpoch(epoch),
    endOffset: offset(epochs.lastIndexOf(epoch) + 1),
  }));
  const marked = Array.from({ length: epochs.length + 1 }, (_, mark) => ({
    ...end,
    highWatermark: offset(mark),
    earlierEpochs: epochEnds.filter(({ endOffset }) => endOffset >= mark),
  }));
  return [end, ...marked];
}

test("log comparison elects the undisputed log among any three small logs", () => {
  const logs = [EMPTY, emptied({ at: 1 }), ...[[0], [1], [0, 0], [0, 1], [0, 0, 2]].flatMap(reportsOf)];
  const rows = [{}, { lost: ids(2) }, { lost: ids(1, 3) }, { lost: ALL }, { lost: ALL, incomplete: ALL }]
    .flatMap((row) => [row, { ...row, lossyEpoch: leaderEpoch(1) }])
    .map(offline);
  const triples = logs.flatMap((a) => logs.flatMap((b) => logs.map((c) => endsOf([a, b, c]))));
  for (const row of rows) {
    const falseAlarm = triples.find((ends) => {
      const undisputed = undisputedLogs(row, ends);
      return undisputed.length > 0 && !undisputed.includes(greatestEnd(row, ends)!);
    });
    expect({ row, falseAlarm }).toEqual({ row, falseAlarm: undefined });
  }
});
