import { type ScramMechanism, scramMechanismNames } from "#contract/users.ts";
import type { Credentials } from "../../../broker/security/credentials.ts";
import { type LoginStep, MALFORMED } from "../../../broker/security/login.ts";
import { Jwt } from "../../../broker/security/oauth/jwt.ts";
import { keySetIn } from "../../../broker/security/oauth/key-set.ts";
import { OauthLogin } from "../../../broker/security/oauth/oauth-login.ts";
import { Passwords, PlainLogin } from "../../../broker/security/plain.ts";
import { ScramLogin } from "../../../broker/security/scram.ts";
import { ScramClient, verifierOf } from "../../../broker/security/testing/scram-client.ts";
import { TokenMaker } from "../../../broker/security/testing/token-maker.ts";
import type { Sample, Target } from "../target.ts";

const USER = { user: "alice", password: "secret" };
const EXPECTED = { issuer: "issuer", audience: "kafka", allowsMissingAudience: false, nowMs: 1e6, clockSkewMs: 0 };

const text = (input: string, value: unknown): Sample => ({ bytes: Buffer.from(input), value });

function credentialsOf(mechanism: ScramMechanism): Credentials {
  // One iteration: key derivation is not under test.
  const verifier = verifierOf(mechanism, USER.password, 1);
  return { verifierOf: (user) => (user === USER.user ? verifier : undefined), decoyKey: "decoy" };
}

function scramTargets(mechanism: ScramMechanism): Target[] {
  const credentials = credentialsOf(mechanism);
  const client = new ScramClient(mechanism, { ...USER, extensions: ",x=1" });
  const begin = (first: Uint8Array): [ScramLogin, LoginStep] => {
    const login = new ScramLogin(mechanism, { credentials, nonce: "server" });
    return [login, login.take(first)];
  };
  const first = text(client.first, "next");
  const [, challenge] = begin(first.bytes);
  const final = text(client.final("token" in challenge ? Buffer.from(challenge.token).toString() : ""), "done");
  return [
    { name: `${mechanism} first message`, samples: [first], decode: (input) => begin(input)[1].kind },
    { name: `${mechanism} final message`, samples: [final], decode: (input) => begin(first.bytes)[0].take(input).kind },
  ];
}

function oauthTargets(): Target[] {
  const issuer = new TokenMaker("EdDSA");
  const keys = keySetIn(issuer.jwks())!;
  const claims = { iss: EXPECTED.issuer, aud: EXPECTED.audience, sub: USER.user, iat: 900, exp: 2000 };
  const token = issuer.token(claims);
  const verify = async (given: string, keySet = keys): Promise<boolean> =>
    (await Jwt.parse(given)?.verify(keySet, EXPECTED))?.kind === "verified";
  const check = async (given: string) => ((await verify(given)) ? { user: USER.user, endMs: 2e6 } : MALFORMED);
  const [, , signature] = token.split(".");
  const parts = token.split(".", 2).map((part) => Buffer.from(part, "base64url").toString());
  return [
    {
      name: "OAUTHBEARER message",
      samples: [text(`n,,\x01auth=Bearer ${token}\x01name=value\x01\x01`, "done")],
      decode: async (input) => (await new OauthLogin(check).take(input)).kind,
    },
    {
      name: "JWT header and claims",
      samples: [text(parts.join("\n"), true)],
      decode: (input) => {
        const lines = input.toString().split("\n", 2);
        return verify([...lines.map((line) => Buffer.from(line).toString("base64url")), signature].join("."));
      },
    },
    {
      name: "JWKS",
      samples: [text(issuer.jwks(), true)],
      decode: (input) => {
        const keySet = keySetIn(input.toString());
        return keySet !== null && verify(token, keySet);
      },
    },
  ];
}

export function saslTargets(): Target[] {
  const passwords = new Passwords(credentialsOf("SCRAM-SHA-256"), { key: "key", waitingMax: 20 });
  return [
    {
      name: "PLAIN message",
      samples: [text(`${USER.user}\0${USER.user}\0${USER.password}`, "done")],
      decode: async (input) => (await new PlainLogin(passwords, "127.0.0.1").take(input)).kind,
      weight: 0.5,
    },
    ...scramMechanismNames.flatMap(scramTargets),
    ...oauthTargets(),
  ];
}
