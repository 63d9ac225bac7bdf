import { describe, expect, test } from "@jest/globals";
import type { AclRow, Operation } from "#contract/acls.ts";
import { Authorizer } from "./authorizer.ts";

const rule = (
  said: `${AclRow["permission"]} ${Operation}`,
  resourceName: string,
  rest: Partial<AclRow> = {},
): AclRow => {
  const [permission, operation] = said.split(" ") as [AclRow["permission"], Operation];
  const of = { resourceType: "TOPIC", patternType: "LITERAL", principal: "User:alice", host: "*" } as const;
  return { ...of, permission, operation, resourceName, ...rest };
};

const PREFIXED = { patternType: "PREFIXED" } as const;
const superUsers = ["User:admin"];
const rightsOf = (rows: readonly AclRow[], principal = "User:alice", host = "10.1.2.3") =>
  new Authorizer(superUsers, () => undefined).rightsOf(rows, { principal, host });

describe("a resource", () => {
  test("is closed to whom no rule lets in", () => {
    const rights = rightsOf([rule("ALLOW READ", "orders"), rule("ALLOW WRITE", "*", { principal: "User:bob" })]);
    expect(rights.allows("READ", "TOPIC", "orders")).toBe(true);
    expect(rights.allows("WRITE", "TOPIC", "orders")).toBe(false);
    expect(rights.allows("READ", "TOPIC", "order")).toBe(false);
    expect(rights.allows("READ", "GROUP", "orders")).toBe(false);
  });

  test("is named by its name, by a prefix, or by *", () => {
    const rights = rightsOf([
      rule("ALLOW READ", "ord", PREFIXED),
      rule("ALLOW WRITE", "*"),
      rule("ALLOW ALTER", "*", PREFIXED),
    ]);
    expect(rights.allows("READ", "TOPIC", "orders")).toBe(true);
    expect(rights.allows("READ", "TOPIC", "ord")).toBe(true);
    expect(rights.allows("READ", "TOPIC", "or")).toBe(false);
    expect(rights.allows("WRITE", "TOPIC", "anything")).toBe(true);
    // Names that begin with a star: no topic has one.
    expect(rights.allows("ALTER", "TOPIC", "orders")).toBe(false);
  });
});

test("who is denied stays denied, whatever allows it and in whichever order the rules were made", () => {
  const rows = [rule("ALLOW READ", "orders"), rule("DENY READ", "ord", PREFIXED), rule("ALLOW ALL", "*")];
  for (const order of [rows, rows.toReversed()]) {
    const rights = rightsOf(order);
    expect(rights.allows("READ", "TOPIC", "orders")).toBe(false);
    expect(rights.allows("READ", "TOPIC", "bills")).toBe(true);
    expect(rights.verdict("READ", "TOPIC", "orders").rule).toBe(rows[1]);
  }
});

test("who may read, write, delete or alter may describe; what is denied denies nothing else", () => {
  for (const operation of ["READ", "WRITE", "DELETE", "ALTER"] as const) {
    const rights = rightsOf([rule(`ALLOW ${operation}`, "orders")]);
    expect(rights.allows("DESCRIBE", "TOPIC", "orders")).toBe(true);
    expect(rights.allows("DESCRIBE_CONFIGS", "TOPIC", "orders")).toBe(false);
  }
  expect(rightsOf([rule("ALLOW ALTER_CONFIGS", "t")]).allows("DESCRIBE_CONFIGS", "TOPIC", "t")).toBe(true);
  const denied = rightsOf([rule("ALLOW ALL", "t"), rule("DENY READ", "t")]);
  expect([denied.allows("READ", "TOPIC", "t"), denied.allows("DESCRIBE", "TOPIC", "t")]).toEqual([false, true]);
});

test("a super user may do everything, whatever is denied", () => {
  const rights = rightsOf([rule("DENY ALL", "*", { principal: "User:*" })], "User:admin");
  expect(rights.allows("ALTER", "CLUSTER", "kafka-cluster")).toBe(true);
  expect(rights.allowsAny("WRITE", "TOPIC")).toBe(true);
});

