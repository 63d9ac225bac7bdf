import { expect, test } from "@jest/globals";
import { leaderEpoch, NO_EPOCH, offset } from "#base/ids.ts";
import { alignmentOf, emptyEndMaxOf, type LeaderLogView } from "./alignment.ts";

const [logStart, highWatermark, epochStart, logEnd] = [offset(10), offset(20), offset(30), offset(40)];
const leader: LeaderLogView = {
  copyStart: logStart,
  logStart,
  logEnd,
  firstEpoch: leaderEpoch(1),
  lastEpoch: leaderEpoch(2),
  endOffsetFor: (epoch) => ({ epoch, endOffset: logEnd }),
};

test.each([
  ["the log start if it is not electable", logStart, false],
  ["the start of the leader epoch if it is electable", epochStart, true],
])("an empty follower starts over above %s", (_, limit, isElectable) => {
  const emptyEndMax = emptyEndMaxOf({ epochStart }, { highWatermark, isElectable });
  const kindAt = (end: number) => alignmentOf(leader, { lastEpoch: NO_EPOCH, logEnd: offset(end), emptyEndMax }).kind;
  expect([kindAt(limit), kindAt(limit + 1)]).toEqual(["aligned", "restart"]);
});
