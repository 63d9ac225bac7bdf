import { writeFileSync } from "node:fs";
import path from "node:path";
import { afterEach, beforeEach, expect, jest, test } from "@jest/globals";
import { Kafka, logLevel } from "kafkajs";
import { withAdmin } from "../harness/clients/with-admin.ts";
import { LiveSite } from "../harness/live-site.ts";
import { everythingShown, leaks, secretsIn } from "./secret-search.ts";

jest.setTimeout(240_000);

const CLUSTER = `apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata: {name: closed}
spec:
  replicas: 1
  listeners: [{port: 9092, authentication: {}}]
  authorization: {}
  config: {audit.log.enable: true}
`;

let site: LiveSite;

beforeEach(() => {
  site = new LiveSite();
});
afterEach(() => site.dispose());

const topicsSeenBy = async (username: string, password: string): Promise<string[]> => {
  const sasl = { mechanism: "scram-sha-512", username, password } as const;
  const brokers = site.clusterFile().bootstrap.split(",");
  const kafka = new Kafka({ brokers, sasl, logLevel: logLevel.NOTHING, retry: { retries: 0 } });
  return await withAdmin(kafka, (admin) => admin.listTopics());
};

test("on a closed cluster commands log in by themselves, and users may do what ACLs allow", async () => {
  const file = path.join(site.folder, "cluster.yaml");
  writeFileSync(file, CLUSTER);
  const up = await site.started("-f", file, "--port", "0");
  for (const topic of ["orders", "secrets"]) await site.json("topics", "create", topic);
  const { password } = (await site.json("users", "create", "alice")) as { password: string };
  expect(await topicsSeenBy("alice", password)).toEqual([]);
  await site.json("acls", "add", "alice", "read", "--topic", "orders");
  expect(await topicsSeenBy("alice", password)).toEqual(["orders"]);
  await expect(topicsSeenBy("alice", "wrong")).rejects.toThrow("invalid credentials");
  // Without the file the cluster is as closed as it was, with the same users and ACLs.
  expect(await site.stop(up)).toBe(0);
  await site.started();
  expect(await topicsSeenBy("alice", password)).toEqual(["orders"]);
  expect(await site.json("acls", "list")).toMatchObject([{ principal: "User:alice", operation: "READ" }]);
  await site.json("acls", "remove", "alice", "read", "--topic", "orders");
  expect(await topicsSeenBy("alice", password)).toEqual([]);

  // A principal names its user. What was stored as written is removed by the same words.
  const rule = ["User:alice", "DescribeConfigs", "--topic", "orders"];
  expect(await site.json("acls", "add", ...rule)).toMatchObject({ principal: "User:alice" });
  await site.json("acls", "add", ...rule, "--literal");
  for (const principal of ["User:alice", "User:User:alice"]) {
    expect(await site.json("acls", "remove", ...rule)).toMatchObject({ removed: { principal } });
  }
  const quota = ["set", "producer_byte_rate=1000", "--user", "User:alice"];
  expect(await site.json("quotas", ...quota)).toMatchObject({ entity: { user: "alice" } });

  // A user may change its own password, though brokers cut it off for that.
  for (const right of ["alter", "describe"]) await site.json("acls", "add", "alice", right, "--on-cluster");
  const own = path.join(site.folder, "alice.properties");
  const login = `ScramLoginModule required username="alice" password="${password}";`;
  const protocol = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n";
  writeFileSync(own, `${protocol}sasl.jaas.config=${login}\n`);
  const renewed = (await site.json("users", "renew", "alice", "--command-config", own)) as { password: string };
  await expect(topicsSeenBy("alice", password)).rejects.toThrow("invalid credentials");
  expect(await topicsSeenBy("alice", renewed.password)).toEqual([]);
  // The first user's password stands in a file, by which commands log in.
  const first = await site.run(["users", "renew", "admin", "--data", site.folder]).told();
  expect(first).toMatchObject({ code: 1, err: expect.stringContaining("admin-password") });
  await site.json("users", "delete", "alice");
  await expect(topicsSeenBy("alice", renewed.password)).rejects.toThrow("invalid credentials");

  const secrets = { "alice's password": password, "alice's next one": renewed.password, ...secretsIn(site.folder) };
  const shown = await everythingShown(site);
  expect(shown["logs/broker-0.log"]).toContain('"message":"audit: login"');
  expect(leaks(shown, secrets)).toEqual([]);
});
