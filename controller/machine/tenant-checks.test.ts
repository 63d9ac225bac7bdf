import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { brokerId } from "#base/ids.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { stateOf, storedOf } from "./state.ts";
import { TEAM, TenantMachine } from "./testing/tenant-machine.ts";

const verdictOf = ({ errorCode, violatedLimit }: Outcome): string | number => violatedLimit ?? errorCode;
const OK = kafkaErrors.NONE;

describe("the name of a tenant's new topic", () => {
  const verdicts = (machine: TenantMachine, ...names: string[]) =>
    machine.create(TEAM, ...names.map((name) => ({ name }))).map(verdictOf);

  test("starts with its namespace, or with dlq and its namespace, by default", () => {
    const names = ["team.a", "dlq.team.a", "orders", "team-b.a"];
    expect(verdicts(new TenantMachine(), ...names)).toEqual([OK, OK, "NameNotAllowed", "NameNotAllowed"]);
  });

  test("is free under *, and where access grants Create, but the other limits apply", () => {
    expect(verdicts(new TenantMachine({ topicPrefixes: ["*"] }), "orders")).toEqual([OK]);
    const machine = new TenantMachine();
    machine.configure({ creation: [{ topics: ["app-*"] }], limits: [{ topicPrefixes: ["t."], maxPartitions: 1 }] });
    expect(verdicts(machine, "app-1", "team.a", "app-2")).toEqual([OK, "NameNotAllowed", "PartitionLimitExceeded"]);
  });

  test("is not limited for an administrator, the Cluster's namespace or a coordinator's topic", () => {
    const machine = new TenantMachine({ maxPartitions: 0 });
    const outcomes = [
      ...machine.create(null, { name: "a" }),
      ...machine.create({ namespace: "kafka" }, { name: "b" }),
      ...machine.create(TEAM, { name: "__consumer_offsets" }),
    ];
    expect(outcomes.map(verdictOf)).toEqual([OK, OK, OK]);
    expect(machine.state.usages.get("team")).toBeUndefined();
  });
});

describe("the partition limit", () => {
  test("counts defaults, manual assignments and the earlier topics of one request", () => {
    const machine = new TenantMachine({ maxPartitions: 5 }, { "num.partitions": "3" });
    const assignments = [1, 2, 3].map((id) => [brokerId(id)]);
    const outcomes = machine.create(TEAM, { name: "team.a" }, { name: "team.b" }, { name: "team.c", assignments });
    expect(outcomes.map(verdictOf)).toEqual([OK, "PartitionLimitExceeded", "PartitionLimitExceeded"]);
    expect(outcomes[1]).toMatchObject({
      errorCode: kafkaErrors.POLICY_VIOLATION,
      errorMessage: expect.stringContaining("has 3 of at most 5 partitions, and this topic would add 3"),
    });
    expect([6, 5].map((count) => verdictOf(machine.grow(TEAM, "team.a", count)))).toEqual([
      "PartitionLimitExceeded",
      OK,
    ]);
  });

  test("does not charge a foreign topic under the prefix until the tenant adopts it", () => {
    const machine = new TenantMachine({ maxPartitions: 2 });
    machine.create(null, { name: "team.foreign", partitionCount: 2 });
    expect(machine.create(TEAM, { name: "team.a" }).map(verdictOf)).toEqual([OK]);
    expect(verdictOf(machine.own("team.foreign", "team"))).toBe("PartitionLimitExceeded");
    machine.delete(TEAM, "team.a");
    expect(verdictOf(machine.own("team.foreign", "team"))).toBe(OK);
    const reloaded = stateOf(storedOf(machine.state), machine.state.version, {});
    expect([[...machine.state.usages], [...reloaded.usages]]).toEqual(
      Array(2).fill([["team", { partitionCount: 2, throttledCount: 0, exceededCount: 0 }]]),
    );
  });

  test("binds another tenant that may alter the topic, but not an administrator", () => {
    const machine = new TenantMachine();
    machine.configure({ limits: [{ namespaces: ["team"], maxPartitions: 1 }] });
    machine.create(TEAM, { name: "team.a" });
    const verdicts = [{ namespace: "other" }, null].map((requester) => verdictOf(machine.grow(requester, "team.a", 2)));
    expect(verdicts).toEqual(["PartitionLimitExceeded", OK]);
  });
});

