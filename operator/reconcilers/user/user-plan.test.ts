import { describe, expect, test } from "@jest/globals";
import type { UserRow } from "#contract/users.ts";
import type { ClusterSpec } from "../../resources/cluster.ts";
import { aclText } from "../../resources/user-acls.ts";
import type { UserSpec } from "../../resources/user.ts";
import { clusterIn, type UserResource, userIn } from "../../specs/custom-resources.ts";
import { listenerAccessOf } from "../../specs/listener-access.ts";
import { topicWith } from "../testing/fake-controls.ts";
import { clusterObject, userObject } from "../testing/world.ts";
import { kafkaNameOf, planUser, type UserObserved, type UserPlan } from "./user-plan.ts";

const LISTENERS: NonNullable<ClusterSpec["listeners"]> = [{ port: 9092, authentication: {} }];
const userWith = (spec: Partial<UserSpec> = {}, metadata: Partial<UserResource["metadata"]> = {}): UserResource =>
  userIn(userObject(spec, { uid: "1", creationTimestamp: "2026-01-01T00:00:00Z", ...metadata }))!;

function observe(user: UserResource, spec: Partial<ClusterSpec> = {}, over: Partial<UserObserved> = {}): UserObserved {
  const cluster = clusterIn(clusterObject({ security: "Open", listeners: LISTENERS, ...spec }))!;
  return {
    user,
    conflicts: [user],
    cluster,
    current: { row: undefined, acls: [], quotas: {} },
    lineage: "live",
    topics: new Map(),
    standing: { areLimitsEnforced: true, heldPrefixes: [] },
    namespacesInUse: () => [],
    access: listenerAccessOf(cluster, { trust: null }),
    ...over,
  };
}
const rightsOf = ({ acls, refused, blocker }: UserPlan) => ({
  blocker: blocker?.reason ?? null,
  granted: acls.map(aclText),
  refused: refused.map(aclText),
});

describe("roles", () => {
  test("expand to the ACLs that clients need, without duplicates", () => {
    const plan = planUser(
      observe(
        userWith({
          access: [
            { topics: ["orders", "new-*"], transactionalIds: ["t"], roles: ["Producer"], allow: ["Create"] },
            { topics: ["orders"], groups: ["billing*"], roles: ["Consumer", "Producer"] },
            { topics: ["*"], groups: ["*"], allow: ["DescribeConfigs"] },
          ],
          acls: [
            { resource: { type: "Cluster" }, operations: ["IdempotentWrite"] },
            {
              type: "Deny",
              resource: { type: "Topic", name: "x", patternType: "Prefixed" },
              operations: ["All"],
              host: "::1",
            },
          ],
        }),
      ),
    );
    expect(rightsOf(plan).granted.sort()).toEqual([
      "Allow CREATE on topic new-*",
      "Allow CREATE on topic orders",
      "Allow DESCRIBE_CONFIGS on group *",
      "Allow DESCRIBE_CONFIGS on topic *",
      "Allow IDEMPOTENT_WRITE on cluster kafka-cluster",
      "Allow READ on group billing*",
      "Allow READ on topic orders",
      "Allow WRITE on topic new-*",
      "Allow WRITE on topic orders",
      "Allow WRITE on transactional id t",
      "Deny ALL on topic x* from ::1",
    ]);
    expect(plan.acls.every(({ principal }) => principal === "User:billing")).toBe(true);
  });

  test("of a producer include transactional ids that begin with its name, unless it names some", () => {
    const idsOf = (transactionalIds?: string[]): string[] => {
      const access = [{ topics: ["a"], roles: ["Producer" as const], ...(transactionalIds && { transactionalIds }) }];
      return rightsOf(planUser(observe(userWith({ access })))).granted.filter((text) => text.includes("transactional"));
    };
    expect([idsOf(), idsOf(["t"])]).toEqual([
      ["Allow WRITE on transactional id billing*"],
      ["Allow WRITE on transactional id t"],
    ]);
    const consumer = userWith({ access: [{ topics: ["a"], roles: ["Consumer"] }] });
    expect(rightsOf(planUser(observe(consumer))).granted).toEqual(["Allow READ on topic a"]);
  });

  test("that exceed the ACL limit are rejected", () => {
    const names = Array.from({ length: 32 }, (_, index) => `t${index}`);
    const access = Array.from({ length: 32 }, (_, index) => ({
      topics: names.map((name) => `${name}-${index}`),
      roles: ["Producer" as const],
    }));
    expect(planUser(observe(userWith({ access }))).blocker?.reason).toBe("TooManyRights");
  });
});

