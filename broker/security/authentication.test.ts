import { expect, test } from "@jest/globals";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { UserRow } from "#contract/users.ts";
import { Authentication, type ListenerLogins } from "./authentication.ts";
import type { IssuerRules } from "./oauth/token-issuer.ts";
import { verifierOf } from "./testing/scram-client.ts";
import { TokenMaker } from "./testing/token-maker.ts";

const maker = new TokenMaker();
const keys = { kind: "text", text: maker.jwks() } as const;
const ISSUER: IssuerRules = { issuer: "i", audience: "orders", userClaim: "sub", isKubernetes: false, keys };
const ACCOUNT = "system:serviceaccount:shop:app";
const verifiers = { "SCRAM-SHA-512": verifierOf("SCRAM-SHA-512", "secret") };
const USERS: readonly UserRow[] = [
  { name: "billing", verifiers },
  { name: ACCOUNT, verifiers },
  { name: "only-acls", verifiers: {} },
];

const mtls = (mapping: string[] = [], mechanisms: ListenerLogins["mechanisms"] = []): ListenerLogins => ({
  mechanisms,
  issuers: [],
  certificates: { isRequired: true, mapping, authorities: "" },
});
const COMMON_NAME = "RULE:^CN=([^,]*).*$/$1/";

interface Setup {
  readonly rules?: Partial<IssuerRules>;
  readonly other?: ListenerLogins;
}

async function check(sub: string, { rules, other }: Setup): Promise<{ outcome: string; warnings: string[] }> {
  const [clock, issuers, warnings] = [new FakeClock(), [{ ...ISSUER, ...rules }], [] as string[]];
  const logins = new Map<string, ListenerLogins>([["tokens", { mechanisms: ["OAUTHBEARER"], issuers }]]);
  if (other !== undefined) logins.set("other", other);
  const security = { decoyKey: "d", users: new Map(USERS.map((row) => [row.name, row])), acls: new Map() };
  const logger = { ...silent, warn: (message: string) => void warnings.push(message) };
  const authentication = new Authentication(
    { clock, random: { next: () => 0, id: () => "r" }, logger },
    { logins, security: () => security, lifetimeMs: () => 0 },
  );
  const iat = clock.now() / 1000;
  const token = maker.token({ iss: "i", aud: "orders", sub, iat, exp: iat + 60 });
  const outcome = await authentication.checkToken(token, issuers);
  return { outcome: "kind" in outcome ? outcome.why : "accepted", warnings };
}

test.each<[string, string, Setup]>([
  ["billing", "has a password", {}],
  ["only-acls", "accepted", {}],
  [ACCOUNT, "accepted", { rules: { isKubernetes: true } }],
  ["CN=billing", "has a certificate", { other: mtls() }],
  ["billing,O=Shop", "has a certificate", { other: mtls(), rules: { prefix: "CN=" } }],
  ["O=Shop", "has a certificate", { other: mtls([COMMON_NAME, "DEFAULT"]) }],
  ["CN=billing", "accepted", {}],
  ["CN=billing", "accepted", { other: mtls([], ["PLAIN"]) }],
  ["CN=billing", "accepted", { other: mtls([COMMON_NAME]) }],
  ["CN=billing", "accepted", { other: mtls(), rules: { prefix: "sso:" } }],
  ["CN=billing", "accepted", { other: mtls(), rules: { allowNameCollisions: true } }],
  ["YWRh==", "accepted", { other: mtls() }],
])("a token for %s: %s (case %#)", async (sub, outcome, setup) => {
  expect((await check(sub, setup)).outcome).toContain(outcome);
});

test("the broker warns if it cannot tell the names of tokens from those that mapping rules derive", async () => {
  const other = mtls([COMMON_NAME]);
  expect((await check("ada", { other })).warnings).toEqual(["a token can take the name of a certificate's user"]);
  expect((await check("ada", { other, rules: { prefix: "sso:" } })).warnings).toEqual([]);
  expect((await check("ada", { other: mtls(["DEFAULT"]) })).warnings).toEqual([]);
});
