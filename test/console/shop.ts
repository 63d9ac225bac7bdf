/* A small shop's topics, traffic and consumer groups, for screenshots. */
import { setTimeout as pause } from "node:timers/promises";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { joinGroup } from "../harness/clients/group-members.ts";
import type { ConsoleSite, TestRecord } from "./harness.ts";

export const SHOP_TOPICS = {
  clicks: { partitions: 24 },
  inventory: { partitions: 12, config: { "cleanup.policy": "compact" } },
  invoices: { partitions: 6 },
  notifications: { partitions: 9 },
  orders: { partitions: 12, config: { "retention.ms": 2_592_000_000 } },
  "orders-dead-letters": { partitions: 3 },
  payments: { partitions: 12 },
  returns: { partitions: 6 },
  shipments: { partitions: 6 },
};

const pick = <T>(values: readonly T[], n: number): T =>
  values[(Math.imul(n + 1, 2_654_435_761) >>> 8) % values.length]!;

function order(n: number): TestRecord {
  const items = [{ sku: pick(["mug-04", "lamp-11", "desk-02", "chair-07"], n), quantity: pick([1, 1, 2, 3], n + 1) }];
  const fields = {
    status: pick(["paid", "paid", "paid", "shipped", "shipped", "placed", "placed", "declined"], n + 2),
    total: pick([12.9, 24.5, 49, 89.9, 129, 349], n + 3),
    currency: "EUR",
    country: pick(["DE", "FR", "NL", "ES", "SE", "PL"], n + 4),
    items,
  };
  const value = `{"id":${9_007_199_254_740_993n + BigInt(n)},${JSON.stringify(fields).slice(1)}`;
  return { key: `order-${100_000 + n}`, value, headers: { source: pick(["web", "app"], n) }, partition: n % 12 };
}

function click(n: number): TestRecord {
  const value = JSON.stringify({ page: pick(["/", "/cart", "/lamps", "/desks"], n), durationMs: 40 + (n % 900) });
  return { key: `session-${n % 500}`, value, partition: n % 24 };
}

/** Starts producers and consumers. The group `billing` is stuck. Returns a function that stops them. */
export async function openShop(site: ConsoleSite): Promise<() => Promise<void>> {
  let [orders, clicks, isOpen] = [0, 0, true];
  const write = async (step: number): Promise<void> => {
    const load = 1 + 0.35 * Math.sin(step / 14) + 0.15 * Math.sin(step / 5);
    const newOrders = Array.from({ length: Math.round(24 * load) }, () => order(orders++));
    const newClicks = Array.from({ length: Math.round(400 * load) }, () => click(clicks++));
    const payments = newOrders.slice(0, 12);
    await Promise.all([
      site.write("orders", newOrders),
      site.write("clicks", newClicks),
      site.write("payments", payments),
    ]);
  };
  for (let step = 0; step < 3; step++) await write(step);
  const offsets = Array.from({ length: 12 }, (_, partition) => ({ topic: "orders", partition, offset: 3n }));
  const groups = new GroupAdmin(site.admin);
  await groups.commit("billing", "classic", offsets);
  await groups.commit("monthly-report", "classic", offsets.slice(0, 2));
  const leave = await joinGroup(site.access, {
    type: "classic",
    group: "billing",
    topic: "orders",
    clientId: "billing",
  });
  for (const [topic, group] of Object.entries({ orders: "fulfilment", payments: "fraud-check", clicks: "analytics" })) {
    site.run(["consume", topic, "--data", site.folder, "--group", group, "--format", "%p"]);
  }
  const traffic = (async (): Promise<void> => {
    for (let step = 0; isOpen; step++) await Promise.all([write(step), pause(500)]);
  })();
  return async () => {
    isOpen = false;
    await Promise.all([traffic, leave()]);
  };
}
