import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { offset } from "#base/ids.ts";
import { DamageableLog } from "../storage/testing/damageable-log.ts";
import { ReplicaReads } from "./replica-reads.ts";
import type { TopicTraffic } from "./topic-traffic.ts";

test("a read skips the CRC of a recent batch only on request, and damage is KAFKA_STORAGE_ERROR", async () => {
  const fixture = new DamageableLog();
  const log = await fixture.fill(10);
  fixture.corruptBatch(5);
  const reported: unknown[] = [];
  const marks = { highWatermark: log.logEnd, lastStableOffset: log.logEnd };
  const replica = {
    log,
    ...marks,
    permits: { read: true },
    consumedBytes: 0,
    isLeading: true,
    remoteTier: null,
    mustAwaitStart: () => false,
    leadership: { mayBeShort: false },
    reportUnreadable: (error: unknown) => void reported.push(error),
  };
  const reads = new ReplicaReads(replica, { bytesOut: 0 } as TopicTraffic);
  const options = { maxBytes: 1, upTo: "highWatermark" } as const;
  expect(await reads.read(offset(5), { ...options, skipsRecentCrc: true })).toMatchObject({ kind: "records" });
  const refusal = { kind: "refused", errorCode: kafkaErrors.KAFKA_STORAGE_ERROR };
  expect(await reads.read(offset(5), options)).toMatchObject(refusal);
  expect(await reads.read(offset(5), { ...options, skipsRecentCrc: true })).toMatchObject(refusal);
  expect(reported).toEqual([]);
});
