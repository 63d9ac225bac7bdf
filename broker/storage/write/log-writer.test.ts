import { expect, test } from "@jest/globals";
import { leaderEpoch } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { defaultLogConfig } from "../log-config.ts";
import { PartitionLog } from "../partition-log.ts";
import { COLD_WRITES_AT_ONCE, SharedStorage } from "../shared-storage.ts";
import { batchOf, LogFixture, TOPIC_ID } from "../testing/log-fixture.ts";
import { MemoryDisk } from "../testing/memory-disk.ts";

test("a topic's first write does not wait for all earlier first writes of another topic", async () => {
  const [disk, clock] = [new MemoryDisk(), new FakeClock()];
  const ports = { disk, clock, logger: silent, shared: new SharedStorage(disk) };
  const options = { ...ports, topicId: TOPIC_ID, config: defaultLogConfig, checkpoint: null, isCleanStart: false };
  const folders = [...Array.from({ length: 6 * COLD_WRITES_AT_ONCE }, (_, index) => `wide-${index}`), "other-0"];
  const written: string[] = [];
  for (const { log } of await Promise.all(folders.map((folder) => PartitionLog.open({ ...options, folder })))) {
    log.listen({ onAckable: () => void written.push(log.folder) });
    log.appendAsLeader(batchOf(["a"]), { leaderEpoch: leaderEpoch(0), nowMs: 0 });
  }
  while (written.length < folders.length) await clock.advance(0);
  expect(written.indexOf("other-0")).toBeLessThan(2 * COLD_WRITES_AT_ONCE);
});

test("a write fails the log if the file of the active segment has been deleted", async () => {
  const fixture = new LogFixture();
  const log = await fixture.open();
  fixture.append(["a"]);
  await log.flush();
  await fixture.shared.removeFile(`${log.folder}/00000000000000000000.log`);
  fixture.append(["b"]);
  await expect(log.flush()).rejects.toThrow("no longer exists");
  expect(log.writtenEnd).toBe(1);
});

test("a log that always has more to write returns from the thread pool to the event loop", async () => {
  const fixture = new LogFixture();
  const log = await fixture.open();
  fixture.append(["first"]);
  await fixture.written();
  const file = fixture.shared.files.peek(`${log.folder}/00000000000000000000.log`)!;
  const accepted: boolean[] = [];
  file.writeNow = (chunks, position) => {
    // Only the first attempt finds the disk slow.
    const isAccepted = accepted.length > 0;
    accepted.push(isAccepted);
    if (isAccepted) void file.write(chunks, position);
    return isAccepted;
  };
  fixture.onAckable = () => {
    if (log.logEnd < 4) fixture.append(["next"]);
  };
  fixture.append(["second"]);
  await fixture.written();
  expect(accepted.slice(0, 2)).toEqual([false, true]);
  await log.flush();
  await fixture.open();
  expect(await fixture.values()).toEqual(["first", "second", "next", "next"]);
});
