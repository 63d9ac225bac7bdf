import { expect, test } from "@jest/globals";
import { type IssuerNaming, superUserWarnings, unmatchedPrincipal } from "./token-naming.ts";

const SSO = { prefix: "sso:", groupsClaim: ["groups"] };

const problemOfDeny = (principal: string, issuers: IssuerNaming[], hasCertificates = false): string | null =>
  unmatchedPrincipal({ principal, permission: "DENY" }, { issuers, hasCertificates }, (user) => user === "billing");

test.each<[string, IssuerNaming[], string]>([
  ["Group:contractors", [SSO], "write Group:sso:contractors"],
  ["Group:sso:contractors", [{ prefix: "sso:" }], "no listener has oauth.groupsClaim"],
  ["Group:contractors", [], "no listener has oauth.groupsClaim"],
  ["User:carol", [SSO], "write User:sso:carol"],
])("a Deny for %s with %j matches no client", (principal, issuers, advice) => {
  expect(problemOfDeny(principal, issuers)).toContain(advice);
});

test("a Deny that a client can match is not reported, nor is an Allow for a future user", () => {
  const users = ["sso:carol", "billing", "*", "ANONYMOUS", "system:serviceaccount:shop:app"];
  for (const user of users) expect(problemOfDeny(`User:${user}`, [SSO])).toBeNull();
  expect(problemOfDeny("Group:sso:staff", [SSO])).toBeNull();
  expect(problemOfDeny("Group:staff", [SSO, { groupsClaim: ["groups"] }])).toBeNull();
  expect(problemOfDeny("User:carol", [])).toBeNull();
  expect(problemOfDeny("User:carol", [SSO], true)).toBeNull();
  const naming = { issuers: [SSO], hasCertificates: false };
  expect(unmatchedPrincipal({ principal: "User:carol", permission: "ALLOW" }, naming, () => false)).toBeNull();
});

test("a superuser is reported if a token can take its name, or if no client can be in its group", () => {
  expect(superUserWarnings(["User:admin", "User:ops"], [SSO, {}])).toEqual([expect.stringContaining("(User:ops)")]);
  expect(superUserWarnings(["Group:admins"], [SSO])).toEqual([expect.stringContaining("Group:sso:admins")]);
  expect(superUserWarnings(["User:ops", "Group:sso:admins"], [SSO])).toEqual([]);
  expect(superUserWarnings(["User:admin", "User:system:serviceaccount:shop:app"], [{}])).toEqual([]);
  expect(superUserWarnings(["User:ops"], [])).toEqual([]);
});

test("the warning says that a password protects a superuser, unless the listener allows collisions", () => {
  expect(superUserWarnings(["User:ops"], [{}])[0]).toContain("unless that user has a password");
  expect(superUserWarnings(["User:ops"], [{ allowNameCollisions: true }])[0]).toContain("gets full access;");
});
