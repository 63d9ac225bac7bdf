import { expect, test } from "@jest/globals";
import type { Incarnation } from "#base/ids.ts";
import { FakeBroker, TestCluster } from "./testing/cluster.ts";

const MINUTE_MS = 60_000;

const brokerWith = (id: number, incarnation: string, tls?: boolean): FakeBroker =>
  new FakeBroker(id, {
    incarnation: incarnation as Incarnation,
    http: { host: "h", port: 8000 + id, ...(tls === undefined ? {} : { tls }) },
  });

test("plaintext is refused when all processes have spoken TLS for a while, and after a takeover as well", async () => {
  let isUsedByAll = false;
  const tls = { isUsedByAll: async () => isUsedByAll, settleMs: MINUTE_MS };
  const cluster = new TestCluster({ tls });
  await cluster.start(0);
  await cluster.join(brokerWith(1, "1a", true));
  const earlier = await cluster.join(brokerWith(2, "2a"));
  await cluster.pass(2 * MINUTE_MS);
  expect(cluster.controller.allowsPlaintext).toBe(true);
  earlier.die();
  await cluster.join(brokerWith(2, "2b", true));
  await cluster.pass(MINUTE_MS - 1000);
  expect(cluster.controller.allowsPlaintext).toBe(true);
  // A standby of the earlier version could still take over.
  await cluster.pass(2 * MINUTE_MS);
  expect(cluster.controller.allowsPlaintext).toBe(true);
  isUsedByAll = true;
  await cluster.pass(2 * MINUTE_MS);
  expect(cluster.controller.allowsPlaintext).toBe(false);
  await cluster.controller.stop();
  const next = cluster.newController();
  await next.start();
  expect(next.allowsPlaintext).toBe(false);
  await next.stop();
});
