import { beforeEach, describe, expect, test } from "@jest/globals";
import { Metrics } from "#base/metrics.ts";
import type { QuotaValues } from "#contract/quotas.ts";
import { CLUSTER_NAMESPACE, userRowIn } from "../testing/tenant-users.ts";
import { TestBroker } from "../testing/test-broker.ts";
import { Meter } from "./meter.ts";
import { RequestQuotaCharge } from "./request-quota-charge.ts";

const [PRODUCE, FETCH] = ["producer_byte_rate", "consumer_byte_rate"] as const;
const USERS = ["billing.a", "billing.b", "shipping.a", `${CLUSTER_NAMESPACE}.a`];

let broker: TestBroker;

const meterOf = (user: string): Meter => new Meter(broker.context.quotas, { user, clientId: "c" });

function addUsers(...names: string[]): void {
  const users = names.map((name) => userRowIn(name.split(".")[0]!, name));
  broker.apply({ security: { decoyKey: "key", users, acls: [] } });
}

const removeUsers = (...removedUsers: string[]): void =>
  broker.apply({ security: { decoyKey: "key", users: [], removedUsers, acls: [] } });

const limit = (totalQuotas?: QuotaValues): void =>
  broker.image.applyTotalQuotas({ namespace: CLUSTER_NAMESPACE, limits: totalQuotas ? [{ totalQuotas }] : [] });

/** The values of a metric, by "TENANT DIRECTION". */
function seriesOf(name: string): Record<string, number> {
  const metrics = new Metrics();
  broker.context.quotas.addMetrics(metrics);
  const { samples } = metrics.read().find((family) => family.name === name)!;
  return Object.fromEntries(Array.from(samples, ({ labels, value }) => [Object.values(labels).join(" "), value]));
}

beforeEach(() => {
  broker = new TestBroker();
  addUsers(...USERS);
  limit({ [PRODUCE]: 1000, [FETCH]: 2000 });
});

describe("a total quota", () => {
  test("is shared by the users of a tenant, and by no other user", async () => {
    expect([meterOf("billing.a").charge(PRODUCE, 6000), meterOf("billing.b").charge(PRODUCE, 6000)]).toEqual([0, 2000]);
    expect(USERS.map((user) => meterOf(user).waitMs(PRODUCE))).toEqual([2000, 2000, 0, 0]);
    expect(meterOf("billing.a").waitMs(FETCH)).toBe(0);
    await broker.clock.advance(2000);
    expect(meterOf("billing.a").waitMs(PRODUCE)).toBe(0);
  });

  test.each([`${CLUSTER_NAMESPACE}.a`, "billing.without-a-row"])("does not apply to %s", (user) => {
    expect([meterOf(user).isFree, meterOf(user).charge(PRODUCE, 1e9)]).toEqual([true, 0]);
  });

  test.each([
    [500, 14_000],
    [1100, 2000],
  ])("and a user's own quota of %d give the longer throttle time", (own, throttleMs) => {
    broker.apply({ quotas: [{ entity: { user: "billing.a" }, values: { [PRODUCE]: own } }] });
    expect(meterOf("billing.a").charge(PRODUCE, 12_000)).toBe(throttleMs);
  });

  test("bounds a fetch response, and empties it while the tenant is throttled", () => {
    broker.apply({ quotas: [{ entity: { user: "billing.b" }, values: { [FETCH]: 100 } }] });
    expect([meterOf("billing.a").portion(FETCH), meterOf("billing.b").portion(FETCH)]).toEqual([20_000, 1000]);
    meterOf("billing.a").add(FETCH, 22_000);
    const charge = new RequestQuotaCharge(meterOf("billing.b"));
    expect([charge.bytesToFetch(), charge.throttleMs]).toEqual([0, 1000]);
    charge.fetched(0);
    expect(seriesOf("tidemark_tenant_throttle_seconds_total")["billing fetch"]).toBe(1);
  });

  test("comes from the entry that names the namespace, key by key", () => {
    const named = { namespaces: ["billing"], totalQuotas: { [PRODUCE]: 10 } };
    const limits = [{ totalQuotas: { [PRODUCE]: 1000, [FETCH]: 2000 } }, named];
    broker.image.applyTotalQuotas({ namespace: CLUSTER_NAMESPACE, limits });
    const portions = (user: string): number[] => [PRODUCE, FETCH].map((key) => meterOf(user).portion(key));
    expect([...portions("billing.a"), ...portions("shipping.a")]).toEqual([100, 20_000, 10_000, 20_000]);
  });

  test("follows a change of the limit on an open connection, and ends with the limit", () => {
    const meter = meterOf("billing.a");
    expect(meter.charge(PRODUCE, 30_000)).toBe(20_000);
    limit({ [PRODUCE]: 2000 });
    expect(meter.waitMs(PRODUCE)).toBe(5000);
    limit();
    expect(meter.charge(PRODUCE, 1e9)).toBe(0);
  });

  test("is not reset when the tenant replaces all its users", () => {
    meterOf("billing.a").add(PRODUCE, 30_000);
    removeUsers("billing.a", "billing.b");
    const meter = meterOf("billing.c");
    expect(meter.isFree).toBe(true);
    addUsers("billing.c");
    expect(meter.waitMs(PRODUCE)).toBe(20_000);
  });
});

test("a tenant has one series for each direction, with or without a quota, until its last user is removed", () => {
  limit();
  broker.apply({ quotas: [{ entity: { user: "billing.b" }, values: { [PRODUCE]: 1 } }] });
  for (const user of USERS) meterOf(user).charge(PRODUCE, 15);
  addUsers("billing.c");
  meterOf("billing.c").charge(FETCH, 7);
  removeUsers("shipping.a");
  expect(seriesOf("tidemark_tenant_bytes_total")).toEqual({ "billing produce": 30, "billing fetch": 7 });
  expect(seriesOf("tidemark_tenant_throttle_seconds_total")).toEqual({ "billing produce": 5, "billing fetch": 0 });
});

test("no request is metered in a cluster without tenants", () => {
  const { quotas } = broker.context;
  expect(quotas.isOff).toBe(false);
  broker.image.applyTotalQuotas(undefined);
  expect(quotas.isOff).toBe(true);
  limit({ [PRODUCE]: 1000 });
  removeUsers("billing.a", "billing.b", "shipping.a");
  expect(quotas.isOff).toBe(true);
});
