import { describe, expect, test } from "@jest/globals";
import type { ScramMechanism, Verifier } from "#contract/users.ts";
import { saltedPasswordOf, verifierFrom } from "#contract/verifier.ts";
import { type Credentials, isCurrent, verifierAt } from "./credentials.ts";
import type { LoginStep, ProvenByPassword } from "./login.ts";
import { ScramLogin } from "./scram.ts";
import { ScramClient, verifierOf } from "./testing/scram-client.ts";

const SHA256: ScramMechanism = "SCRAM-SHA-256";

const users = new Map<string, Verifier>([
  ["alice", verifierOf(SHA256, "secret")],
  ["a=b,c", verifierOf(SHA256, "secret")],
]);
const credentials: Credentials = {
  verifierOf: (user, mechanism) => (mechanism === SHA256 ? users.get(user) : undefined),
  decoyKey: "decoys",
};

let logins = 0;
const server = (mechanism: ScramMechanism = SHA256) =>
  new ScramLogin(mechanism, { credentials, nonce: `server${++logins}` });
const tell = (login: ScramLogin, message: string): LoginStep => login.take(Buffer.from(message));
const textOf = (step: LoginStep): string => ("token" in step ? Buffer.from(step.token).toString() : step.kind);

function logIn(client: ScramClient, said?: Parameters<ScramClient["final"]>[1]): LoginStep {
  const login = server();
  return tell(login, client.final(textOf(tell(login, client.first)), said));
}

test("the example of RFC 7677 is answered as it says", () => {
  const verifier = {
    salt: "W22ZaJ0SNY7soEsUEjb6gQ==",
    iterations: 4096,
    storedKey: "WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=",
    serverKey: "wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=",
  };
  const login = new ScramLogin(SHA256, {
    credentials: { verifierOf: () => verifier, decoyKey: "" },
    nonce: "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0",
  });
  const nonce = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  expect(textOf(tell(login, "n,,n=user,r=rOprNGfwEbeRWgbNEkqO"))).toBe(`r=${nonce},s=${verifier.salt},i=4096`);
  const final = `c=biws,r=${nonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=`;
  expect(textOf(tell(login, final))).toBe("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
});

describe("a user", () => {
  test("comes in with the right password, and with commas and equal signs in the name", () => {
    for (const user of ["alice", "a=b,c"]) {
      const step = logIn(new ScramClient(SHA256, { user, password: "secret" }));
      expect(step).toMatchObject({ kind: "done", proven: { user, mechanism: SHA256 } });
    }
  });

  test("may send extensions, which count for the proof", () => {
    const client = new ScramClient(SHA256, { user: "alice", password: "secret", extensions: ",x=1,why=not" });
    expect(logIn(client, { extensions: ",y=2" }).kind).toBe("done");
  });

  test("may say its own nonce twice, as librdkafka did until 2.6.1", () => {
    const client = new ScramClient(SHA256, { user: "alice", password: "secret" });
    expect(logIn(client, { before: "client" }).kind).toBe("done");
  });

  test("may name itself as whom it acts, and nobody else", () => {
    const actingAs = (name: string) =>
      new ScramClient(SHA256, { user: "alice", password: "secret", header: `n,a=${name},` });
    expect(logIn(actingAs("alice")).kind).toBe("done");
    const login = server();
    expect(tell(login, actingAs("admin").first).kind).toBe("failed");
  });

  test("does not come in with another password", () => {
    expect(logIn(new ScramClient(SHA256, { user: "alice", password: "other" })).kind).toBe("failed");
  });
});

describe("a last message is refused", () => {
  const client = new ScramClient(SHA256, { user: "alice", password: "secret" });

  test("with another nonce, though its proof is right", () => {
    expect(logIn(client, { nonce: "clientserver0" }).kind).toBe("failed");
  });

  test("with another binding of the channel, though its proof is right", () => {
    expect(logIn(client, { binding: Buffer.from("y,,").toString("base64") }).kind).toBe("failed");
  });

  test("when it was heard in another login", () => {
    const first = server();
    const final = client.final(textOf(tell(first, client.first)));
    expect(tell(first, final).kind).toBe("done");
    const second = server();
    tell(second, client.first);
    expect(tell(second, final).kind).toBe("failed");
  });

  test("with a proof of another length, or none", () => {
    for (const proof of ["", ",p=", ",p=AAAA"]) {
      const login = server();
      const nonce = /^r=([^,]*)/.exec(textOf(tell(login, client.first)))?.[1];
      expect(tell(login, `c=biws,r=${nonce}${proof}`).kind).toBe("failed");
    }
  });
});

test("nobody can tell by the answers whether a user exists", () => {
  const strangers = ["bob", "bob", "carol"].map((user) => {
    const client = new ScramClient(SHA256, { user, password: "secret" });
    const login = server();
    const question = textOf(tell(login, client.first));
    expect(tell(login, client.final(question)).kind).toBe("failed");
    return /,s=([^,]*),i=(\d+)$/.exec(question)?.slice(1);
  });
  expect(strangers[0]).toEqual(strangers[1]);
  expect(strangers[0]).not.toEqual(strangers[2]);
  expect(strangers[0]?.[1]).toBe("4096");
  expect(Buffer.from(strangers[0]![0]!, "base64").toString()).toMatch(/^[0-9a-z]{26}$/);
});

test("the password before the last one works until its time is over", () => {
  const [last, before] = ["new", "old"].map((password) => {
    const { saltedPassword, salt, iterations } = saltedPasswordOf(SHA256, password, "salt");
    return verifierFrom(SHA256, { saltedPassword, salt, iterations });
  }) as [Verifier, Verifier];
  const { storedKey, serverKey } = before;
  const held = { ...last, previous: { storedKey, serverKey, untilMs: 100 } };
  const stepsAt = (nowMs: number) => {
    users.set("carol", verifierAt(held, nowMs)!);
    return ["new", "old", "older"].map((password) => logIn(new ScramClient(SHA256, { user: "carol", password })));
  };
  const [byNew, byOld, byOlder] = stepsAt(99);
  expect([byNew?.kind, byOld?.kind, byOlder?.kind]).toEqual(["done", "done", "failed"]);
  const { proven } = byOld as { proven: ProvenByPassword };
  expect(isCurrent(credentials, proven)).toBe(true);
  expect(stepsAt(100).map(({ kind }) => kind)).toEqual(["done", "failed", "failed"]);
  expect(isCurrent(credentials, proven)).toBe(false);
});

test("a user without a verifier of the mechanism is a stranger there", () => {
  const login = server("SCRAM-SHA-512");
  const client = new ScramClient("SCRAM-SHA-512", { user: "alice", password: "secret" });
  expect(tell(login, client.final(textOf(tell(login, client.first)))).kind).toBe("failed");
});

test.each([
  "",
  "hello",
  "y,,n=alice,r=x",
  "p=tls-unique,,n=alice,r=x",
  "n,,m=must,n=alice,r=x",
  "n,,n=,r=x",
  "n,,n=al=ice,r=x",
  "n,,n=alice,r=",
  "n,,n=alice",
  "n,,n=alice,r=x,tokenauth=true",
])("first message %j is refused", (message) => {
  expect(tell(server(), message).kind).toBe("failed");
});

test("bytes that are no UTF-8 are refused", () => {
  expect(server().take(Uint8Array.from([0x6e, 0x2c, 0x2c, 0xff])).kind).toBe("failed");
});