describe("a User of another namespace", () => {
  const foreign = (spec: Partial<UserSpec> = {}): UserResource =>
    userWith({ clusterRef: { name: "shop", namespace: "apps" }, ...spec }, { namespace: "team" });
  const allowing = (access: NonNullable<ClusterSpec["allowedNamespaces"]>["access"] = []): Partial<ClusterSpec> => ({
    allowedNamespaces: { from: "All", access },
  });

  test("has its namespace in its name in Kafka, once", () => {
    expect([foreign(), foreign({ username: "team.x" }), foreign({ username: "admin" })].map(kafkaNameOf)).toEqual([
      "team.billing",
      "team.x",
      "team.admin",
    ]);
  });

  test("may have topics that its namespace created, and nothing else", () => {
    const user = foreign({
      access: [{ topics: ["own", "own*", "*", "other"], groups: ["g"], roles: ["Consumer"] }],
      acls: [{ resource: { type: "Cluster" }, operations: ["Create"] }],
    });
    const owner = { namespace: "team", name: "own", uid: "2", deletionPolicy: "Delete" } as const;
    const topics = new Map([["own", topicWith({ name: "own", owner, madeIn: "team" })]]);
    const plan = planUser(observe(user, allowing(), { topics }));
    expect(rightsOf(plan)).toEqual({
      blocker: null,
      granted: ["Allow READ on topic own"],
      refused: [
        "Allow READ on topic own*",
        "Allow READ on topic *",
        "Allow READ on topic other",
        "Allow READ on group g",
        "Allow CREATE on cluster kafka-cluster",
      ],
    });
  });

  test("may have what the Cluster grants: names, prefixes and operations, by namespace", () => {
    const user = foreign({
      access: [
        { topics: ["shared", "pay*", "payments", "p"], allow: ["Read", "Describe"] },
        { groups: ["team.a", "team.*", "teams"], allow: ["Delete"] },
      ],
    });
    const cluster = allowing([
      { topics: ["shared", "pay*"], allow: ["Read"] },
      { groups: ["{namespace}.*"] },
      { namespaces: ["others"], topics: ["*"], groups: ["*"] },
    ]);
    expect(rightsOf(planUser(observe(user, cluster))).refused).toEqual([
      "Allow READ on topic p",
      "Allow DESCRIBE on topic p",
      "Allow DELETE on group teams",
    ]);
  });

  test("does not get the names of a namespace whose name starts with that of its own", () => {
    const user = foreign({ access: [{ groups: ["team-*", "team-b-app", "team-app"], roles: ["Consumer"] }] });
    const namespacesInUse = (): string[] => ["team", "team-b", "other"];
    const rightsBy = (...groups: string[]) =>
      rightsOf(planUser(observe(user, allowing([{ groups }]), { namespacesInUse })));
    expect(rightsBy("{namespace}-*")).toEqual({
      blocker: null,
      granted: ["Allow READ on group team-*", "Allow READ on group team-app", "Deny ALL on group team-b-*"],
      refused: ["Allow READ on group team-b-app"],
    });
    const shared = ["team-*", "team-b-app", "team-app"].map((name) => `Allow READ on group ${name}`);
    expect(rightsBy("{namespace}-*", "team-*").granted).toEqual(shared);
  });

  test("gets only Read, Write and Describe on the topics of an entry without allow", () => {
    const others = ["Create", "Delete", "Alter", "DescribeConfigs", "AlterConfigs"] as const;
    const user = foreign({
      access: [
        { topics: ["t"], roles: ["Producer", "Consumer"], allow: ["Describe", ...others] },
        { groups: ["g"], transactionalIds: ["x"], allow: ["All"] },
      ],
    });
    const entry = { topics: ["t"], groups: ["g"], transactionalIds: ["x"] };
    expect(rightsOf(planUser(observe(user, allowing([entry])))).granted).toEqual([
      "Allow WRITE on topic t",
      "Allow READ on topic t",
      "Allow DESCRIBE on topic t",
      "Allow ALL on group g",
      "Allow ALL on transactional id x",
    ]);
    expect(planUser(observe(user, allowing([{ ...entry, allow: ["All"] }]))).refused).toEqual([]);
  });

  test("that requests All under an entry without allow can still produce and consume", () => {
    const user = foreign({ access: [{ topics: ["t", "other"], allow: ["Read", "All"] }] });
    expect(rightsOf(planUser(observe(user, allowing([{ topics: ["t"] }]))))).toMatchObject({
      granted: ["Allow READ on topic t", "Allow WRITE on topic t", "Allow DESCRIBE on topic t"],
      refused: ["Allow ALL on topic t", "Allow READ on topic other", "Allow ALL on topic other"],
    });
  });

  test("keeps a Deny whose names or operations the Cluster does not grant", () => {
    const user = foreign({
      access: [{ topics: ["pay*"], roles: ["Consumer"] }],
      acls: [
        { type: "Deny", resource: { type: "Topic", name: "payroll" }, operations: ["All"] },
        { type: "Deny", resource: { type: "Topic", name: "*" }, operations: ["Read"], host: "10.0.0.1" },
      ],
    });
    expect(rightsOf(planUser(observe(user, allowing([{ topics: ["pay*"], allow: ["Read"] }]))))).toEqual({
      blocker: null,
      granted: ["Allow READ on topic pay*", "Deny ALL on topic payroll", "Deny READ on topic * from 10.0.0.1"],
      refused: [],
    });
  });

  test("cannot take the names of a listener's tokens, unless the Cluster lists its namespace", () => {
    const reasonWith = (prefix: string, allowedNamespaces: NonNullable<ClusterSpec["allowedNamespaces"]>) => {
      const oauth = { issuer: "i", audience: "a", jwksUrl: "https://a.test", prefix };
      const listeners = [{ port: 9092, authentication: { oauth } }];
      return planUser(observe(foreign(), { listeners, allowedNamespaces })).blocker?.reason;
    };
    expect(reasonWith("team.", { from: "All" })).toBe("ReservedName");
    expect(reasonWith("team.", { from: "Names", names: ["team"] })).toBeUndefined();
    for (const prefix of ["team:", "te", "team.sso."]) expect(reasonWith(prefix, { from: "All" })).toBeUndefined();
  });

  test("gets every name only where every name is granted", () => {
    const user = foreign({ access: [{ topics: ["*"], roles: ["Producer"] }] });
    const refusedBy = (name: string): number => planUser(observe(user, allowing([{ topics: [name] }]))).refused.length;
    expect(["*", "a*", "{namespace}*"].map(refusedBy)).toEqual([0, 1, 1]);
  });
});

