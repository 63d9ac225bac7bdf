import { expect, test } from "@jest/globals";
import type { AclRow } from "#contract/acls.ts";
import { principalRows } from "./principals.ts";

const acl = (principal: string): AclRow => ({
  resourceType: "TOPIC",
  resourceName: "orders",
  patternType: "LITERAL",
  principal,
  host: "*",
  operation: "READ",
  permission: "ALLOW",
});
const values = { producer_byte_rate: 1, consumer_byte_rate: 2 };

test("every named principal is listed, whether or not it has a password", () => {
  const rows = principalRows({
    users: [{ user: "alice", mechanisms: ["SCRAM-SHA-512"] }],
    acls: [acl("User:alice"), acl("User:CN=ops"), acl("User:*")],
    quotas: [
      { entity: { user: "bob" }, values },
      { entity: { user: null }, values },
      { entity: { "client-id": "app" }, values },
    ],
  });
  expect(rows).toEqual([
    { principal: "User:CN=ops", mechanisms: [], acls: 1, quotas: 0 },
    { principal: "User:alice", mechanisms: ["SCRAM-SHA-512"], acls: 1, quotas: 0 },
    { principal: "User:bob", mechanisms: [], acls: 0, quotas: 2 },
  ]);
});

test("a part that is denied is not known, rather than empty", () => {
  const rows = principalRows({ users: null, acls: null, quotas: [{ entity: { user: "bob" }, values }] });
  expect(rows).toEqual([{ principal: "User:bob", mechanisms: null, acls: null, quotas: 2 }]);
});
