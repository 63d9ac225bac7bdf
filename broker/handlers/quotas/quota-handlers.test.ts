import { beforeEach, describe, expect, test } from "@jest/globals";
import type { QuotaEntity, QuotaValues } from "#contract/quotas.ts";
import { TestBroker } from "../../testing/test-broker.ts";
import { describeClientQuotas } from "#protocol/apis/48-describe-client-quotas.ts";
import { alterClientQuotas } from "#protocol/apis/49-alter-client-quotas.ts";

let broker: TestBroker;
const has = (entity: QuotaEntity, values: QuotaValues = { request_percentage: 1 }) => ({ entity, values });

beforeEach(() => {
  broker = new TestBroker();
});

describe("quotas are described", () => {
  const [EXACT, DEFAULT, ANY] = [0, 1, 2];
  const part = (entityType: string, matchType = ANY, match: string | null = null) => ({ entityType, matchType, match });

  async function described(components: ReturnType<typeof part>[], strict = false) {
    const { errorCode, entries } = await broker.connect().request(describeClientQuotas, 1, { components, strict });
    const names = entries?.map(({ entity }) =>
      entity.map(({ entityType, entityName }) => `${entityType}=${entityName}`).join(),
    );
    return names ?? errorCode;
  }

  const [alice, both, anyUser, client, address] = [
    "user=alice",
    "user=alice,client-id=c",
    "user=null",
    "client-id=c",
    "ip=10.0.0.1",
  ];
  beforeEach(() => {
    const entities = [{ user: "alice" }, { user: "alice", "client-id": "c" }, { user: null }, { "client-id": "c" }];
    broker.apply({ quotas: [...entities, { ip: "10.0.0.1" }].map((entity) => has(entity)) });
  });

  test.each([
    ["all of them, without a filter", [], false, [alice, both, anyUser, client, address]],
    ["none, by a strict filter without parts", [], true, []],
    ["by a name", [part("user", EXACT, "alice")], false, [alice, both]],
    ["by a name alone", [part("user", EXACT, "alice")], true, [alice]],
    ["that count for whoever has none", [part("user", DEFAULT)], false, [anyUser]],
    ["by a type", [part("user")], false, [alice, both, anyUser]],
    ["by two types", [part("client-id", EXACT, "c"), part("user")], true, [both]],
    ["by an address", [part("ip", EXACT, "10.0.0.1")], true, [address]],
  ])("%s", async (_name, components, strict, found) => {
    expect(await described(components, strict)).toEqual(found);
  });

  test.each([
    ["an unknown type", [part("group")], 35],
    ["no type", [part("")], 42],
    ["a type twice", [part("user"), part("user", DEFAULT)], 42],
    ["an address and a user", [part("user"), part("ip")], 42],
    ["no name", [part("user", EXACT)], 42],
    ["a name for any", [part("user", ANY, "alice")], 42],
    ["an unknown match type", [part("user", 3)], 42],
  ])("not by %s", async (_name, components, errorCode) => {
    expect(await described(components)).toBe(errorCode);
  });

  test("with their values", async () => {
    broker.apply({ quotas: [has({ user: "bob" }, { producer_byte_rate: 5, request_percentage: 0.5 })] });
    const components = [part("user", EXACT, "bob")];
    const { entries } = await broker.connect().request(describeClientQuotas, 0, { components, strict: true });
    expect(entries?.[0]?.values).toEqual([
      { key: "producer_byte_rate", value: 5 },
      { key: "request_percentage", value: 0.5 },
    ]);
  });
});

describe("quotas are altered", () => {
  const entityOf = (...parts: [string, string | null][]) =>
    parts.map(([entityType, entityName]) => ({ entityType, entityName }));
  const set = (key: string, value: number) => ({ key, value, remove: false });

  /** A controller that does what it is asked for, but for user "nobody". */
  beforeEach(() => {
    broker.admin = async (request) => {
      if (request.kind !== "alterQuotas") throw new Error("only quotas are expected");
      const changes = request.changes.map(({ entity, values }) => {
        if (entity.user === "nobody") return { errorCode: 42, errorMessage: "x" };
        if (!request.validateOnly) broker.apply({ quotas: [{ entity, values: values as QuotaValues }] });
        return { errorCode: 0, errorMessage: null };
      });
      return { kind: "alterQuotas", changes };
    };
  });

  async function alter(
    entries: { entity: ReturnType<typeof entityOf>; ops: { key: string; value: number; remove: boolean }[] }[],
    validateOnly = false,
  ) {
    const answer = await broker.connect().request(alterClientQuotas, 1, { entries, validateOnly });
    return answer.entries.map(({ errorCode }) => errorCode);
  }

  test("by the controller, each entity by itself, and are in force when that is answered", async () => {
    const ops = [set("producer_byte_rate", 5), { key: "consumer_byte_rate", value: 0, remove: true }];
    const entries = [
      { entity: entityOf(["user", "nobody"]), ops },
      { entity: entityOf(["client-id", null], ["user", "alice"]), ops: [set("request_percentage", 1)] },
    ];
    expect(await alter(entries)).toEqual([42, 0]);
    expect([...broker.image.quotas.values()]).toEqual([has({ "client-id": null, user: "alice" })]);
    expect(broker.asked[0]).toMatchObject({
      changes: [{ values: { producer_byte_rate: 5, consumer_byte_rate: null } }, {}],
      validateOnly: false,
    });
  });

  test("not to validate", async () => {
    expect(await alter([{ entity: entityOf(["user", null]), ops: [set("request_percentage", 1)] }], true)).toEqual([0]);
    expect(broker.image.quotas.size).toBe(0);
  });

  test("not when the request makes no sense", async () => {
    const ops = [set("request_percentage", 1)];
    const user = entityOf(["user", "alice"]);
    const entries = [
      { entity: entityOf(["group", "g"]), ops },
      { entity: entityOf(["user", "a"], ["user", "b"]), ops },
      { entity: entityOf(["user", "a"]), ops: [...ops, ...ops] },
      { entity: entityOf(["user", "c"]), ops: [set("request_percentage", Number.POSITIVE_INFINITY)] },
      { entity: user, ops },
      { entity: user, ops },
    ];
    expect(await alter(entries)).toEqual([42, 42, 42, 42, 42, 42]);
    expect(broker.asked).toEqual([]);
  });
});
