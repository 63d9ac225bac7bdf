import { expect, test } from "@jest/globals";
import { unknownFieldsPolicy } from "./unknown-fields-policy.ts";

test("the admission policy checks the fields of oauth, but not the members of a published JWKS", () => {
  const text = JSON.stringify(unknownFieldsPolicy());
  expect(text).toContain("'spec.listeners[].authentication.oauth.'");
  expect(text).not.toContain("oauth.jwks.");
});
