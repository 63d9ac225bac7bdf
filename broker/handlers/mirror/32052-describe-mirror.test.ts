import { expect, test } from "@jest/globals";
import { describeMirror } from "#protocol/apis/32052-describe-mirror.ts";
import { TestBroker } from "../../testing/test-broker.ts";

test.each([
  ["None", {}],
  ["Report", { authorization: { mode: "Report", superUsers: [] } }],
  ["AnonymousSuperUser", { authorization: { mode: "Enforce", superUsers: ["User:ANONYMOUS"] } }],
  ["Enforce", { authorization: { mode: "Enforce", superUsers: ["User:admin"] } }],
] as const)("DescribeMirror reports the authorization %s", async (authorization, options) => {
  const broker = new TestBroker(options);
  broker.apply({ security: { decoyKey: "d", users: [], acls: [] } });
  expect(await broker.connect().request(describeMirror, 1, { topics: [] })).toMatchObject({ authorization });
});