describe("a User is blocked", () => {
  const reasonOf = (...given: Parameters<typeof observe>) => planUser(observe(...given)).blocker?.reason ?? null;
  const rowOf = (owner?: Partial<NonNullable<UserRow["owner"]>>): Partial<UserObserved> => {
    const whole = {
      namespace: "apps",
      name: "other",
      uid: "9",
      deletionPolicy: "Delete",
      lineage: "live",
      ...owner,
    } as const;
    return {
      current: { row: { name: "billing", verifiers: {}, ...(owner && { owner: whole }) }, acls: [], quotas: {} },
    };
  };

  test("by a reserved name, and by a Cluster that is missing or does not allow its namespace", () => {
    expect(reasonOf(userWith({ username: "admin" }))).toBe("ReservedName");
    expect(reasonOf(userWith({ username: "*" }))).toBe("ReservedName");
    expect(reasonOf(userWith({ username: "system:serviceaccount:a:b" }))).toBe("ReservedName");
    expect(reasonOf(userWith({ username: "*", authentication: { type: "None" } }))).toBeNull();
    expect(reasonOf(userWith(), {}, { cluster: null })).toBe("ClusterNotFound");
    expect(reasonOf(userWith({}, { namespace: "team" }), {})).toBe("NamespaceNotAllowed");
    expect(reasonOf(userWith(), {}, { current: null })).toBe("ControllerNotReady");
  });

  test("by an older User with the same name", () => {
    const older = userWith(
      { username: "billing" },
      { name: "old", uid: "0", creationTimestamp: "2025-01-01T00:00:00Z" },
    );
    expect(reasonOf(userWith(), {}, { conflicts: [userWith(), older] })).toBe("ResourceConflict");
    expect(reasonOf(older, {}, { conflicts: [userWith(), older] })).toBeNull();
  });

  test("by a user that a tool created, or that belongs to another namespace", () => {
    expect(reasonOf(userWith(), {}, rowOf())).toBe("MadeByTool");
    expect(reasonOf(userWith(), {}, rowOf({ namespace: "team" }))).toBe("OwnedByAnother");
    expect(reasonOf(userWith(), {}, rowOf({}))).toBeNull();
    expect(reasonOf(userWith(), {}, rowOf({ deletionPolicy: "Retain" }))).toBeNull();
    expect(reasonOf(userWith(), {}, rowOf({ deletionPolicy: "Retain", namespace: "team" }))).toBe("OwnedByAnother");
    expect(reasonOf(userWith(), {}, rowOf({ name: "billing" }))).toBeNull();
  });

  test("by a listener without authentication, unless it has no password", () => {
    const open: Partial<ClusterSpec> = { listeners: [{ port: 9092 }] };
    expect(reasonOf(userWith(), open)).toBe("NobodyLogsIn");
    expect(reasonOf(userWith({ authentication: { type: "None" } }), open)).toBeNull();
    expect(reasonOf(userWith({ listener: "no" }), {}, { access: null })).toBe("ListenerNotFound");
    expect(reasonOf(userWith(), {}, { access: null })).toBe("WaitingForAddress");
    expect(reasonOf(userWith({ authentication: { type: "ServiceAccount" } }))).toBe("TokensNotTaken");
    const certified = userWith({ authentication: { type: "Certificate" } });
    expect(kafkaNameOf(certified)).toBe("CN=billing");
    expect(reasonOf(certified)).toBe("CertificatesNotSigned");
    expect(reasonOf(userWith({ authentication: { type: "Certificate" }, username: "a".repeat(65) }))).toBe(
      "InvalidUsername",
    );
    expect(reasonOf(userWith(), { security: "Secure" })).toBe("WaitingForCertificate");
  });
});
