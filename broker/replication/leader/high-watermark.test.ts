import { describe, expect, test } from "@jest/globals";
import type { BrokerId, Offset, TopicId } from "#base/ids.ts";
import type { IsrProposal, IsrRefused } from "#contract/control.ts";
import { highWatermarkMembers, nextHighWatermark } from "./high-watermark.ts";
import { afterRefusal, afterTimeout, committedIsr, type IsrState, maximalIsr, resent } from "./isr-state.ts";

const at = (value: number): Offset => value as Offset;
const ids = (...values: number[]): BrokerId[] => values as BrokerId[];
const topicId = "0".repeat(31).concat("1") as TopicId;
const proposal = { type: "isrProposal", topicId, partition: 0, leaderEpoch: 3, partitionEpoch: 9, isr: [], attempt: 5 };
const refusal = (attempt: number): IsrRefused =>
  ({ ...proposal, type: "isrRefused", attempt, reason: "fenced" }) as unknown as IsrRefused;
const expanding: IsrState = {
  kind: "pendingExpand",
  isr: ids(1, 2),
  added: ids(3),
  proposal: proposal as unknown as IsrProposal,
  sentAtMs: 0,
};
const shrinking: IsrState = { ...expanding, kind: "pendingShrink", removed: ids(2) } as unknown as IsrState;

describe("the ISR as its leader sees it", () => {
  test("includes proposed additions, and still includes proposed removals", () => {
    expect(maximalIsr(committedIsr(ids(1, 2)))).toEqual([1, 2]);
    expect(maximalIsr(expanding)).toEqual([1, 2, 3]);
    expect(maximalIsr(shrinking)).toEqual([1, 2]);
  });

  test("keeps a proposal until its newest attempt is rejected", () => {
    expect(afterRefusal(expanding, refusal(4))).toBe(expanding);
    expect(afterRefusal(expanding, refusal(5))).toEqual(committedIsr(ids(1, 2)));
    const again = resent(expanding as Exclude<IsrState, { kind: "committed" }>, { attempt: 6, nowMs: 10 });
    expect(afterRefusal(again, refusal(5))).toBe(again);
    expect(afterRefusal(again, refusal(6)).kind).toBe("committed");
  });

  test("keeps a proposal that gets no response", () => {
    expect(maximalIsr(afterTimeout(expanding))).toEqual([1, 2, 3]);
  });

  test("bounds the high watermark with the replicas that are about to join, each once", () => {
    expect(highWatermarkMembers(expanding, ids(3, 4))).toEqual([1, 2, 3, 4]);
    expect(highWatermarkMembers(committedIsr(ids(1, 2)), [])).toEqual([1, 2]);
  });
});

describe("the high watermark", () => {
  const input = { previous: at(10), members: ids(0, 1, 2), isrSize: 3, minIsr: 2 };
  const acked = (...ends: (number | null)[]) => ({ ackedEndOf: (broker: BrokerId) => ends[broker] as Offset | null });

  test("is the lowest log end of the members", () => {
    expect(nextHighWatermark(input, acked(50, 40, 30, 20))).toBe(30);
    expect(nextHighWatermark(input, acked(20, 40, 30))).toBe(20);
    expect(nextHighWatermark({ ...input, members: ids(0) }, acked(50, 40, 30))).toBe(50);
  });

  test("never decreases", () => {
    expect(nextHighWatermark({ ...input, previous: at(35) }, acked(50, 40, 30))).toBe(35);
  });

  test("waits for a member that has sent no ack in this epoch", () => {
    expect(nextHighWatermark(input, acked(50, 40, null))).toBe(10);
  });

  test("does not advance while the ISR is below minIsr", () => {
    expect(nextHighWatermark({ ...input, isrSize: 1 }, acked(50, 40, 30))).toBe(10);
  });
});
