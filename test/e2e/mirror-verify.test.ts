import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, beforeAll, expect, jest, test } from "@jest/globals";
import { nodeClock } from "#adapters/node-clock.ts";
import type { AclRow } from "#contract/acls.ts";
import { describeLogDirs } from "#protocol/apis/35-describe-log-dirs.ts";
import type { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { deleteAcl, storeAcls } from "../../client/admin/acl-requests.ts";
import { alterConfigs } from "../../client/admin/config-requests.ts";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { failMirrors, mirrorTopics } from "../../client/admin/mirror-requests.ts";
import { mirrorStatus } from "../../client/admin/mirror-status.ts";
import { requestDeletion, requestPartitions, requestTopic } from "../../client/admin/topic-requests.ts";
import { type VerifyResult, verifyMirror } from "../../mirror/verify/verify.ts";
import { ClientSite } from "../harness/client-site.ts";
import { linesOf, untilCoordinatorIsReady } from "../harness/live-site.ts";

jest.setTimeout(180_000);

class Side extends ClientSite {
  async start(): Promise<void> {
    await this.open("--http-port", "0", "--secure", "--schemas");
  }

  async create(name: string, partitions = 1, configs = {}): Promise<void> {
    await requestTopic(this.admin, { name, partitions, replicationFactor: 1, configs });
    await this.admin.createdPartitions(name);
  }

  async commit(id: string, offset: bigint): Promise<void> {
    await untilCoordinatorIsReady(this.admin, id);
    await new GroupAdmin(this.admin).commit(id, "classic", [{ topic: "orders", partition: 0, offset }]);
  }
}

/* The tests share two clusters, and build on each other. */
const [source, target] = [new Side(), new Side()];
let mirror: Run;

const inSource = (file: string): string => path.join(source.folder, file);
const from = (file = "client.properties") => [
  "--from",
  source.clusterFile().bootstrap,
  "--from-config",
  inSource(file),
];
const everything = (): string[] => [
  ...[...from(), "--acls", "--from-registry", source.clusterFile().schemaRegistry!],
  ...["--from-registry-auth-file", inSource("admin.auth"), "--from-registry-ca-file", inSource("tls/ca.crt")],
];

const acl = (user: string, changes: Partial<AclRow> = {}): AclRow => ({
  resourceType: "TOPIC",
  resourceName: "orders",
  patternType: "LITERAL",
  principal: `User:${user}`,
  host: "*",
  operation: "READ",
  permission: "ALLOW",
  ...changes,
});

const verified = async (topics: readonly string[]): Promise<VerifyResult> =>
  verifyMirror({
    source: source.admin,
    target: target.admin,
    sourceClusterId: (await source.admin.call((kafka) => kafka.metadata([]))).clusterId!,
    registries: { source: source.registry, target: target.registry },
    settings: { topics, groups: ["*"], copiesAcls: true },
    clock: nodeClock,
    isFull: true,
    timeoutMs: 0,
  });

const found = ({ differences }: VerifyResult): string[] =>
  differences.map(({ verdict, reason, name }) => `${verdict} ${reason} ${/User:(\w+)/.exec(name)?.[1] ?? name}`);

beforeAll(async () => {
  await Promise.all([source.start(), target.start()]);
  const [, user, password] = /username="(.*)" password="(.*)"/.exec(
    readFileSync(inSource("client.properties"), "utf8"),
  )!;
  writeFileSync(inSource("admin.auth"), `${user}:${password}`);
  for (const name of ["orders", "deleted", "failed", "recreated", "promoted"]) await source.create(name);
  await source.create("wide", 5, { "flush.messages": "1" });
  // These batches are larger than a sample, and displace each other in a response.
  const large = linesOf(50).map((line) => line.padEnd(40_000, "x"));
  await Promise.all([source.produce("orders", linesOf(9)), source.produce("promoted", linesOf(3))]);
  await source.produce("wide", large);
});

afterAll(() => Promise.all([source.dispose(), target.dispose()]));

test("a verification creates no topic, not even that of group offsets", async () => {
  const names = () =>
    Promise.all([source, target].map(async ({ admin }) => [...(await admin.cluster(null)).topics.keys()]));
  // A registry creates its own topic at its first request.
  await Promise.all([source.registry.subjects(), target.registry.subjects(), source.commit("billing", 2n)]);
  const { clusterId, topics } = await source.admin.call((kafka) => kafka.metadata(["orders"]));
  const origin = { sourceClusterId: clusterId!, sourceTopicId: topics[0]!.topicId };
  await mirrorTopics(target.admin, [{ name: "orders", partitionCount: 1, config: {}, ...origin }]);
  await target.admin.createdPartitions("orders");
  const before = await names();
  const expected = ["unverified NotVerified typo", "different MissingTopic wide", "different OffsetsDiffer billing"];
  expect(found(await verified(["orders", "wide", "typo"]))).toEqual(expect.arrayContaining(expected));
  expect(await names()).toEqual(before);
});

test("the command waits for the mirror, and exits with 0", async () => {
  await Promise.all([source.register("orders-value", "Order"), source.commit("moved", 1n)]);
  await storeAcls(source.admin, [acl("revoked"), acl("fenced", { operation: "WRITE" })]);
  mirror = target.run(["mirror", "run", "--data", target.folder, ...everything()]);
  const result = await target.json("mirror", "verify", ...everything(), "--timeout", "80");
  const compared = { topics: 6, partitions: 10, groups: 2, subjects: 1 };
  expect(result).toMatchObject({ isVerified: true, compared, differences: [], unverified: [] });
  expect((await mirrorStatus(target.admin, ["wide"]))?.topics[0]?.flushMessages).toBe("1");
});

test("after a promotion, only records that are written to the source are a difference", async () => {
  expect((await target.told("mirror", "promote", "promoted", "--yes")).code).toBe(0);
  await target.stop(mirror);
  await target.produce("promoted", linesOf(4, 100));
  expect(found(await verified(["*"]))).toEqual(["documented Promoted promoted"]);
  await source.produce("promoted", linesOf(2));
  const { code, out } = await target.told("mirror", "verify", ...from(), "--topics", "promoted");
  expect(out).toContain("clients wrote offsets 3 to 4 to the source after the promotion\n  Remedy: stop the source's");
  expect(code).toBe(3);
});

test("a topic that the user may not read or describe is never verified", async () => {
  writeFileSync(inSource("password"), "only-describes-here");
  await source.told("users", "create", "limited", "--password-file", inSource("password"));
  const login = 'username="limited" password="only-describes-here"';
  const properties = readFileSync(inSource("client.properties"), "utf8").replace(/username=".*"/, login);
  writeFileSync(inSource("limited.properties"), properties);
  const grants = [acl("limited", { operation: "DESCRIBE" }), acl("limited", { operation: "DESCRIBE_CONFIGS" })];
  await storeAcls(source.admin, grants);
  const selection = ["--topics", "orders,wide", "--groups", "", "--json"];
  const { code, out } = await target.told("mirror", "verify", ...from("limited.properties"), ...selection);
  const unverified = [{ name: "wide" }, { name: "orders", message: expect.stringContaining("not authorized") }];
  expect({ code, ...JSON.parse(out) }).toMatchObject({ code: 1, unverified, documented: [{ reason: "HiddenNames" }] });
  for (const grant of grants) await deleteAcl(source.admin, grant);
});

test("each kind of difference is named", async () => {
  await source.produce("orders", linesOf(1));
  for (const name of ["deleted", "recreated"]) await requestDeletion(source.admin, name);
  for (const name of ["recreated", "new", "clash"]) await source.create(name);
  await target.create("clash");
  await requestPartitions(source.admin, "wide", 6);
  const { topicId } = (await mirrorStatus(target.admin, ["failed"]))!.topics[0]!;
  await failMirrors(target.admin, [{ topicId, reason: "SourceTruncated", message: "delete it" }]);
  await alterConfigs(source.admin, { kind: "topic", name: "orders" }, [["retention.ms", "999999999"]]);
  await alterConfigs(target.admin, { kind: "topic", name: "wide" }, [["retention.ms", "999999999"]]);
  await Promise.all([source.commit("billing", 5n), target.commit("moved", 7n)]);
  await source.register("orders-key", "Key");
  await source.registry.setLevel("orders-value", "FULL");
  await source.registry.setLevel(null, "FORWARD");
  await storeAcls(source.admin, [acl("added"), acl("ops", { resourceType: "CLUSTER", resourceName: "kafka-cluster" })]);
  for (const row of [acl("revoked"), acl("fenced", { operation: "WRITE" })]) await deleteAcl(source.admin, row);
  await until(async () => (await mirrorStatus(target.admin, ["failed"]))?.topics[0]?.mirror?.failure !== undefined);

  expect(found(await verified(["*"]))).toEqual([
    "different NameClash clash",
    "different SourceTopicMissing deleted",
    "different TopicFailed failed",
    "different MissingTopic new",
    "different SourceTopicRecreated recreated",
    "different PartitionCount wide",
    "different TargetBehind orders",
    "different WrittenAfterPromotion promoted",
    "different SettingDiffers orders",
    "documented LocalSetting wide",
    "different OffsetsDiffer billing",
    "documented GroupMoved moved",
    "different RegistrySetting *",
    "different SchemaDiffers orders-key",
    "different CompatibilityDiffers orders-value",
    "different AclMissing added",
    "documented AclKept fenced",
    "documented ClusterWideAcl ops",
    "different AclNotRemoved revoked",
  ]);
});

test("a check reports the registry's level, and a topic of Kafka Connect that is not selected", async () => {
  await source.create("connect-offsets", 1, { "cleanup.policy": "compact" });
  await source.create("order-status");
  const { out } = await source.run(["mirror", "check", ...everything(), "--topics", "wide", "--json"]).told();
  const { findings, ...report } = JSON.parse(out);
  expect(report).toMatchObject({ compatibilityLevel: "FORWARD" });
  expect(findings).toContainEqual(expect.objectContaining({ names: ["connect-offsets"] }));
  expect(findings).not.toContainEqual(expect.objectContaining({ severity: "unchecked" }));
});

test("a promotion makes no difference disappear, and each must be accepted by name", async () => {
  await storeAcls(source.admin, [acl("reader", { resourceName: "*" })]);
  await alterConfigs(target.admin, { kind: "topic", name: "orders" }, [["segment.ms", "999999999"]]);
  const subjects = ({ differences }: VerifyResult) => differences.map((one) => [one.verdict, one.kind, one.name]);
  const before = await verified(["orders"]);
  expect(found(before)).toEqual(
    expect.arrayContaining(["different ClusterWideAcl reader", "documented LocalSetting orders"]),
  );
  expect((await target.told("mirror", "promote", "orders", "--force", "--yes")).code).toBe(0);
  const after = await verified(["orders"]);
  expect(subjects(after)).toEqual(subjects(before));

  const options = after.differences
    .filter(({ verdict }) => verdict === "different")
    .map(({ kind, name, reason }) => `--accept=${kind}:${name}:${reason}`);
  const selection = [...everything(), "--topics", "orders", "--timeout", "0"];
  const { code, out, err } = await target.told("mirror", "verify", ...selection, ...options, "--accept=group:typo");
  expect(out).toMatch(/\nVerified, with \d+ accepted differences\. Not compared: .*--topics.*--full.*users.*\n$/);
  expect({ code, err }).toEqual({ code: 0, err: expect.stringContaining("group:typo matches no difference") });
});

test("the ACL of a topic that is not mirrored does not count as compared", async () => {
  const before = await verified(["orders"]);
  await storeAcls(source.admin, [acl("reader", { resourceName: "other" })]);
  expect((await verified(["orders"])).counts.acls).toBe(before.counts.acls);
});

test("a source without DescribeLogDirs is compared, and the result names the limit", async () => {
  const supported = found(await verified(["orders"]));
  jest.replaceProperty(describeLogDirs, "versions", { ...describeLogDirs.versions, min: 99, max: 99 });
  const result = await verified(["orders"]).finally(() => jest.restoreAllMocks());
  expect(found(result)).toEqual([expect.stringContaining("documented HiddenNames"), ...supported]);
  expect(result.notCompared).toContainEqual(expect.stringContaining("hidden from the source's user"));
});
