import { describe, expect, test } from "@jest/globals";
import type { BrokerId } from "#base/ids.ts";
import { type TxnMarker, type Leader, type MarkerBatch, MarkerState } from "./marker-state.ts";
import type { TopicPartition } from "./partition-set.ts";

const txnMarker = (producerId: number): TxnMarker => ({
  producerId,
  producerEpoch: 1,
  isCommit: true,
  coordinatorEpoch: 5,
  version: 2,
});
const at = (partition: number): TopicPartition => ({ topic: "t", partition });

/** Partition 0 is led by broker 0 and so on, unless the test says otherwise. */
class Scene {
  readonly state = new MarkerState();
  readonly leaders = new Map<number, Leader>();

  take(mayAsk: (broker: BrokerId, isRetry: boolean) => boolean = () => true) {
    return this.state.take(({ partition }) => this.leaders.get(partition) ?? (partition as BrokerId), mayAsk);
  }

  /** What is asked now, as `broker: producer-partition …`; `!` stands for partitions that refused before. */
  asked(): string[] {
    return this.take().batches.map(told);
  }
}

const told = ({ broker, isRetry, markers }: MarkerBatch): string =>
  `${broker}${isRetry ? "!" : ""}: ${markers.map((one) => `${one.txnMarker.producerId}-${one.partition}`).join(" ")}`;

describe("markers", () => {
  test("of many transactions go together to each leader, once", () => {
    const scene = new Scene();
    scene.state.add(txnMarker(7), [at(0), at(1)]);
    scene.state.add(txnMarker(8), [at(1)]);
    expect(scene.asked()).toEqual(["0: 7-0", "1: 7-1 8-1"]);
    expect(scene.asked()).toEqual([]);
  });

  test("are written when every partition has said so", () => {
    const scene = new Scene();
    const first = txnMarker(7);
    scene.state.add(first, [at(0), at(1)]);
    const [toZero, toOne] = scene.take().batches;
    expect(scene.state.answered(toZero!, () => 0)).toEqual({ written: [], fenced: [] });
    expect(scene.state.partitionsOf(first)).toMatchObject([at(1)]);
    expect(scene.state.answered(toOne!, () => 0)).toEqual({ written: [first], fenced: [] });
    expect(scene.state.partitionsOf(first)).toEqual([]);
  });

  test.each([null, -1, 3, 6, 7, 14, 19, 20, 56])("that got %s are asked for again at the leader of then", (code) => {
    const scene = new Scene();
    scene.state.add(txnMarker(7), [at(0)]);
    const [batch] = scene.take().batches;
    expect(scene.state.answered(batch!, () => code)).toEqual({ written: [], fenced: [] });
    expect([scene.asked(), scene.state.isResting]).toEqual([[], true]);
    scene.leaders.set(0, 4 as BrokerId);
    scene.state.wake();
    expect(scene.asked()).toEqual(["4!: 7-0"]);
  });

  test.each([35, 43])("that got %s are not needed", (code) => {
    const scene = new Scene();
    const only = txnMarker(7);
    scene.state.add(only, [at(0)]);
    expect(scene.state.answered(scene.take().batches[0]!, () => code).written).toEqual([only]);
  });

  test("that a newer coordinator has fenced are dropped with the others of their transaction", () => {
    const scene = new Scene();
    const only = txnMarker(7);
    scene.state.add(only, [at(0), at(1)]);
    const [toZero, toOne] = scene.take().batches;
    expect(scene.state.answered(toZero!, () => 52)).toEqual({ written: [], fenced: [only] });
    expect(scene.state.answered(toOne!, () => 0)).toEqual({ written: [], fenced: [] });
  });

  test("are not needed by partitions that were deleted, and wait while nobody leads", () => {
    const scene = new Scene();
    const only = txnMarker(7);
    scene.state.add(only, [at(0), at(1)]);
    scene.leaders.set(0, "gone").set(1, "nobody");
    expect(scene.take()).toEqual({ batches: [], written: [] });
    scene.leaders.set(1, "gone");
    scene.state.wake();
    expect(scene.take().written).toEqual([only]);
  });

  test("for partitions that refused wait apart, so that others need not wait with them", () => {
    const scene = new Scene();
    scene.state.add(txnMarker(7), [at(0)]);
    scene.state.answered(scene.take().batches[0]!, () => 7);
    scene.state.wake();
    scene.leaders.set(1, 0 as BrokerId);
    scene.state.add(txnMarker(8), [at(0), at(1)]);
    const { batches } = scene.take((_, isRetry) => !isRetry);
    expect(batches.map(told)).toEqual(["0: 8-1"]);
    const [retried] = scene.take().batches;
    expect(told(retried!)).toBe("0!: 7-0 8-0");
    scene.state.answered(retried!, () => 0);
    scene.state.add(txnMarker(9), [at(0)]);
    expect(scene.asked()).toEqual(["0: 9-0"]);
  });

  test("that were dropped are never asked for again", () => {
    const scene = new Scene();
    const [sent, due] = [txnMarker(7), txnMarker(8)];
    scene.state.add(sent, [at(0)]);
    const [batch] = scene.take().batches;
    scene.state.add(due, [at(0)]);
    scene.state.drop(sent);
    scene.state.drop(due);
    expect(scene.state.answered(batch!, () => 6)).toEqual({ written: [], fenced: [] });
    expect([scene.asked(), scene.state.isResting]).toEqual([[], false]);
  });
});
