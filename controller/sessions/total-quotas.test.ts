import { expect, test } from "@jest/globals";
import type { Tenancy } from "#contract/tenancy.ts";
import { TestCluster } from "../testing/cluster.ts";

const tenancyWith = (...limits: Tenancy["limits"]): Tenancy => ({
  namespace: "log",
  adoption: [],
  creation: [],
  limits,
});

test("brokers get the total quotas when they register and after each change, without a commit", async () => {
  const entry = { namespaces: ["billing"], totalQuotas: { producer_byte_rate: 1000 } };
  const cluster = new TestCluster({ tenancy: tenancyWith({ maxPartitions: 5 }, { ...entry, maxPartitions: 9 }) });
  await cluster.start(1);
  const broker = cluster.broker(1);
  expect(broker.registered?.totalQuotas).toEqual({ namespace: "log", limits: [entry] });
  const { version } = cluster.metadata.state;
  cluster.controller.configureTenancy(tenancyWith());
  await cluster.pass(50);
  expect(broker.received).toContainEqual({ type: "totalQuotasChanged", rules: { namespace: "log", limits: [] } });
  expect(cluster.metadata.state.version).toEqual(version);
});

test("the controller sums a tenant's throttle time over the live brokers, and forgets it later", async () => {
  const cluster = new TestCluster({ tenancy: tenancyWith() });
  await cluster.start(3);
  let tenantThrottles = [{ namespace: "billing", throttleMs: 1000 }];
  const idle = { sizeBytes: 0, disk: null, bytesIn: 0, bytesOut: 0, busyMs: 0 };
  let periodMs = 5000;
  for (const broker of cluster.brokers) {
    broker.load = () => ({ type: "loadReport", periodMs, topics: [], broker: { ...idle, tenantThrottles } });
  }
  const throttles = (): object => Object.fromEntries(cluster.controller.view().tenantThrottleMs());
  await cluster.pass(6000);
  expect(throttles()).toEqual({ billing: 600 });
  cluster.broker(3).die();
  await cluster.pass(6000);
  expect(throttles()).toEqual({ billing: 400 });
  [tenantThrottles, periodMs] = [[], 3_600_000];
  await cluster.pass(6000);
  expect(throttles()).toEqual({});
});
