import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { PartitionSample } from "#contract/load.ts";
import { LoadedCluster } from "../testing/loaded-cluster.ts";
import { LoadTable } from "./load-table.ts";

test("an omitted partition keeps its size while its rate decays, and only its replicas can report it", async () => {
  const cluster = await new LoadedCluster().startWith([[1]]);
  const [clock, row] = [new FakeClock(), cluster.row()];
  const table = new LoadTable(clock, { state: () => cluster.metadata.state, windowMs: () => 10_000 });
  const report = async (from: number, periodMs: number, ...partitions: PartitionSample[]): Promise<void> => {
    await clock.advance(periodMs);
    const broker = { sizeBytes: 0, disk: null, bytesIn: 0, bytesOut: 0, busyMs: 0 };
    const topics = [{ topicId: row.topicId, partitions }];
    table.onReport(brokerId(from), { type: "loadReport", periodMs, topics, broker });
  };
  await report(2, 0, [0, 1, 1, 1, 1], [1e9, 1, 1, 1, 1]);
  expect(table.partition(row)).toBeNull();
  await report(1, 0, [0, 50, 20, 1e9, 1e9]);
  await report(1, 2000, [0, 50, 20, 200, 600]);
  expect(table.partition(row)).toEqual({ sizeBytes: 50, copyBytes: 20, bytesInPerSecond: 100, bytesOutPerSecond: 300 });
  await report(1, 30_000);
  expect(table.partition(row)).toEqual({ sizeBytes: 50, copyBytes: 20, bytesInPerSecond: 0, bytesOutPerSecond: 0 });
});
