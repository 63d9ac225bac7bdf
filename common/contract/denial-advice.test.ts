import { expect, test } from "@jest/globals";
import type { AclRow } from "./acls.ts";
import { type DenialAdvice, denialAdvice, type DeniedUser } from "./denial-advice.ts";

const ALLOW: AclRow = {
  resourceType: "TOPIC",
  resourceName: "orders",
  patternType: "LITERAL",
  principal: "User:ada",
  host: "*",
  operation: "READ",
  permission: "ALLOW",
};
const DENY: AclRow = { ...ALLOW, permission: "DENY" };
const COMMAND = "tidemark acls add User:ada read --topic=orders --cluster shop";

const adviceFor = (acls: AclRow[] | null, user: Partial<DeniedUser> = {}, operation = "READ"): DenialAdvice =>
  denialAdvice(
    { operation, resource: "topic", name: "orders" },
    { acls, user: { principal: "User:ada", groups: [], isExact: true, ...user }, adminOptions: ["--cluster", "shop"] },
  );

test.each<[Partial<AclRow>, string]>([
  [{}, "Deny READ on topic orders for User:ada;"],
  [{ principal: "User:*", resourceName: "*" }, "Deny READ on all topics for User:*;"],
  [{ principal: "Group:a", operation: "ALL" }, "Deny ALL on topic orders for Group:a;"],
  [{ patternType: "PREFIXED", resourceName: "or" }, "Deny READ on topics that start with or for User:ada;"],
])("a Deny with %j is named, and no Allow is advised", (deny, text) => {
  const advice = adviceFor([ALLOW, { ...DENY, ...deny }], { groups: ["Group:a"] });
  expect(advice).toEqual({ cause: "deny", text: expect.stringContaining(text), command: null });
});

test.each<Partial<AclRow>>([{ principal: "User:bob" }, { operation: "WRITE" }, { resourceName: "or" }])(
  "a Deny with %j is not the cause",
  (deny) => expect(adviceFor([{ ...DENY, ...deny }])).toMatchObject({ cause: "no-allow", command: COMMAND }),
);

test("an Allow of READ implies DESCRIBE, and a Deny of READ does not", () => {
  expect(adviceFor([ALLOW, DENY], {}, "DESCRIBE")).toMatchObject({ cause: "none", command: null });
});

test("a user who cannot list the ACLs learns that a Deny may be the cause", () => {
  expect(adviceFor(null)).toEqual({
    cause: "unknown",
    text: expect.stringMatching(/a Deny ACL may also be the cause.*if no Deny applies/),
    command: COMMAND,
  });
});

test("a Deny that depends on the address, or on an unknown identity, is named as a possible cause", () => {
  expect(adviceFor([ALLOW, { ...DENY, host: "10.0.0.0/8" }])).toEqual({
    cause: "unknown",
    text: expect.stringContaining("may be the cause: Deny READ on topic orders for User:ada from 10.0.0.0/8"),
    command: null,
  });
  const { text } = adviceFor([{ ...DENY, principal: "Group:a" }], { principal: null, isExact: false });
  expect(text).toContain("may be the cause: Deny READ on topic orders for Group:a");
});

test("a tenant's conditional Allow is explained", () => {
  expect(adviceFor([{ ...ALLOW, condition: { namespace: "team" } }])).toEqual({
    cause: "no-allow",
    text: expect.stringContaining("applies only to topics that namespace team created"),
    command: COMMAND,
  });
});

test("the command allows a group, and the user only if there is no usable group", () => {
  expect(adviceFor([], { groups: ["Group:a*"] }).command).toBe(COMMAND);
  const { command, text } = adviceFor([], { groups: [..."abcdefgh"].map((name) => `Group:${name}`) });
  expect(command).toBe(COMMAND.replace("User:ada", "Group:a"));
  expect(text).toMatch(/every member of Group:a .* are Group:b, .*Group:f and 2 more/);
});
