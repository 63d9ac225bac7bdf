import { expect, test } from "@jest/globals";
import type { OidcSettings } from "#contract/console-settings.ts";
import { rejectionOf } from "./token-problems.ts";

const SETTINGS = { issuer: "https://login.test", audience: "orders" } as OidcSettings;

test.each<[object, RegExp]>([
  [{ iss: "other" }, /token: its issuer is "other" \(expected "https:..login.test"\); correct/],
  [{ aud: "account" }, /token: its audience is "account" \(expected "orders"\); correct/],
  [{ sub: undefined }, /token: it lacks the claim sub;/],
  [{ email_verified: false }, /token; ask an administrator: the broker's log/],
])("the rejection of a token with %j names only what is wrong", (change, message) => {
  const claims = { iss: SETTINGS.issuer, aud: "orders", sub: "erin", ...change };
  expect(rejectionOf(`a.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.c`, SETTINGS)).toMatch(message);
});
