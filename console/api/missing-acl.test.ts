import { expect, test } from "@jest/globals";
import { missingAcl } from "./missing-acl.ts";

const denialWith = (groups: string[]) =>
  missingAcl(
    { operation: "READ", resource: "topic", name: "orders" },
    { principal: "User:ada", groups, commandOptions: [] },
  );

test("a denial suggests an ACL for a group, and for the user only if there is no usable group", () => {
  expect(denialWith(["Group:a*"]).command).toBe("tidemark acls add User:ada read --topic=orders");
  const { command, message } = denialWith([..."abcdefgh"].map((name) => `Group:${name}`));
  expect(command).toBe("tidemark acls add Group:a read --topic=orders");
  expect(message).toMatch(/no Deny .* every member of Group:a; .* are Group:b, .*Group:f and 2 more$/);
});
