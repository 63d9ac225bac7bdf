import { beforeEach, describe, expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { Verifier } from "#contract/users.ts";
import { TOO_MANY_LOGINS, type Login, type LoginStep, WRONG_PASSWORD } from "./login.ts";
import { type EndedLogin, SaslSession } from "./sasl-session.ts";

const [PRODUCE, HANDSHAKE, API_VERSIONS, AUTHENTICATE] = [0, 17, 18, 36];
const NOTHING = new Uint8Array(0);
const verifier = (storedKey: string): Verifier => ({ salt: "", iterations: 4096, storedKey, serverKey: "" });

let clock: FakeClock;
let lifetimeMs: number;
let verifiers: Map<string, Verifier>;
let session: SaslSession;

let ended: EndedLogin[];

beforeEach(() => {
  ended = [];
  clock = new FakeClock();
  lifetimeMs = 0;
  verifiers = new Map([
    ["alice", verifier("a")],
    ["bob", verifier("b")],
  ]);
  session = new SaslSession({
    mechanisms: ["SCRAM-SHA-256", "SCRAM-SHA-512"],
    clock,
    isCurrent: (proven) => "verifier" in proven && verifiers.get(proven.user)?.storedKey === proven.verifier.storedKey,
    newLogin: () => nameIsEnough,
    lifetimeMs: () => lifetimeMs,
    onEnded: (login) => void ended.push(login),
  });
});

/** Whoever is a user is in; "…" goes on; for "late" there is no place. */
const nameIsEnough: Login = {
  take(token): LoginStep {
    const user = Buffer.from(token).toString();
    if (user === "…") return { kind: "next", token: NOTHING };
    if (user === "late") return TOO_MANY_LOGINS;
    const found = verifiers.get(user);
    if (found === undefined) return WRONG_PASSWORD;
    return { kind: "done", token: NOTHING, proven: { user, mechanism: "SCRAM-SHA-256", verifier: found } };
  },
};

const authenticate = (name: string) => session.authenticate(Buffer.from(name));
const logIn = (name: string) => {
  expect(session.handshake("SCRAM-SHA-256").errorCode).toBe(0);
  return authenticate(name);
};

describe("before its login a connection", () => {
  test("may say how it logs in and ask for versions, any number of times, and nothing else", () => {
    const admitted = () => [PRODUCE, HANDSHAKE, API_VERSIONS, AUTHENTICATE].map((key) => session.admits(key));
    expect(admitted()).toEqual([false, true, true, false]);
    session.handshake("SCRAM-SHA-256");
    expect(admitted()).toEqual([false, true, true, true]);
    expect(session.principal).toBeNull();
  });

  test("is closed after a mechanism that the listener does not have, in whichever case it is written", () => {
    for (const name of ["PLAIN", "scram-sha-256"]) {
      expect(session.handshake(name)).toMatchObject({ errorCode: 33, isLast: true });
    }
  });

  test("is closed when it chooses a mechanism twice, or shows a wrong password", async () => {
    expect(await logIn("carol")).toMatchObject({ errorCode: 58, isLast: true });
    session.handshake("SCRAM-SHA-256");
    expect(session.handshake("SCRAM-SHA-256")).toMatchObject({ errorCode: 34, isLast: true });
  });
});

describe("a connection that is logged in", () => {
  test("is its user's, and may do everything", async () => {
    session.handshake("SCRAM-SHA-256");
    expect(await authenticate("…")).toMatchObject({ errorCode: 0, lifetimeMs: 0 });
    expect(session.admits(PRODUCE)).toBe(false);
    expect(await authenticate("alice")).toMatchObject({ errorCode: 0, isLast: false });
    expect([session.principal, session.admits(PRODUCE)]).toEqual(["User:alice", true]);
  });

  test("stays so when it logs in once more without need", async () => {
    await logIn("alice");
    expect(session.handshake("SCRAM-SHA-256")).toMatchObject({ errorCode: 34, isLast: false });
    expect(await authenticate("bob")).toMatchObject({ errorCode: 34, isLast: false });
    expect([session.principal, session.admits(PRODUCE)]).toEqual(["User:alice", true]);
  });

  test("ends with its user's password, and with the user", async () => {
    await logIn("alice");
    verifiers.set("alice", verifier("other"));
    expect(session.admits(PRODUCE)).toBe(false);
    verifiers.delete("alice");
    expect(session.admits(PRODUCE)).toBe(false);
  });
});

test("a client whose login nobody could look at gets no answer: it would take one as final", async () => {
  expect([await logIn("late"), session.principal]).toEqual([null, null]);
  expect(ended.at(-1)?.refusal).toBe("too many concurrent authentication attempts from the client's address");
});

describe("a connection with a lifetime", () => {
  beforeEach(async () => {
    lifetimeMs = 5000;
    expect(await logIn("alice")).toMatchObject({ errorCode: 0, lifetimeMs: 5000 });
  });

  test("is served as who it was until it has logged in anew, and then for as long again", async () => {
    await clock.advance(4000);
    session.handshake("SCRAM-SHA-256");
    expect([session.admits(PRODUCE), session.principal]).toEqual([true, "User:alice"]);
    expect((await authenticate("alice"))?.lifetimeMs).toBe(5000);
    await clock.advance(4000);
    expect(session.admits(PRODUCE)).toBe(true);
  });

  test("may only log in once its time is over", async () => {
    await clock.advance(5000);
    expect([session.admits(PRODUCE), session.admits(HANDSHAKE)]).toEqual([false, true]);
    expect((await logIn("alice"))?.errorCode).toBe(0);
    expect(session.admits(PRODUCE)).toBe(true);
  });

  test("is told to wait when it logs in anew within a second", async () => {
    await clock.advance(500);
    expect(session.handshake("SCRAM-SHA-256")).toMatchObject({ errorCode: 34, isLast: false });
  });

  test("is closed when it comes back as somebody else, or by another mechanism", async () => {
    await clock.advance(2000);
    expect(session.handshake("SCRAM-SHA-512")).toMatchObject({ errorCode: 33, isLast: true });
    expect(await logIn("bob")).toMatchObject({ errorCode: 58, isLast: true });
    expect(session.principal).toBe("User:alice");
  });
});
