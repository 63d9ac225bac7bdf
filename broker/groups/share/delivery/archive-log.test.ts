import { expect, test } from "@jest/globals";
import type { Offset, TopicId } from "#base/ids.ts";
import { type Logger, silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { Deadlines } from "../../../replication/deadlines.ts";
import { FakeReplica } from "../../../testing/fake-replica.ts";
import { FakeStateStore } from "../testing/fake-state-store.ts";
import { acknowledgeTypes } from "./share-partition-state.ts";
import type { ShareRead } from "./share-partition.ts";
import { SharePartitions } from "./share-partitions.ts";
import type { ShareSettings } from "./share-settings.ts";

const KEY = { group: "mailers", topicId: "1".padStart(32, "0") as TopicId, partition: 0 };
const SETTINGS: ShareSettings = {
  shareDeadLetterTopic: "",
  shareDeliveryCountLimit: 2,
  sharePartitionMaxRecordLocks: 20,
  shareRecordLockDurationMs: 1000,
  shareRenewAcknowledgeEnable: true,
  shareIsolationLevel: "read_uncommitted",
  shareAutoOffsetReset: "earliest",
};

function harness() {
  const clock = new FakeClock();
  const deadlines = new Deadlines(clock);
  const lines: Record<string, unknown>[] = [];
  const logger: Logger = { ...silent, warn: (_, fields = {}) => void lines.push(fields) };
  const ports = { clock, deadlines, logger, store: new FakeStateStore() };
  const table = new SharePartitions({
    ...ports,
    loadLetterWriter: () => Promise.reject(new Error("no dead letters are expected")),
    settings: () => SETTINGS,
    topicName: () => "mails",
  });
  const archive = (offset: number, key = KEY): void =>
    table.archiveLog.add(key, { firstOffset: offset as Offset, lastOffset: offset as Offset });
  return { clock, deadlines, lines, table, archive };
}

test("a record is logged when its last delivery fails, without its contents", async () => {
  const { clock, deadlines, lines, table } = harness();
  const replica = new FakeReplica(deadlines);
  replica.append(buildBatch(["good", "poison"].map((value) => ({ value, timestamp: 1 }))));
  replica.commit();
  const share = table.join(KEY, replica);
  await clock.advance(10);
  const request = { memberId: "m", recordsMax: 10, isStrict: false, stretchRecords: 10 };
  share.deliver(share.read(1000) as ShareRead, request);
  const types = [acknowledgeTypes.accept, acknowledgeTypes.release];
  share.acknowledge("m", [{ firstOffset: 0 as Offset, lastOffset: 1 as Offset, acknowledgeTypes: types }], () => {});
  await clock.advance(10);
  share.deliver(share.read(1000) as ShareRead, request);
  expect(lines).toEqual([]);
  await clock.advance(2000);
  expect(lines).toEqual([{ group: "mailers", topic: "mails", partition: 0, offsets: "1", isExact: true }]);
});

test("offsets above the rate limit are merged into a later line", async () => {
  const { clock, lines, archive } = harness();
  for (let offset = 0; offset < 500; offset++) archive(offset);
  archive(700);
  expect(lines).toHaveLength(10);
  await clock.advance(11_000);
  expect(lines.slice(10)).toMatchObject([{ offsets: "10-499, 700", isExact: true }]);
});

test("a line with too many ranges still covers every offset", () => {
  const { lines, archive, table } = harness();
  for (let offset = 0; offset <= 1000; offset += 2) archive(offset);
  table.archiveLog.flush();
  expect(lines.slice(10)).toMatchObject([{ offsets: expect.stringMatching(/^20, .* 216, 218-1000$/), isExact: false }]);
});

test("records of too many partitions are only counted", () => {
  const { lines, archive, table } = harness();
  for (let partition = 0; partition < 1015; partition++) archive(0, { ...KEY, partition });
  table.archiveLog.flush();
  expect(lines.slice(1010)).toEqual([{ records: 5 }]);
});
