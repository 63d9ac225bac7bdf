import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, beforeAll, expect, jest, test } from "@jest/globals";
import type { AclRow } from "#contract/acls.ts";
import type { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { aclsOf, deleteAcl, storeAcls } from "../../client/admin/acl-requests.ts";
import { configsOf } from "../../client/admin/config-requests.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { advanceMirrors } from "../../client/admin/mirror-requests.ts";
import { mirrorStatus } from "../../client/admin/mirror-status.ts";
import { requestPartitions, requestTopic } from "../../client/admin/topic-requests.ts";
import { type Committed, commitOffsets, fetchOffsets } from "../../client/group-offsets.ts";
import type { Connection } from "../../client/network/connection.ts";
import { ClientSite } from "../harness/client-site.ts";
import { linesOf } from "../harness/live-site.ts";

jest.setTimeout(120_000);

/** A secured cluster with a schema registry, and its admin user's clients. */
class Side extends ClientSite {
  async start(): Promise<void> {
    await this.open("--http-port", "0", "--secure", "--schemas");
  }

  commit(groupId: string, offset: number, metadata = ""): Promise<void> {
    const offsets = [{ ...ORDERS, offset: BigInt(offset), metadata }];
    return this.#atCoordinator(groupId, (to) =>
      commitOffsets(to, { groupId, generationId: -1, memberId: "" }, offsets),
    );
  }

  async committed(id: string): Promise<Committed> {
    return (await this.#atCoordinator(id, (to) => fetchOffsets(to, id, [ORDERS], { includesMetadata: true })))[0]!;
  }

  #atCoordinator<T>(id: string, send: (to: Connection) => Promise<T>): Promise<T> {
    return this.admin.call((kafka) =>
      kafka.withRetries(async () => send(await kafka.connection(await kafka.coordinator("group", id)))),
    );
  }
}

/* The tests share two clusters, and build on each other. */
const [source, target] = [new Side(), new Side()];
const ORDERS = { topic: "orders", partition: 0 };
let mirror: Run;

const acl = (user: string, operation: AclRow["operation"], resource: Partial<AclRow> = {}): AclRow => ({
  resourceType: "TOPIC",
  resourceName: "orders",
  patternType: "LITERAL",
  principal: `User:${user}`,
  host: "*",
  operation,
  permission: "ALLOW",
  ...resource,
});

const inSource = (file: string): string => path.join(source.folder, file);

function startMirror(...args: string[]): Run {
  const from = ["--from", source.clusterFile().bootstrap, "--from-config", inSource("reader.properties")];
  const registry = [
    "--from-registry",
    source.clusterFile().schemaRegistry!,
    "--from-registry-auth-file",
    inSource("reader.auth"),
  ];
  registry.push("--from-registry-ca-file", inSource("tls/ca.crt"));
  return target.run(["mirror", "run", "--data", target.folder, ...from, ...registry, "--acls", ...args]);
}

/** The mirror's user in the source, which may only read. */
async function createReader(): Promise<void> {
  writeFileSync(inSource("reader.password"), "only-reads-here");
  await source.told("users", "create", "reader", "--password-file", inSource("reader.password"));
  const properties = readFileSync(inSource("client.properties"), "utf8");
  const own = properties.replace(/username=".*" password=".*"/, 'username="reader" password="only-reads-here"');
  expect(own).not.toBe(properties);
  writeFileSync(inSource("reader.properties"), own);
  writeFileSync(inSource("reader.auth"), "reader:only-reads-here");
  await storeAcls(source.admin, [
    acl("reader", "READ", { resourceName: "*" }),
    acl("reader", "DESCRIBE_CONFIGS", { resourceName: "*" }),
    acl("reader", "DESCRIBE", { resourceType: "GROUP", resourceName: "*" }),
    acl("reader", "DESCRIBE", { resourceType: "CLUSTER", resourceName: "kafka-cluster" }),
  ]);
}

const shopAcls = async (): Promise<string[]> =>
  (await aclsOf(target.admin)).flatMap((one) => (one.principal === "User:shop" ? [one.operation] : [])).sort();
const stateOf = async (topic: string) => (await mirrorStatus(target.admin, [topic]))?.topics[0]?.mirror;
const shareStart = async (): Promise<bigint | undefined> =>
  (await new GroupAdmin(target.admin).committed("workers", "share"))[0]?.offset;

