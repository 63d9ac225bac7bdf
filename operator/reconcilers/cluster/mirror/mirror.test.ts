import type { V1Deployment } from "@kubernetes/client-node";
import { describe, expect, jest, test } from "@jest/globals";
import type { TopicId } from "#base/ids.ts";
import type { CombinedReport } from "#contract/mirror-report.ts";
import { NO_PROMOTIONS, type TopicMirror, withPromotionRows } from "#contract/mirror.ts";
import type { MirrorLagSummary } from "#contract/mirror-lag.ts";
import { fieldsOf } from "../../../ports/kubernetes.ts";
import type { ClusterSpec } from "../../../resources/cluster.ts";
import type { MirrorSpec } from "../../../resources/mirror.ts";
import { base64, secretText } from "../../../specs/certificates.ts";
import { brokerWith, topicWith } from "../../testing/fake-controls.ts";
import { World } from "../../testing/world.ts";

const MIRROR = { source: { bootstrapServers: ["kafka:9093"], secretName: "old" }, topics: ["orders*"] };
const SOURCE = { sourceClusterId: "old", sourceTopicId: "b".repeat(32) as TopicId };
/** Longer than the interval at which the operator polls a mirror. */
const POLL_MS = 12_000;

const shardOf = (world: World, shard = 0) =>
  fieldsOf<V1Deployment>(world.kubernetes.see("Deployment", `shop-mirror-${shard}`)).spec;
const argsOf = (world: World, shard = 0) => shardOf(world, shard)?.template.spec?.containers[0]?.args;
const changes = (world: World): string[] => world.kubernetes.writes.filter((write) => !write.startsWith("status "));

function mirroring(world: World): string {
  const { status, reason, message } = world.condition("Mirroring") ?? {};
  return `${status} ${reason}: ${message}`;
}

function putSecret(world: World, files: Readonly<Record<string, string>> = { "client.properties": "a=b" }): void {
  const data = Object.fromEntries(Object.entries(files).map(([key, text]) => [key, base64(text)]));
  world.kubernetes.put({ apiVersion: "v1", kind: "Secret", metadata: { name: "old", namespace: "apps" }, data });
}

/** Reports the first shard's pod as the kubelet does. */
async function runPod(world: World, container?: object): Promise<void> {
  const metadata = { ...shardOf(world)?.template.metadata, name: "shop-mirror-0-a", namespace: "apps" };
  const running = { state: { running: { startedAt: new Date(world.clock.now()).toISOString() } } };
  const injected = { name: "istio-proxy", ...running };
  const status = { containerStatuses: [injected, { name: "mirror", ...running, ...container }] };
  world.kubernetes.put({ apiVersion: "v1", kind: "Pod", metadata, status });
  await world.pass(POLL_MS);
}

async function started(mirror: Partial<MirrorSpec> = {}, spec: Partial<ClusterSpec> = {}): Promise<World> {
  const world = new World();
  putSecret(world);
  await world.start({ replicas: 1, security: "Secure", mirror: { ...MIRROR, ...mirror }, ...spec });
  if (shardOf(world) !== undefined) await runPod(world);
  return world;
}

function report(world: World, lag: Partial<MirrorLagSummary>, mirror: Partial<TopicMirror> = {}): void {
  const mirrorLag = { partitionCount: 1, lagRecords: 0, lagMs: 0, heartbeatAgeMs: 100, ...lag };
  const topics = [topicWith({ mirror: { ...SOURCE, state: "copying", ...mirror } })];
  world.control.set({ brokers: [brokerWith(0, { mirrorLag })], topics });
}

async function reported(world: World, ...what: [Partial<MirrorLagSummary>, Partial<TopicMirror>?]): Promise<string> {
  report(world, ...what);
  await world.pass(POLL_MS);
  return mirroring(world);
}