test("rules for everybody count for everybody, names without their type for nobody", () => {
  const rows = [rule("ALLOW READ", "t", { principal: "User:*" }), rule("ALLOW WRITE", "t", { principal: "alice" })];
  expect(rightsOf(rows).allows("READ", "TOPIC", "t")).toBe(true);
  expect(rightsOf(rows).allows("WRITE", "TOPIC", "t")).toBe(false);
});

test("a rule for a host, or a range of them, counts from there only", () => {
  const from = (host: string, client: string): boolean =>
    rightsOf([rule("ALLOW READ", "t", { host })], "User:alice", client).allows("READ", "TOPIC", "t");
  expect([from("10.1.2.3", "10.1.2.3"), from("10.1.2.3", "10.1.2.4")]).toEqual([true, false]);
  expect([from("10.1.0.0/16", "10.1.2.3"), from("10.1.0.0/16", "10.2.2.3")]).toEqual([true, false]);
  expect([from("0:0:0:0:0:0:0:1", "::1"), from("fe80::/10", "fe80::2"), from("::/0", "10.1.2.3")]).toEqual([
    true,
    true,
    false,
  ]);
  expect([from("fe80::/10", "fe80::2%eth0"), from("localhost", "127.0.0.1")]).toEqual([true, false]);
});

describe("whether a principal may write to any topic", () => {
  const mayWrite = (...rows: AclRow[]): boolean => rightsOf(rows).allowsAny("WRITE", "TOPIC");

  test("follows from one rule that allows it", () => {
    expect(mayWrite()).toBe(false);
    expect(mayWrite(rule("ALLOW READ", "t"))).toBe(false);
    expect(mayWrite(rule("ALLOW WRITE", "t"))).toBe(true);
    expect(mayWrite(rule("ALLOW ALL", "t", PREFIXED))).toBe(true);
  });

  test("is denied where another rule denies all that it allows", () => {
    expect(mayWrite(rule("ALLOW WRITE", "t"), rule("DENY WRITE", "t"))).toBe(false);
    expect(mayWrite(rule("ALLOW WRITE", "tea"), rule("DENY ALL", "t", PREFIXED))).toBe(false);
    expect(mayWrite(rule("ALLOW WRITE", "t", PREFIXED), rule("DENY WRITE", "t"))).toBe(true);
    expect(mayWrite(rule("ALLOW WRITE", "*"), rule("DENY WRITE", "t"))).toBe(true);
    expect(mayWrite(rule("ALLOW WRITE", "*"), rule("DENY WRITE", "*"))).toBe(false);
  });
});

test("other rules count at once, and those that stay go on counting", () => {
  const authorizer = new Authorizer([], () => undefined);
  const alice = { principal: "User:alice", host: "10.1.2.3" };
  const before = [rule("ALLOW READ", "a"), rule("ALLOW READ", "b")];
  const reads = (rows: readonly AclRow[]) =>
    ["a", "b"].map((name) => authorizer.rightsOf(rows, alice).allows("READ", "TOPIC", name));
  expect(reads(before)).toEqual([true, true]);
  expect(reads(before.slice(1))).toEqual([false, true]);
});

test("a client that makes up names is answered as before", () => {
  const rights = rightsOf([rule("ALLOW READ", "orders")]);
  for (let at = 0; at < 25_000; at++) expect(rights.allows("READ", "TOPIC", `made-up-${at}`)).toBe(false);
  expect(rights.allows("READ", "TOPIC", "orders")).toBe(true);
});

test("one user has the rights of each token's own groups, and any Deny wins", () => {
  const authorizer = new Authorizer(["Group:admins"], () => undefined);
  const rows = [rule("ALLOW READ", "t", { principal: "Group:a" }), rule("DENY READ", "t", { principal: "Group:b" })];
  const mayRead = (...groups: string[]): boolean =>
    authorizer.rightsOf(rows, { principal: "User:a", groups, host: "10.1.2.3" }).allows("READ", "TOPIC", "t");
  expect([mayRead("Group:admins"), mayRead("Group:a"), mayRead("Group:admins", "Group:b")]).not.toContain(false);
  expect([mayRead(), mayRead("Group:A"), mayRead("Group:a", "Group:b")]).not.toContain(true);
});