beforeAll(async () => {
  await Promise.all([source.start(), target.start()]);
  for (const name of ["orders", "declared", "clash", "standby"]) {
    const configs = { "retention.ms": "-1" };
    await requestTopic(source.admin, { name, partitions: 1, replicationFactor: 1, configs });
  }
  await Promise.all([createReader(), source.produce("orders", linesOf(10)), source.produce("standby", linesOf(3))]);
  expect([await source.register("clash-value", "Theirs"), await target.register("local-value", "Ours")]).toEqual([
    1, 1,
  ]);
  for (const subject of ["orders-value", "standby-value", "org.shop.Shared"]) {
    await source.register(subject, subject.replaceAll(/\W/g, "_"));
  }
  await storeAcls(source.admin, [acl("shop", "READ"), acl("shop", "WRITE")]);
  await Promise.all([source.commit("billing", 4, "checkpoint"), source.commit("moved", 4), source.commit("ahead", 99)]);
  await new GroupAdmin(source.admin).commit("workers", "share", [{ ...ORDERS, offset: 3n }]);
});

afterAll(async () => {
  await Promise.all([source.dispose(), target.dispose()]);
});

test("with read access to the source, settings, offsets, ACLs and schemas are copied", async () => {
  mirror = startMirror("--promote", "declared");
  // A promotion first copies everything.
  await mirror.says("topic promoted");
  await until(async () => (await target.committed("ahead")).offset === 10n && (await shareStart()) === 3n);
  await until(
    async () => (await target.committed("moved")).offset === 4n && (await target.committed("billing")).offset === 4n,
  );
  expect(await target.committed("billing")).toMatchObject({ metadata: "checkpoint", leaderEpoch: -1 });
  const configs = await configsOf(target.admin, { kind: "topic", name: "orders" });
  expect(configs.find(({ name }) => name === "retention.ms")?.value).toBe("-1");
  expect(await shopAcls()).toEqual(["READ", "WRITE"]);
  expect([(await target.registry.version("orders-value", 1)).id, await target.registry.mode("orders-value")]).toEqual([
    2,
    "IMPORT",
  ]);
  expect((await stateOf("clash"))?.failure?.reason).toBe("SchemaConflict");
  expect([await stateOf("declared"), (await stateOf("orders"))?.state]).toEqual([null, "copying"]);
});

test("a promotion survives a restart of the mirror, copies the last changes, and rewinds no group", async () => {
  await target.stop(mirror);
  await target.commit("moved", 8);
  await requestPartitions(source.admin, "orders", 2);
  await Promise.all([deleteAcl(source.admin, acl("shop", "READ")), deleteAcl(source.admin, acl("shop", "WRITE"))]);
  await advanceMirrors(target.admin, [(await mirrorStatus(target.admin, ["orders"]))!.topics[0]!.topicId], "draining");

  await source.produce("orders", linesOf(10, 10));
  mirror = startMirror();
  await mirror.says("topic updated");
  await source.commit("billing", 7);
  await until("the new process has sent a heartbeat", async () => {
    const topic = (await mirrorStatus(target.admin, ["orders"]))!.topics[0]!;
    return topic.mirror?.state !== "draining" || topic.partitions.every((one) => one.heartbeatAgeMs < 5000);
  });
  const promotion = await target.told("mirror", "promote", "orders");
  expect(promotion).toMatchObject({ code: 0, out: expect.stringMatching(/^orders +promoted\n$/) });

  expect([(await target.committed("billing")).offset, (await target.committed("moved")).offset]).toEqual([7n, 8n]);
  expect(await shopAcls()).toEqual(["WRITE"]);
  expect([await target.registry.mode("orders-value"), await target.registry.mode("org.shop.Shared")]).toEqual([
    null,
    "IMPORT",
  ]);
  await target.produce("orders", linesOf(5, 20));
  expect(await target.consume("orders")).toHaveLength(25);
});

test("a failed or unknown topic is rejected before anything changes", async () => {
  const [failed, unknown] = await Promise.all([
    target.told("mirror", "promote", "--all"),
    target.told("mirror", "promote", "standby", "typo"),
  ]);
  expect(failed).toMatchObject({ code: 1, err: expect.stringContaining("clash: mirroring has failed") });
  expect(unknown).toMatchObject({ code: 1, err: expect.stringContaining("topic typo is not mirrored") });
  expect((await stateOf("standby"))?.state).toBe("copying");
});

test("a forced promotion needs neither the source nor the mirror, and says what may be missing", async () => {
  await Promise.all([target.stop(mirror), source.stop(source.running)]);
  const { code, err } = await target.told("mirror", "promote", "--all", "--force");
  expect({ code, err }).toEqual({ code: 0, err: expect.stringMatching(/standby: records written .* may be missing/) });
  expect([await target.registry.mode("standby-value"), await target.registry.mode("org.shop.Shared")]).toEqual([
    null,
    null,
  ]);
  await target.produce("standby", linesOf(2, 3));
  expect(await target.consume("standby")).toEqual([...linesOf(3), ...linesOf(2, 3)]);
  const { promotions } = (await mirrorStatus(target.admin))!;
  const forced = promotions.filter(({ isForced }) => isForced).map(({ name }) => name);
  expect(forced.sort()).toEqual(["clash", "standby"]);
});
