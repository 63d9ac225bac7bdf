import { writeFileSync } from "node:fs";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { LiveSite } from "../harness/live-site.ts";

const apiVersion = "tidemark.dev/v1alpha1";
const MONEY = { type: "record", name: "Money", fields: [] };
const ORDER = { type: "record", name: "Order", fields: [{ name: "total", type: "Money" }] };
const references = [{ name: "Money", subject: "money", version: 1 }];

let site: LiveSite;
beforeEach(() => void (site = new LiveSite()));
afterEach(() => site.dispose());

/** The order's Schema precedes the Schema that it references. */
function fileWith(cluster: object, orders: readonly object[]): string {
  const schema = (name: string, spec: object): object => ({
    ...{ apiVersion, kind: "Schema", metadata: { name } },
    spec: { clusterRef: { name: "shop" }, ...spec },
  });
  const objects = [
    { apiVersion, kind: "Cluster", metadata: { name: "shop" }, spec: { replicas: 2, ...cluster } },
    schema("orders-value", {
      compatibility: "FULL",
      versions: orders.map((order) => ({ schema: JSON.stringify(order), references })),
    }),
    schema("money", { versions: [{ schema: JSON.stringify(MONEY) }] }),
  ];
  const file = path.join(site.folder, "cluster.yaml");
  writeFileSync(file, objects.map((object) => JSON.stringify(object)).join("\n---\n"));
  return file;
}

test("up -f registers Schemas in a secured cluster, and fails with the cause of an incompatibility", async () => {
  const cluster = { security: "Secure", http: { schemaRegistry: {} } };
  const first = await site.started("-f", fileWith(cluster, [ORDER]), "--http-port", "0");
  expect(first.err).toContain("subject orders-value: version 1, id 2");
  expect((await site.told("schemas", "compatibility", "orders-value")).out).toContain("FULL");
  await site.stop(first);
  const second = site.up("-f", fileWith(cluster, [ORDER, { ...ORDER, fields: [] }]));
  expect(await second.exit()).toBe(1);
  expect(second.err).toMatch(/subject orders-value: spec.versions\[1\]: .*incompatible.*total/);
});

test("up -f rejects a Schema for a Cluster without a registry", async () => {
  const run = site.up("-f", fileWith({}, [ORDER]));
  expect(await run.exit()).not.toBe(0);
  expect(run.err).toContain("Schema orders-value: the schema registry is off; enable it with");
});
