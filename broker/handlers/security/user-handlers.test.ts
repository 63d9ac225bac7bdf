import { pbkdf2Sync } from "node:crypto";
import { beforeEach, describe, expect, test } from "@jest/globals";
import type { Outcome } from "#contract/admin-calls.ts";
import type { VerifierChange } from "#contract/users.ts";
import { TestBroker } from "../../testing/test-broker.ts";
import { describeUserScramCredentials } from "#protocol/apis/50-describe-user-scram-credentials.ts";
import { alterUserScramCredentials } from "#protocol/apis/51-alter-user-scram-credentials.ts";
import { verifierOf } from "../../security/testing/scram-client.ts";

const [SHA256, SHA512] = [1, 2];
const FINE: Outcome = { errorCode: 0, errorMessage: null };
let broker: TestBroker;

/** A controller that does what it is asked for, but for user "nobody". */
beforeEach(() => {
  broker = new TestBroker();
  broker.admin = async (request) => {
    if (request.kind !== "alterUsers") throw new Error("only users are expected");
    const changes = request.changes.map((change): Outcome => {
      if (change.user === "nobody") return { errorCode: 91, errorMessage: "x" };
      tell(change);
      return FINE;
    });
    return { kind: "alterUsers", changes };
  };
});

function tell({ user: name, mechanism, verifier }: VerifierChange): void {
  const before = broker.image.security?.users.get(name)?.verifiers ?? {};
  const { [mechanism]: _, ...others } = before;
  const verifiers = verifier === null ? others : { ...others, [mechanism]: verifier };
  broker.apply({ security: { decoyKey: "d", users: [{ name, verifiers }], acls: [] } });
}

const upsertion = (name: string, mechanism: number | undefined) => {
  const salt = Buffer.from("salt of secret");
  const [bytes, hash] = mechanism === SHA512 ? [64, "sha512"] : [32, "sha256"];
  const saltedPassword = pbkdf2Sync("secret", salt, 4096, bytes as number, hash as string);
  return { name, mechanism: mechanism ?? 0, iterations: 4096, salt, saltedPassword };
};

const alter = async (
  upsertions: ReturnType<typeof upsertion>[],
  deletions: { name: string; mechanism: number }[] = [],
) => {
  const { results } = await broker.connect().request(alterUserScramCredentials, 0, { deletions, upsertions });
  return results.map(({ user, errorCode }) => [user, errorCode]);
};

const described = async (...names: string[]) => {
  const users = names.length === 0 ? null : names.map((name) => ({ name }));
  const { results } = await broker.connect().request(describeUserScramCredentials, 0, { users });
  return results.map(({ user, errorCode, credentialInfos }) => [user, errorCode, credentialInfos.length]);
};

describe("a user", () => {
  test("gets a verifier from the salted password that its client sends, for one mechanism or both", async () => {
    expect(await alter([upsertion("alice", SHA256), upsertion("alice", SHA512)])).toEqual([["alice", 0]]);
    expect(broker.image.security?.users.get("alice")?.verifiers).toEqual({
      "SCRAM-SHA-256": verifierOf("SCRAM-SHA-256", "secret"),
      "SCRAM-SHA-512": verifierOf("SCRAM-SHA-512", "secret"),
    });
    expect(JSON.stringify(broker.asked)).not.toContain(upsertion("alice", SHA256).saltedPassword.toString("base64"));
  });

  test("is told what went wrong with it, whatever became of the others", async () => {
    const deletions = [{ name: "nobody", mechanism: 1 }];
    const results = await alter(
      [upsertion("alice", 7), upsertion("bob", SHA256), upsertion("bob", SHA256), upsertion("carol", SHA256)],
      deletions,
    );
    expect(Object.fromEntries(results)).toEqual({ nobody: 91, alice: 33, bob: 92, carol: 0 });
  });

  test("cannot be made while no controller can be asked", async () => {
    broker.admin = async () => ({ kind: "failed", errorCode: 41, errorMessage: "x" });
    expect(await alter([upsertion("alice", SHA256)])).toEqual([["alice", 41]]);
  });
});

test("users are described by name, or all of them", async () => {
  expect(await described()).toEqual([]);
  await alter([upsertion("alice", SHA256), upsertion("alice", SHA512), upsertion("bob", SHA256)]);
  expect(await described()).toEqual([
    ["alice", 0, 2],
    ["bob", 0, 1],
  ]);
  expect(await described("bob", "carol", "alice", "alice")).toEqual([
    ["bob", 0, 1],
    ["carol", 91, 0],
    ["alice", 92, 0],
  ]);
});
