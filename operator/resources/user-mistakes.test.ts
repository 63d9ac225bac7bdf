import { expect, test } from "@jest/globals";
import type { UserAcl } from "./permissions.ts";
import { mistakesOf } from "./user-mistakes.ts";
import { type UserSpec, usernameOf } from "./user.ts";

function mistakes(spec: Partial<UserSpec>): string[] {
  const user = { metadata: { name: "app" }, spec: { clusterRef: { name: "shop" }, ...spec } };
  return mistakesOf(user, usernameOf(user));
}
const topics = (...names: string[]): Partial<UserSpec> => ({
  access: [{ topics: names, roles: ["Producer", "Consumer"] }],
});
const acl = (resource: UserAcl["resource"]): Partial<UserSpec> => ({ acls: [{ resource, operations: ["Write"] }] });

test.each<[Partial<UserSpec>, string]>([
  [{ username: "User:app" }, "User:User:app"],
  [{ username: "shop:app", authentication: { type: "ServiceAccount" } }, "name of a service account"],
  [{ username: "app-*", authentication: { type: "None" } }, "not a wildcard"],
  [topics("*.events"), "only by prefix"],
  [topics("a,b"), "matches no topic"],
  [{ access: [{ groups: ["{namespace}.*"], roles: ["Consumer"] }] }, "is not replaced"],
  [acl({ type: "Topic", name: "slo*" }), "name slo with patternType Prefixed"],
  [acl({ type: "Topic", name: "*", patternType: "Prefixed" }), "patternType Literal"],
  [acl({ type: "Group", name: "g" }), "does not apply"],
])("%j is reported once", (spec, text) => {
  expect(mistakes(spec)).toEqual([expect.stringContaining(text)]);
});

test("names, prefixes and the wildcard are not mistakes", () => {
  const everybody = { username: "*", authentication: { type: "None" } } as const;
  const groups: Partial<UserSpec> = { access: [{ groups: ["a b/c"], allow: ["All"] }] };
  expect([topics("a", "slo*", "a.*", "*"), everybody, groups].flatMap(mistakes)).toEqual([]);
});
