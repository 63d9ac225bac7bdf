import { expect, test } from "@jest/globals";
import type { Incarnation } from "#base/ids.ts";
import { FakeBroker, TestCluster } from "./testing/cluster.ts";

const MINUTE_MS = 60_000;

const brokerWith = (id: number, incarnation: string, tls?: boolean): FakeBroker =>
  new FakeBroker(id, {
    incarnation: incarnation as Incarnation,
    http: { host: "h", port: 8000 + id, ...(tls === undefined ? {} : { tls }) },
  });

test("a new cluster rejects plaintext as soon as its first broker has registered with TLS", async () => {
  const cluster = new TestCluster({ usesTls: true });
  await cluster.start(0);
  await cluster.join(brokerWith(1, "1a", true));
  await cluster.pass(2000);
  expect(cluster.controller.allowsPlaintext).toBe(false);
  await cluster.controller.stop();
});

test("plaintext is accepted until the last broker has changed to TLS, and is rejected after a takeover", async () => {
  const cluster = new TestCluster({ usesTls: true });
  await cluster.start(0);
  const earlier = await cluster.join(brokerWith(2, "2a"));
  await cluster.join(brokerWith(1, "1a", true));
  await cluster.pass(2 * MINUTE_MS);
  expect(cluster.controller.allowsPlaintext).toBe(true);
  earlier.die();
  await cluster.join(brokerWith(2, "2b", true));
  await cluster.pass(2000);
  expect(cluster.controller.allowsPlaintext).toBe(false);
  await cluster.controller.stop();
  const next = cluster.newController();
  await next.start();
  expect(next.allowsPlaintext).toBe(false);
  await next.stop();
});
