import { expect, test } from "@jest/globals";
import { TestBroker } from "../../testing/test-broker.ts";
import { alterUserScramCredentials } from "#protocol/apis/51-alter-user-scram-credentials.ts";

test("the first user is kept where clients log in, and the answer says where its password stands", async () => {
  const broker = new TestBroker();
  const bytes = Buffer.from("x");
  const upsertion = { mechanism: 1, iterations: 4096, salt: bytes, saltedPassword: bytes };
  const asked = { deletions: [{ name: "admin", mechanism: 2 }], upsertions: [{ ...upsertion, name: "alice" }] };
  const client = broker.connect();
  const { results } = await client.request(alterUserScramCredentials, 0, asked);
  expect(results).toMatchObject([
    { user: "admin", errorCode: 44, errorMessage: expect.stringContaining("Secret NAME-admin") },
    { user: "alice", errorCode: 41 },
  ]);
  expect(broker.asked).toMatchObject([{ kind: "alterUsers", changes: [{ user: "alice" }] }]);
});
