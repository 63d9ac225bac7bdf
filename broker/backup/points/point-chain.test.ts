import { expect, test } from "@jest/globals";
import type { Clock } from "#base/clock.ts";
import type { TimestampMs } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { MemoryObjectStore } from "#ports/testing/memory-object-store.ts";
import { StoredBackup } from "../catalog/stored-backup.ts";
import { pointIdOf } from "../format/backup-keys.ts";
import { PointChain } from "./point-chain.ts";
import { PREFIX_CONFLICT } from "./problems.ts";

test("a restore point of unknown brokers is no conflict once one of them responds to the coordinator", async () => {
  const stored = new StoredBackup(new MemoryObjectStore(), { clusterId: "c", generation: "1" });
  const host = { clock: { now: () => 1000 } as Clock, logger: silent };
  const chain = new PointChain(host, { stored, writer: "a", windowMs: () => 60_000 });
  const timeMs = 2000 as TimestampMs;
  const id = pointIdOf({ timeMs, writer: "b", isPartial: false });
  await stored.putPoint({ id, timeMs, previous: null, metadata: id, writers: { b: 0 }, partitions: [], outdated: [] });
  await chain.checkForConflict();
  chain.onWriter("d");
  expect(chain.conflict).toBe(PREFIX_CONFLICT);
  chain.onWriter("b");
  await chain.checkForConflict();
  expect(chain.conflict).toBeNull();
});
