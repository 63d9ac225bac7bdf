import { expect, test } from "@jest/globals";
import { offset } from "#base/ids.ts";
import { defaultLogConfig } from "../../storage/log-config.ts";
import { partitionRow } from "../../testing/test-broker.ts";
import type { ControllerLink } from "../cluster-view.ts";
import type { Leadership } from "./leadership.ts";
import { SyncedReport } from "./synced-report.ts";

test("a report that the controller has ignored is repeated once syncing starts again", () => {
  const sent: unknown[] = [];
  const report = new SyncedReport({ send: (message: unknown) => sent.push(message) } as unknown as ControllerLink);
  const leadership = { isReady: true, isEveryFollowerSynced: () => true } as Leadership;
  const partition = {
    row: partitionRow({ name: "t", id: 1 }, 0),
    highWatermark: offset(0),
    log: { durableEnd: offset(0) },
  };
  for (const flushMessages of [1, 1, 1000, 1]) {
    report.update(leadership, { ...partition, config: { ...defaultLogConfig, flushMessages } });
  }
  expect(sent).toMatchObject([{ synced: true }, { synced: true }]);
});
