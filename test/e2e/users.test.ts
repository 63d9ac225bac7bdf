import { readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterEach, beforeEach, expect, jest, test } from "@jest/globals";
import { Kafka, logLevel } from "kafkajs";
import { withAdmin } from "../harness/clients/with-admin.ts";
import { LiveSite } from "../harness/live-site.ts";

jest.setTimeout(240_000);

let site: LiveSite;

beforeEach(() => {
  site = new LiveSite();
});
afterEach(() => site.dispose());

/** What a pod would find where the Secret is mounted. */
const mounted = (file: string): string =>
  readFileSync(path.join(site.folder, "secrets", "billing-kafka", file), "utf8");

const topicsSeenWith = async (password: string): Promise<string[]> => {
  const sasl = { mechanism: "scram-sha-256", username: mounted("username"), password } as const;
  const brokers = mounted("bootstrap.servers").split(",");
  const kafka = new Kafka({ brokers, sasl, logLevel: logLevel.NOTHING, retry: { retries: 0 } });
  return await withAdmin(kafka, (admin) => admin.listTopics());
};

test("the User of a file has its rights and a folder to connect with, and keeps both over a restart", async () => {
  const up = ["-f", "examples/user.yaml", "--port", "0", "--brokers", "1"];
  const first = await site.started(...up);
  expect(first.err).toContain("user billing: created; client properties: ");
  await site.json("topics", "create", "secrets");
  const password = mounted("password");
  expect(await topicsSeenWith(password)).toEqual(["orders"]);
  const config = path.join(site.folder, "secrets", "billing-kafka", "client.properties");
  expect(await site.json("topics", "list", "--command-config", config)).toMatchObject([{ name: "orders" }]);
  expect(await site.stop(first)).toBe(0);

  // Without its password the user gets another one; the one before works on for a while.
  rmSync(path.join(site.folder, "secrets", "billing-kafka", "password"));
  const second = await site.started(...up);
  expect(second.err).toContain("user billing: changed");
  expect(mounted("password")).not.toBe(password);
  for (const one of [password, mounted("password")]) expect(await topicsSeenWith(one)).toEqual(["orders"]);
  await expect(topicsSeenWith("wrong")).rejects.toThrow("invalid credentials");
});

test("the quickstart's User is applied on a secure cluster, and keeps a later start from opening it", async () => {
  const quickstart = readFileSync("examples/quickstart.yaml", "utf8");
  const file = path.join(site.folder, "secure.yaml");
  writeFileSync(file, quickstart.replace("spec:", "spec:\n  security: Secure"));
  const secure = await site.started("-f", file, "--port", "0");
  expect(secure.err).toContain("user app: created");
  expect(await site.stop(secure)).toBe(0);
  const open = site.up("-f", "examples/quickstart.yaml");
  expect(await open.exit()).toBe(1);
  expect(open.err).toContain("(User app): Cluster quickstart has no listener that authenticates clients; add --secure");
});