describe("spec.mirror", () => {
  test("changes only the mirror's objects when it is added, edited and removed", async () => {
    const world = new World();
    const get = jest.spyOn(world.kubernetes, "get");
    const spec = { replicas: 1, storage: { size: "1Gi" }, security: "Secure" } as const;
    await world.start(spec);
    expect(get.mock.calls.filter(([{ name }]) => name.includes("mirror"))).toEqual([]);
    expect(world.condition("Mirroring")).toBeUndefined();
    putSecret(world);
    world.kubernetes.writes.length = 0;
    world.edit({ mirror: { ...MIRROR, shards: 2, groups: [], promote: ["orders"] } });
    await world.pass();
    expect(argsOf(world, 1)?.slice(1).join(" ")).toBe(
      "--from=kafka:9093 --from-config=/etc/tidemark-source/client.properties --topics=orders* --groups= " +
        "--promote=orders --shard=1/2",
    );
    expect(secretText(world.kubernetes.see("Secret", "shop-mirror"), "client.properties")).toMatch(/SASL_SSL/);
    expect(shardOf(world, 1)?.template.spec?.containers[0]?.env).toEqual([
      { name: "TIDEMARK_SOURCE_DIRECTORY", value: "/etc/tidemark-source" },
      { name: "TIDEMARK_TARGET_ENFORCES_ACLS", value: "true" },
    ]);
    world.edit({ mirror: MIRROR });
    await world.pass();
    expect([0, 1].map((shard) => shardOf(world, shard)?.replicas)).toEqual([1, 0]);
    await runPod(world);
    await reported(world, {});
    world.replaceSpec(spec);
    expect(await reported(world, { heartbeatAgeMs: 40_000 })).toMatch(/^False MirrorStalled.*promote --force/);
    expect(world.condition("Reconciled")?.status).toBe("True");
    expect(world.kubernetes.see("Service", "shop-mirror")).toBeNull();
    expect(world.control.security().users.has("system:mirror")).toBe(false);
    expect(changes(world).filter((write) => !write.includes("shop-mirror"))).toEqual([]);
  });

  test.each<[Partial<ClusterSpec>, string[]]>([
    [{}, []],
    [{ security: "Open" }, ["TIDEMARK_MIRROR_ALLOW_OPEN"]],
    [{ security: "Secure", authorization: { mode: "Report" } }, []],
    [{ security: "Secure", authorization: { superUsers: ["User:ANONYMOUS"] } }, []],
  ])("may add protected topics without ACLs only if the spec says Open: %j", async (spec, variables) => {
    const world = new World();
    putSecret(world);
    await world.start({ replicas: 1, mirror: MIRROR, ...spec });
    const { env = [] } = shardOf(world)!.template.spec!.containers[0]!;
    expect(env.slice(1).map(({ name }) => name)).toEqual(variables);
    // A mirror of 0.7.0 would reject the option.
    expect(argsOf(world)).not.toContain("--allow-open");
  });

  test("is not restarted while the StatefulSet is recreated", async () => {
    const world = await started({}, { security: "Secure" });
    const before = shardOf(world)?.template;
    world.kubernetes.failures.set("apply StatefulSet", { kind: "refused", status: 403, message: "forbidden" });
    world.kubernetes.remove({ kind: "StatefulSet", namespace: "apps", name: "shop-broker" });
    await world.pass(POLL_MS);
    expect([world.kubernetes.see("StatefulSet", "shop-broker"), shardOf(world)?.template]).toEqual([null, before]);
  });

  test("says why it adds no topic to an open Cluster", async () => {
    const world = await started();
    const issues = [{ kind: "topic", name: "orders", reason: "TargetOpen", message: "secure it" }] as const;
    world.control.mirrorReport = { state: "current", ageMs: 0, issues, omittedCount: 0 };
    await world.pass(POLL_MS);
    expect(mirroring(world)).toBe("False TargetOpen: No topic is mirrored. topic:orders (TargetOpen): secure it.");
    expect(world.condition("Stalled")?.status).toBe("True");
  });

  test("annotates its ServiceAccount, and restarts only the mirror when the role changes", async () => {
    const [world, key] = [await started(), "eks.amazonaws.com/role-arn"];
    world.kubernetes.writes.length = 0;
    for (const role of ["first", "second", undefined]) {
      const before = shardOf(world)?.template;
      world.edit({ mirror: { ...MIRROR, ...(role && { serviceAccountAnnotations: { [key]: role } }) } });
      await world.pass(POLL_MS);
      expect(world.kubernetes.see("ServiceAccount", "shop-mirror")?.metadata.annotations?.[key]).toBe(role);
      expect(shardOf(world)?.template).not.toEqual(before);
    }
    expect(changes(world).filter((write) => !write.includes("shop-mirror"))).toEqual([]);
  });

  test.each([
    [" at a:1: cannot get a token from https://b (HTTP 503)", /^False SourceUnreachable.*Kubernetes restarts it/],
    [": cannot get a token for Amazon MSK: denied", /^False SourceConfigInvalid.*serviceAccountAnnotations/],
  ])("reports a process that gets no token (%#)", async (error, expected) => {
    const world = await started();
    const message = `tidemark: cannot connect to the source${error}`;
    await runPod(world, { state: { terminated: { exitCode: 1, message } } });
    expect(mirroring(world)).toMatch(expected);
  });

  test("has a user that may read only the selected topics and groups", async () => {
    const world = await started({ topics: ["orders*eu", "audit", "!orders-test"], groups: ["billing"] });
    const acls = [...world.control.security().acls.values()].filter((acl) => acl.principal === "User:system:mirror");
    const texts = acls.map((acl) => `${acl.operation} ${acl.resourceName}${acl.patternType === "PREFIXED" ? "*" : ""}`);
    expect(texts.sort().join()).toBe(
      "ALTER kafka-cluster,DELETE tidemark-mirror-*,DESCRIBE *,DESCRIBE_CONFIGS audit,DESCRIBE_CONFIGS orders*," +
        "READ audit,READ billing,READ orders*,READ tidemark-mirror-*",
    );
  });

  test("is admitted by a listener with peers, and waits for one that accepts its password", async () => {
    const world = await started({}, { listeners: [{ name: "a", port: 9092, networkPolicyPeers: [] }] });
    expect(JSON.stringify(world.kubernetes.see("NetworkPolicy", "shop-broker"))).toContain("tidemark-mirror");
    const closed = await started({}, { listeners: [{ name: "a", port: 9092, authentication: { certificates: {} } }] });
    expect(mirroring(closed)).toMatch(/^False AuthenticationRequired/);
  });

  test("waits for its Secret, and restarts when that changes", async () => {
    const world = new World();
    await world.start({ replicas: 1, mirror: MIRROR });
    expect(mirroring(world)).toMatch(/^False SecretMissing: Secret old .* does not exist; create it/);
    putSecret(world, { password: "a" });
    await world.pass(POLL_MS);
    expect(mirroring(world)).toMatch(/must have the key client.properties/);
    putSecret(world);
    await world.pass(POLL_MS);
    const before = shardOf(world)?.template.metadata?.annotations;
    putSecret(world, { "client.properties": "a=c" });
    await world.pass(POLL_MS);
    expect(before).toBeDefined();
    expect(shardOf(world)?.template.metadata?.annotations).not.toEqual(before);
  });
});

