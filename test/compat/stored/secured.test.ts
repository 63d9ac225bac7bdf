import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterEach, expect, test } from "@jest/globals";
import { nodeClock } from "#adapters/node-clock.ts";
import { silent } from "#base/logging.ts";
import { Site } from "../../../cli/up/testing/site.ts";
import { stateOf } from "../../../controller/machine/state.ts";
import type { ShardObject } from "../../../operator/adapters/kubernetes/shard-objects.ts";
import { ShardStore } from "../../../operator/adapters/kubernetes/shard-store.ts";
import { FakeApi, FakeShardObjects } from "../../../operator/adapters/kubernetes/testing/fake-shard-objects.ts";
import { accessOf, PASSWORD } from "./access.ts";
import { unpack } from "./archive.ts";
import { CLUSTER_WRITERS, fixtureOf, type Writer, WRITERS } from "./fixtures.ts";

const at = (name: string): string => path.join(import.meta.dirname, name);
const storedBy = (writer: Writer) =>
  JSON.parse(readFileSync(fixtureOf(writer, "secured.json"), "utf8")) as {
    access: { users: { user: string }[]; acls: unknown[]; quotas: unknown[] };
    shards: ShardObject[];
  };
let site: Site;
afterEach(() => site?.dispose());

/** The names of the topics that this user can list, or the command's error. */
async function seenBy(user: string, password: string): Promise<string> {
  const file = path.join(site.folder, `${user}.properties`);
  const login = `ScramLoginModule required username="${user}" password="${password}";`;
  writeFileSync(file, `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config=${login}\n`);
  const { out, err } = await site.run(["topics", "list", "--data", site.folder, "--command-config", file]).told();
  return `${out}${err}`;
}

test.each(CLUSTER_WRITERS)(
  "written by %s: a secured cluster opens with users, passwords, ACLs and quotas",
  async (writer) => {
    site = new Site();
    unpack(fixtureOf(writer, "secured.tar.gz"), site);
    await site.up("-f", at("secured.yaml")).ready();
    expect(await accessOf(site)).toEqual(storedBy(writer).access);
    const seen = await seenBy("alice", PASSWORD);
    expect([seen.includes("orders"), seen.includes("wages")]).toEqual([true, false]);
    expect(await seenBy("alice", "another")).toContain("Authentication failed");
  },
);

test.each(WRITERS)("written by %s: MetadataShards with users, ACLs and quotas are read whole", async (writer) => {
  const stored = storedBy(writer);
  const api = new FakeApi();
  for (const object of stored.shards) api.put(object);
  const options = { cluster: "log", labels: { "tidemark.dev/cluster": "log" } };
  const { state, version } = await new ShardStore(
    { objects: new FakeShardObjects(api), clock: nodeClock, logger: silent },
    options,
  ).load();
  const { security, quotas } = stateOf(state, version, {});
  const { users, acls, quotas: limits } = stored.access;
  expect([...security.users.keys()].sort()).toEqual(users.map(({ user }) => user).sort());
  expect([security.acls.size, quotas.size]).toEqual([acls.length, limits.length]);
});
