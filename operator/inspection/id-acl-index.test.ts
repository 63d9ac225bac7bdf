import { expect, test } from "@jest/globals";
import type { AclRow } from "#contract/acls.ts";
import { IdAclIndex } from "./id-acl-index.ts";

const acl = (resourceName: string, principal = "User:a"): AclRow => ({
  resourceType: "TRANSACTIONAL_ID",
  resourceName,
  patternType: "PREFIXED",
  principal,
  host: "*",
  operation: "WRITE",
  permission: "ALLOW",
});

test("finds only the ACLs around a prefix, and follows commits", () => {
  const index = new IdAclIndex(["shop", "billing-eu", "*", "bin", "bill", "billing", "audit"].map((name) => acl(name)));
  expect(index.near("billing")).toEqual(["*", "bill", "billing", "billing-eu"].map((name) => acl(name)));
  const acls = [acl("billing-us"), { ...acl("billing"), isManaged: true }, acl("bill", "User:b")];
  index.update({ decoyKey: "", users: [], acls, removedAcls: [acl("bill"), acl("*"), acl("billing-eu", "User:b")] });
  expect(index.near("billing")).toEqual([acls[2], acls[1], acl("billing-eu"), acls[0]]);
});
