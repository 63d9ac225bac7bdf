import { expect, test } from "@jest/globals";
import type { TopicId } from "#base/ids.ts";
import type { Logs, TargetOffset } from "../groups/offset-plan.ts";
import { judgeGroup } from "./group-offsets.ts";

const LISTED = { kind: "classic", hasMembers: false, hadMembers: false } as const;
const at = (offset: bigint, topic = "t"): TargetOffset => ({ topic, partition: 0, offset });
const copy = (offset: bigint): TargetOffset => ({ ...at(offset), mark: { hasMoved: false, copiedOffset: offset } });
const moved = (topic = "t"): TargetOffset => ({ ...at(50n, topic), mark: { hasMoved: true, copiedOffset: 20n } });
const uncopied = (offset: bigint): TargetOffset => ({ ...at(offset), mark: { hasMoved: true, copiedOffset: -1n } });

function logsOf(isPromoted: boolean): Logs {
  const topicId = "a" as TopicId;
  const topics = new Map(Object.entries({ t: { topicId, isPromoted }, promoted: { topicId, isPromoted: true } }));
  return { topics, target: new Map(), sourceEndsBefore: new Map(), sourceEndsAfter: new Map() };
}

const [LATE, DELETED, ACTIVE] = ["!SourceCommittedAfterMove", "!SourceOffsetsDeleted", "!GroupActiveInSource"];
const UNMARKED = "!UnmarkedOffsetsDiffer";

/** The last columns are the results before and after the promotion. `!` marks a difference that needs acceptance. */
test.each<[string, TargetOffset[], TargetOffset[], string[], string, string]>([
  ["is copied", [at(20n)], [copy(20n)], [], "", ""],
  ["has moved", [at(20n)], [moved()], [], "GroupMoved", "GroupMoved"],
  ["has moved, and expired in the source", [], [moved()], [], "", ""],
  ["has moved, and consumes another topic in the source", [at(20n)], [moved()], ["x"], "GroupMoved", "GroupMoved"],
  ["has moved for an earlier topic", [at(20n)], [moved("promoted")], [], "pending", LATE],
  ["is not copied", [at(20n)], [], [], "pending", LATE],
  ["was rewound", [at(5n)], [copy(20n)], [], "pending", LATE],
  ["has other metadata", [{ ...at(20n), metadata: "new" }], [copy(20n)], [], "pending", LATE],
  ["was deleted in the source", [], [copy(20n)], [], DELETED, DELETED],
  ["has committed in both clusters", [at(21n)], [moved()], [], LATE, LATE],
  ["has committed the same offset in both clusters", [at(50n)], [moved()], [], LATE, LATE],
  ["has moved past an uncopied offset", [at(100n)], [uncopied(500n)], [], LATE, LATE],
  ["was reset to an uncopied offset", [at(100n)], [uncopied(100n)], [], "GroupMoved", "GroupMoved"],
  ["has started in the target", [], [uncopied(9n), at(9n, "promoted")], [], "", ""],
  ["was deleted, and has moved for an earlier topic", [], [copy(20n), moved("promoted")], [], DELETED, DELETED],
  ["was rewound after a copy by 0.4.0", [at(5n)], [at(20n)], [], UNMARKED, UNMARKED],
  ["runs in the source", [at(20n)], [copy(20n)], ["t"], "GroupActiveInSource", ACTIVE],
  ["runs in the source without commits", [], [], ["t"], "GroupActiveInSource", ACTIVE],
  ["runs in both clusters", [at(20n)], [moved()], ["t"], ACTIVE, ACTIVE],
])("a group that %s is judged before and after the promotion", (_, source, offsets, consumed, ...expected) => {
  const target = { hasMoved: false, offsets };
  const reading = { id: "g", inSource: LISTED, inTarget: LISTED, source, target };
  const results = [false, true].map((isPromoted) => {
    const { differences, pending } = judgeGroup(reading, logsOf(isPromoted), consumed);
    for (const { remedy } of differences) expect(remedy ?? "").not.toContain("delete");
    const reasons = differences.map(({ verdict, reason }) => (verdict === "documented" ? reason : `!${reason}`));
    return [...reasons, ...pending.map(() => "pending")].join(" ");
  });
  expect(results).toEqual(expected);
});
