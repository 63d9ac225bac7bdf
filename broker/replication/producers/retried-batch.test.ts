import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { offset } from "#base/ids.ts";
import { DamagedLog } from "../../storage/testing/damaged-logs.ts";
import { checkRetried } from "./retried-batch.ts";

/** Two replicas with three batches of two records. The batch at offset 2 is damaged on the first replica. */
async function replicas() {
  const logs = (await DamagedLog.replicas(2, {})) as [DamagedLog, DamagedLog];
  for (const one of logs) {
    for (const value of ["a", "b", "c"]) one.append([value, value], { epoch: 1 });
    await one.during(one.log.flush());
  }
  await logs[0].damage(2);
  return logs;
}

const retry = (one: DamagedLog, baseOffset: number) =>
  one.during(checkRetried(one.log, { baseOffset: offset(baseOffset), lastOffset: offset(baseOffset + 1) }));

test("the retry of a damaged batch gets a retriable error until the batch is repaired", async () => {
  const [damaged, intact] = await replicas();
  expect(await retry(damaged, 2)).toBe(kafkaErrors.KAFKA_STORAGE_ERROR);
  expect([await retry(damaged, 0), await retry(damaged, 4)]).toEqual([0, 0]);
  await damaged.repairFrom([intact]);
  expect(await retry(damaged, 2)).toBe(0);
});

test("the retry of a skipped batch is rejected, also after a restart", async () => {
  const [one] = await replicas();
  await one.repairFrom([], one.log.damage.ranges);
  expect(await retry(one, 2)).toBe(kafkaErrors.OUT_OF_ORDER_SEQUENCE_NUMBER);
  const { checkpoint } = one;
  await one.during(one.log.close());
  await one.reopen({ checkpoint, isCleanStart: true });
  expect([await retry(one, 2), await retry(one, 4)]).toEqual([kafkaErrors.OUT_OF_ORDER_SEQUENCE_NUMBER, 0]);
});
