import { writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import { until } from "#testing/until.ts";
import { LiveSite } from "../harness/live-site.ts";

const CLUSTER = `apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata: {name: shared}
spec:
  replicas: 3
  listeners: [{port: 9092, authentication: {}}]
  authorization: {}
  http: {schemaRegistry: {}, records: false}
`;

const site = new LiveSite();
const passwords = new Map<string, string>();

/** Alice may write to the topic `orders`, and Bob to every topic whose name starts with `bob.`. */
beforeAll(async () => {
  const file = path.join(site.folder, "cluster.yaml");
  writeFileSync(file, CLUSTER);
  await site.started("-f", file, "--http-port", "0");
  for (const user of ["alice", "bob"]) {
    passwords.set(user, (await site.json<{ password: string }>("users", "create", user)).password);
  }
  await site.json("acls", "add", "alice", "write", "--topic", "orders");
  await site.json("acls", "add", "bob", "write", "--topic", "bob.", "--prefix");
  // Each broker applies the ACLs on its own.
  for (const broker of [0, 1, 2])
    await until(async () => (await as("bob", broker)("GET /topics/bob.x")).status === 404);
});

afterAll(() => site.dispose());

/** A client of one broker. `route` is a method and a URL's path. */
const as =
  (user: string, broker = 0) =>
  async (route: string, body?: object): Promise<{ status: number; body: Record<string, unknown> }> => {
    const [method, url] = route.split(" ") as [string, string];
    const authorization = `Basic ${btoa(`${user}:${passwords.get(user)}`)}`;
    const response = await fetch(`${site.clusterFile().brokers[broker]?.api}${url}`, {
      method,
      headers: { authorization, "content-type": "application/vnd.schemaregistry.v1+json" },
      body: JSON.stringify(body) ?? null,
    });
    return { status: response.status, body: (await response.json()) as Record<string, unknown> };
  };

const record = (name: string, ...fields: object[]) => ({ schema: JSON.stringify({ type: "record", name, fields }) });
const failure = (code: number) => ({ body: { error_code: code } });

test("tenants neither see nor change each other's schemas, and ids survive a failover", async () => {
  const [alice, bob] = [as("alice"), as("bob")];
  const order = record("Order", { name: "id", type: "long" });
  const { id, guid } = (await alice("POST /subjects/orders-value/versions", order)).body;
  expect(await alice(`GET /schemas/ids/${id}`)).toMatchObject({ status: 200, body: order });
  expect(
    await alice("POST /subjects/orders-value/versions", record("Order", { name: "due", type: "long" })),
  ).toMatchObject({
    status: 409,
    body: { message: expect.stringContaining("due") },
  });
  expect(await alice("DELETE /subjects/orders-value")).toMatchObject(failure(40301));
  expect(await alice("PUT /config", { compatibility: "NONE" })).toMatchObject(failure(40301));
  expect(await alice("POST /topics/orders", { records: [{}] })).toMatchObject(failure(404));
  expect(await as("nobody")("GET /subjects")).toMatchObject(failure(40101));

  // The broker has cached the id by now.
  expect(await bob(`GET /schemas/ids/${id}`)).toMatchObject(failure(40403));
  expect(await bob(`GET /schemas/guids/${guid}`)).toMatchObject(failure(40403));
  expect(await bob("GET /subjects/orders-value/versions/1")).toMatchObject(failure(40301));
  expect(await bob("POST /subjects/orders-key/versions", order)).toMatchObject(failure(40301));
  const references = [{ name: "Order", subject: "orders-value", version: 1 }];
  const wrapper = { ...record("Wrapper", { name: "order", type: "Order" }), references };
  expect(await bob("POST /subjects/bob.orders-value/versions", wrapper)).toMatchObject(failure(40301));
  expect((await bob("GET /subjects")).body).toEqual([]);

  // The cached subjects do not deny Bob the id that he now shares.
  expect((await bob("POST /subjects/bob.shop%2Forder/versions/", order)).body["id"]).toBe(id);
  expect(await bob(`GET /schemas/ids/${id}`)).toMatchObject({ status: 200, body: order });
  expect((await bob(`GET /schemas/ids/${id}/subjects`)).body).toEqual(["bob.shop/order"]);
  expect((await alice("GET /subjects")).body).toEqual(["orders-value"]);

  const leader = await site.leaderOf(SCHEMAS_TOPIC);
  const survivor = as("alice", leader === 1 ? 2 : 1);
  site.killBroker(leader);
  expect(await survivor(`GET /schemas/ids/${id}`)).toMatchObject({ status: 200, body: order });
  const next = await survivor("POST /subjects/orders-key/versions", { schema: '"string"' });
  expect(next.body["id"]).toBeGreaterThan(id as number);
});