describe("limits of settings", () => {
  const limited = () =>
    new TenantMachine({
      replicationFactor: { max: 3 },
      topicConfig: [
        { key: "min.insync.replicas", min: 2 },
        { key: "retention.ms", max: 1000 },
        { key: "local.retention.ms", max: 1000 },
        { key: "cleanup.policy", values: ["delete"] },
        { key: "unclean.leader.election.enable", values: ["false"] },
      ],
    });
  const SHORT = { "retention.ms": "1000" };

  test.each([
    [{}, "retention.ms must be at most 1000, not 604800000"],
    [{ config: { "retention.ms": "-1" } }, "retention.ms must be at most 1000, not unlimited"],
    [{ config: SHORT, replicationFactor: 4 }, "the replication factor must be at most 3, not 4"],
    [{ config: SHORT, assignments: [[1, 2, 3, 4].map(brokerId)] }, "the replication factor must be at most 3, not 4"],
    [{ config: { ...SHORT, "min.insync.replicas": "2" }, replicationFactor: 1 }, "at least 2, not 1 (the replication"],
    [{ config: { ...SHORT, "cleanup.policy": "compact,delete" } }, "cleanup.policy must be delete"],
    [{ config: { ...SHORT, "unclean.leader.election.enable": "TRUE" } }, "must be false"],
  ])("judge the effective values of %j", (topic, message) => {
    const machine = limited();
    expect(machine.create(TEAM, { name: "team.a", ...topic })).toMatchObject([
      { violatedLimit: "LimitExceeded", errorMessage: expect.stringContaining(message) },
    ]);
    expect(machine.create(TEAM, { name: "team.a", config: SHORT }).map(verdictOf)).toEqual([OK]);
  });

  test("reject a reset to a default outside the range, and a change of the replication factor", () => {
    const machine = limited();
    machine.create(TEAM, { name: "team.a", config: SHORT });
    const outcomes = [
      machine.alter(TEAM, "team.a", { "retention.ms": null }),
      ...[4, 1, 2].map((factor) => machine.replicate(TEAM, "team.a", factor)),
    ];
    expect(outcomes.map(verdictOf)).toEqual(["LimitExceeded", "LimitExceeded", "LimitExceeded", OK]);
  });

  test("that are new or lowered reject only a request that exceeds them further", () => {
    const machine = new TenantMachine();
    const config = { "retention.ms": "5000", "cleanup.policy": "compact" };
    machine.create(TEAM, { name: "team.a", partitionCount: 3, replicationFactor: 4, config });
    machine.configure({ limits: [{ ...limited().state.tenancy!.limits[0], maxPartitions: 1 }] });
    const changes = [{ "segment.ms": "60000" }, { "retention.ms": "4000" }, { "retention.ms": "4001" }];
    expect(changes.map((one) => verdictOf(machine.alter(TEAM, "team.a", one)))).toEqual([OK, OK, "LimitExceeded"]);
    expect(verdictOf(machine.own("team.a", "team"))).toBe(OK);
  });
});

test("a request that a conditional ACL allowed cannot reach a topic that another client created meanwhile", () => {
  const machine = new TenantMachine();
  machine.create(null, { name: "team.a" });
  const late = { ...TEAM, ownTopics: ["team.a"] };
  const outcomes = [machine.grow(late, "team.a", 2), machine.alter(late, "team.a", {}), machine.delete(late, "team.a")];
  expect(outcomes.map(verdictOf)).toEqual(Array(3).fill(kafkaErrors.TOPIC_AUTHORIZATION_FAILED));
});

test.each([
  ["team", { read: ["other"] }],
  ["kafka", undefined],
  [null, undefined],
])("shares outlast a change of the owner only within its namespace: %s", (next, expected) => {
  const machine = new TenantMachine();
  machine.create(TEAM, { name: "team.a" });
  machine.own("team.a", "team", { shares: { read: ["other"] } });
  const owner = next === null ? null : ({ namespace: next, name: "b", uid: "b", deletionPolicy: "Delete" } as const);
  machine.own("team.a", next, { owner });
  expect(machine.topic("team.a").shares).toEqual(expected);
});
