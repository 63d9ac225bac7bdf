import { describe, expect, test } from "@jest/globals";
import type { TopicId } from "#base/ids.ts";
import type { ShareGroupChange } from "./share-group-changes.ts";
import { readShareGroupRecord, shareGroupRecord } from "./share-group-records.ts";
import { ShareGroup, type ShareGroupPorts } from "./share-group-state.ts";
import type { ShareHeartbeat } from "./share-heartbeat.ts";

const T = "1".repeat(32) as TopicId;
const U = "2".repeat(32) as TopicId;

/** A cluster whose topics the test changes. */
class Cluster implements ShareGroupPorts {
  readonly topics = new Map([
    ["t", { topicId: T, partitionCount: 2 }],
    ["u", { topicId: U, partitionCount: 1 }],
  ]);

  topic(name: string) {
    return this.topics.get(name);
  }

  limits() {
    return { membersMax: 5, sessionTimeoutMs: 10_000, heartbeatIntervalMs: 1000, assignmentIntervalMs: 500 };
  }
}

const beat = (memberId: string, memberEpoch: number, topics: readonly string[] | null = null): ShareHeartbeat => ({
  memberId,
  memberEpoch,
  rackId: null,
  clientId: "c",
  clientHost: "h",
  topics,
});

/** Everything that records say of a group. */
const said = ({ epoch, targetEpoch, kept, members, currents }: ShareGroup) => ({
  epoch,
  targetEpoch,
  kept,
  members: new Map(members),
  currents: new Map(currents),
});

/** Whole numbers below `below`, the same in every run. */
function generator(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fff_ffff;
    return (state >> 8) % below;
  };
}

describe("whatever happens to a share group", () => {
  test.each([1, 2, 3, 4, 5, 6, 7, 8])(
    "its records say all of it, and a refused change leaves no trace (%i)",
    (seed) => {
      const random = generator(seed);
      const cluster = new Cluster();
      const group = new ShareGroup(cluster);
      const next = new ShareGroup(cluster);
      let nowMs = 0;
      const events = [
        () => {
          const id = `m${random(7)}`;
          const epoch = group.currents.get(id)?.epoch ?? 0;
          return group.heartbeat(beat(id, random(4) === 0 ? -1 : epoch, [["t"], ["u"], ["t", "u"]][random(3)]), nowMs);
        },
        () => group.advance(nowMs),
        () => group.refresh(nowMs),
        () => group.noteInitialized(new Map([...group.kept.initializing].slice(0, 1)), nowMs),
        () => {
          cluster.topics.set("t", { topicId: T, partitionCount: 2 + random(3) });
          group.refresh(nowMs);
        },
      ];
      for (let step = 0; step < 200; step++) {
        nowMs += random(2000);
        const before = said(group);
        events[random(events.length)]!();
        if (random(5) === 0) {
          group.undo();
          expect(said(group)).toEqual(before);
          continue;
        }
        for (const change of group.changes) next.apply(throughLog(change));
        group.keep();
        expect(said(next)).toEqual(said(group));
        for (const { epoch, assigned } of group.currents.values()) {
          expect(epoch).toBeLessThanOrEqual(group.targetEpoch);
          for (const [topic, partitions] of assigned) {
            const { partitions: readable } = group.kept.initialized.get(topic)!;
            expect([...partitions].every((partition) => readable.has(partition))).toBe(true);
          }
        }
      }
    },
  );
});

/** A change as the next coordinator reads it. */
function throughLog(change: ShareGroupChange): ShareGroupChange {
  const { key, value } = shareGroupRecord("g", change, 1000);
  return value === null ? change : readShareGroupRecord(key, value);
}

test("a member whose response was lost is still in the group, and gets its assignment again", () => {
  const group = new ShareGroup(new Cluster());
  const { memberEpoch } = group.heartbeat(beat("m", 0, ["t"]), 0);
  group.noteInitialized(group.kept.initializing, 1000);
  const next = group.heartbeat(beat("m", memberEpoch), 2000);
  expect(next.memberEpoch).toBeGreaterThan(memberEpoch);
  expect(next.assignment).toEqual(new Map([[T, new Set([0, 1])]]));
  expect(group.heartbeat(beat("m", memberEpoch), 3000)).toEqual(next);
  expect(group.heartbeat(beat("m", next.memberEpoch), 4000).assignment).toBeNull();
});
