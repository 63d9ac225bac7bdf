import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { brokerAccess } from "./broker-access.ts";

/** The data directory of a stopped cluster. No test here opens a connection. */
const data = mkdtempSync(path.join(tmpdir(), "broker-access-"));
writeFileSync(path.join(data, "identity.json"), "{}");
afterAll(() => rmSync(data, { recursive: true }));

function configWith(text: string): string {
  writeFileSync(path.join(data, "other.properties"), text);
  return path.join(data, "other.properties");
}

test("bootstrap.servers of --command-config takes precedence over the default data directory", async () => {
  const commandConfig = configWith("bootstrap.servers=127.0.0.1:1\n");
  expect((await brokerAccess({ data, commandConfig })).brokers).toEqual(["127.0.0.1:1"]);
});

test("--bootstrap and --data take precedence over bootstrap.servers of --command-config", async () => {
  const commandConfig = configWith("bootstrap.servers=127.0.0.1:1\n");
  expect((await brokerAccess({ data, commandConfig, bootstrap: "127.0.0.1:2" })).brokers).toEqual(["127.0.0.1:2"]);
  await expect(brokerAccess({ data, commandConfig, isDataNamed: true })).rejects.toThrow("no cluster is running");
});

test("a --command-config without bootstrap.servers applies to the default data directory", async () => {
  await expect(brokerAccess({ data, commandConfig: configWith("client.id=x\n") })).rejects.toThrow(
    "no cluster is running",
  );
});