describe("Mirroring", () => {
  test("follows a topic from its first copy to its promotion", async () => {
    const world = await started();
    expect(mirroring(world)).toMatch(/^False Starting/);
    expect(await reported(world, { partitionCount: 0 })).toMatch(/^True Copying.*lag of 1 partition is unknown/);
    expect(await reported(world, { lagRecords: 50_000, lagMs: 1500 })).toMatch(/^True Copying.*50,000 records and 1 s/);
    expect(await reported(world, { lagRecords: 3 })).toMatch(/^True CaughtUp/);
    expect(await reported(world, { heartbeatAgeMs: 45_000 })).toMatch(/^False MirrorStalled.* 45 s/);
    expect(await reported(world, {}, { state: "draining" })).toMatch(/^True Promoting: Promoting orders/);
    const promotion = { ...SOURCE, ...topicWith(), timeMs: 0, isForced: false };
    world.control.promotions = withPromotionRows(NO_PROMOTIONS, [promotion]);
    world.control.set({ brokers: [brokerWith(0)], topics: [topicWith({ closedLogs: [] })] });
    const issues = [{ kind: "topic", name: "orders", reason: "SourceTopicMissing", message: "" } as const];
    world.control.mirrorReport = { state: "outdated", ageMs: 60_000, issues, omittedCount: 0 };
    await world.pass(POLL_MS);
    expect(mirroring(world)).toMatch(/^False Promoted/);
    expect(world.condition("Reconciled")?.status).toBe("True");
  });

  test("is not Promoted until a complete report shows that a missing topic is resolved", async () => {
    const world = await started();
    const promotion = { ...SOURCE, ...topicWith(), timeMs: 0, isForced: false };
    world.control.promotions = withPromotionRows(NO_PROMOTIONS, [promotion]);
    const after = async (state: CombinedReport["state"], issues: CombinedReport["issues"] = []): Promise<string> => {
      world.control.mirrorReport = { state, ageMs: 0, issues, omittedCount: 0 };
      world.control.set({ topics: [topicWith({ closedLogs: [] })] });
      await world.pass(POLL_MS);
      return mirroring(world);
    };
    await after("current", [{ kind: "topic", name: "orders-eu", reason: "TopicExists", message: "" }]);
    expect(await after("absent")).toMatch(/^False Incomplete.*topic:orders-eu/);
    expect(await after("current")).toMatch(/^False Promoted/);
  });

  test("is written once in ten seconds while the lag changes, and not at all once caught up", async () => {
    const world = await started();
    const writesWhile = async (lagRecords: number): Promise<number> => {
      await reported(world, { lagRecords });
      world.kubernetes.writes.length = 0;
      for (let second = 1; second <= 30; second++) {
        report(world, { lagRecords: lagRecords + second });
        await world.pass(1000);
      }
      return world.kubernetes.writes.length;
    };
    expect(await writesWhile(1_000_000)).toBeLessThanOrEqual(4);
    expect(await writesWhile(0)).toBe(0);
  });

  test("names failed topics, wrong patterns, and ACLs without authorization", async () => {
    const world = await started({ topics: ["orders", "paymnts"], promote: ["x"], acls: true }, { security: "Open" });
    await world.pass(30_000);
    expect(mirroring(world)).toMatch(/^False NoMatchingTopics.*orders, paymnts; correct spec.mirror.topics/);
    expect(await reported(world, {})).toMatch(/^False AuthorizationRequired.* for paymnts;.* x in spec.mirror.promote/);
    expect(argsOf(world)).not.toContain("--acls");
    const failure = { reason: "SourceTruncated", message: "the source was truncated" };
    expect(await reported(world, {}, { failure })).toMatch(/^False TopicsFailed.*orders: the source was truncated/);
    expect(world.condition("Stalled")?.status).toBe("True");
  });

  test("says what is not copied, and why a promotion waits", async () => {
    const world = await started({ accept: ["group:a,b"] });
    expect(argsOf(world)).toContain("--accept=group:a,b");
    const after = (changes: Partial<CombinedReport>): Promise<string> => {
      world.control.mirrorReport = { state: "current", ageMs: 0, issues: [], omittedCount: 0, ...changes };
      return reported(world, {});
    };
    const clash = { kind: "topic", name: "orders-eu", reason: "NameConflict", message: "delete it" } as const;
    expect(await after({ issues: [clash] })).toMatch(/^False Incomplete: topic:orders-eu .*delete it/);
    expect(await after({ issues: [{ ...clash, blocksPromotion: true }] })).toMatch(/^False PromotionBlocked.*accept/);
    expect(await after({ state: "absent" })).toMatch(/^Unknown ReportOutdated/);
    expect(await after({ issues: [{ ...clash, isAccepted: true }] })).toMatch(/^True CaughtUp/);
    expect(await after({ issues: [{ ...clash, kind: "acl" }] })).toMatch(/^True CaughtUp: acl:/);
    expect(await after({ state: "partial" })).toMatch(/^True Copying.*Issues may be unreported/);
    expect(await after({ state: "outdated" })).toMatch(/^Unknown ReportOutdated/);
    const stall = { reason: "SourceTopicDeleted", message: "the source lacks it" };
    expect(await reported(world, {}, { stall })).toMatch(/^False TopicsFailed.*does not resume/);
  });

  test("quotes the error with which the process exited, and nothing else of its log", async () => {
    const world = await started();
    const afterExit = async (last: string, state?: object): Promise<string> => {
      const terminated = { exitCode: 1, reason: "Error", message: `hunter2\n${last}\n` };
      await runPod(world, { lastState: { terminated }, ...(state && { state }) });
      expect(mirroring(world)).not.toContain("hunter2");
      return mirroring(world);
    };
    const waiting = { waiting: { reason: "CrashLoopBackOff" } };
    expect(await afterExit("tidemark: cannot connect to the source at kafka:9093: no such host", waiting)).toMatch(
      /^False SourceUnreachable.*no such host.*bootstrapServers/,
    );
    expect(await afterExit("hunter2", waiting)).toMatch(/^False MirrorFailed.*kubectl logs/);
    expect(await afterExit("tidemark: cannot connect to the source: wrong password")).toMatch(
      /^False SourceConfigInvalid.*wrong password.*Secret old/,
    );
    expect(await reported(world, {})).toMatch(/^True CaughtUp/);
  });
});
