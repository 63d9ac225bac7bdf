import { createHook } from "node:async_hooks";
import { beforeEach, expect, test } from "@jest/globals";
import type { ScramMechanism, Verifier } from "#contract/users.ts";
import { saltedPasswordOf, verifierFrom } from "#contract/verifier.ts";
import { Passwords, PlainLogin } from "./plain.ts";
import { verifierOf } from "./testing/scram-client.ts";

const users = new Map<string, Verifier>();
const keyOf = (user: string, mechanism: ScramMechanism): string => `${mechanism} ${user}`;
let passwords: Passwords;

beforeEach(() => {
  users.clear();
  users.set(keyOf("alice", "SCRAM-SHA-256"), verifierOf("SCRAM-SHA-256", "secret"));
  users.set(keyOf("bob", "SCRAM-SHA-512"), verifierOf("SCRAM-SHA-512", "secret"));
  const credentials = { verifierOf: (...of: Parameters<typeof keyOf>) => users.get(keyOf(...of)), decoyKey: "decoys" };
  passwords = new Passwords(credentials, { key: "key", waitingMax: 20 });
});

const logIn = async (message: string, host = "10.0.0.1") =>
  (await new PlainLogin(passwords, host).take(Buffer.from(message))).kind;

test("a password is checked against whichever verifier the user has, as often as it comes", async () => {
  for (const user of ["alice", "bob", "alice"]) expect(await logIn(`\0${user}\0secret`)).toBe("done");
  expect(await logIn("alice\0alice\0secret")).toBe("done");
});

test.each([
  "\0alice\0other",
  "\0carol\0secret",
  "admin\0alice\0secret",
  "\0alice\0",
  "\0\0secret",
  "\0alice",
  "\0alice\0secret\0",
  "",
])("message %j is refused", async (message) => expect(await logIn(message)).toBe("failed"));

test("the password before the last one is right as long as it is there", async () => {
  const salted = (password: string): Verifier =>
    verifierFrom("SCRAM-SHA-256", saltedPasswordOf("SCRAM-SHA-256", password, "salt"));
  const { storedKey, serverKey } = salted("old");
  const previous = { storedKey, serverKey, untilMs: 1 };
  users.set(keyOf("alice", "SCRAM-SHA-256"), { ...salted("new"), previous });
  for (const password of ["old", "new", "old"]) expect(await logIn(`\0alice\0${password}`)).toBe("done");
  users.set(keyOf("alice", "SCRAM-SHA-256"), salted("new"));
  expect([await logIn("\0alice\0old"), await logIn("\0alice\0new")]).toEqual(["failed", "done"]);
});

test("a password that was right is so only until the user has another", async () => {
  expect(await logIn("\0alice\0secret")).toBe("done");
  users.set(keyOf("alice", "SCRAM-SHA-256"), verifierOf("SCRAM-SHA-256", "new"));
  expect(await logIn("\0alice\0secret")).toBe("failed");
  expect(await logIn("\0alice\0new")).toBe("done");
});

test("whoever tries many passwords holds up clients of other addresses by one of them", async () => {
  let refused = 0;
  const guesses = Array.from({ length: 20 }, async (_, count) => {
    expect(await logIn(`\0alice\0guess ${count}`)).toBe("failed");
    refused++;
  });
  expect(await logIn("\0alice\0secret", "10.0.0.2")).toBe("done");
  expect(refused).toBeLessThanOrEqual(2);
  await Promise.all(guesses);
});

test("of too many who log in at once from one network, the last are sent away unseen", async () => {
  const hosts = ["2001:db8::1", "2001:db8:0:0:9::2"];
  const logins = Array.from({ length: 22 }, (_, count) => logIn(`\0alice\0guess ${count}`, hosts[count % 2]));
  expect(await logins.at(-1)).toBe("unavailable");
  expect(await logIn("\0alice\0secret", "2001:db8:0:1::1")).toBe("done");
  // What was right lately needs no turn.
  expect(await logIn("\0alice\0secret", hosts[0])).toBe("done");
  expect(new Set(await Promise.all(logins.slice(0, -1)))).toEqual(new Set(["failed"]));
});

test("clients that come at once with the same password cost one hash", async () => {
  let hashes = 0;
  const hook = createHook({ init: (_, type) => void (hashes += Number(type === "PBKDF2REQUEST")) }).enable();
  const logins = await Promise.all(Array.from({ length: 10 }, () => logIn("\0alice\0secret")));
  hook.disable();
  expect([new Set(logins), hashes]).toEqual([new Set(["done"]), 1]);
});
