import { expect, test } from "@jest/globals";
import { generateKeyPairSync } from "node:crypto";
import { authenticationProblems } from "./authentication-problems.ts";
import { readResources } from "./read.ts";
import { loginsOf } from "./security.ts";
import { unknownFieldIn } from "./unknown-fields.ts";

const anyConfig = { names: [], validate: () => null };
const { publicKey, privateKey } = generateKeyPairSync("ed25519");
const jwk = publicKey.export({ format: "jwk" });
const oauth = (fields: object) => ({ oauth: { issuer: "i", audience: "a", ...fields } });
const FOLDED = "-----BEGIN CERTIFICATE----- MIIB -----END CERTIFICATE-----";

function read(authentication: object) {
  const spec = { replicas: 1, listeners: [{ port: 9092, tls: {}, authentication }] };
  const text = JSON.stringify({ apiVersion: "tidemark.dev/v1alpha1", kind: "Cluster", metadata: { name: "a" }, spec });
  const { cluster } = readResources([{ name: "cluster.yaml", text }], { Cluster: anyConfig, Topic: anyConfig });
  return cluster?.spec.listeners?.[0]?.authentication ?? {};
}

test.each<[string, object]>([
  ["certificates.mappingRules[1]: a ( has no matching )", { certificates: { mappingRules: ["DEFAULT", "RULE:(/a/"] } }],
  ["certificates.authorities: certificate 1 must be valid PEM", { certificates: { authorities: FOLDED } }],
  ["oauth.authorities: certificate 1", oauth({ jwksUrl: "https://a.test", authorities: FOLDED.slice(0, 35) })],
  ["oauth.jwksUrl: must be a valid URL", oauth({ jwksUrl: "https://" })],
  ["oauth.jwksUrl: must be a valid URL", oauth({ jwksUrl: "file:///a%2Fb", localUrl: true })],
  ["oauth.proxyUrl: must be a valid URL", oauth({ jwksUrl: "https://a.test", proxyUrl: "http://egress:port" })],
  ["oauth.jwks: must contain a signing key", oauth({ jwks: { keys: [{ kty: "RSA" }, { ...jwk, use: "enc" }] } })],
  ["oauth.jwks.keys[0] must be a public key", oauth({ jwks: { keys: [privateKey.export({ format: "jwk" })] } })],
])("settings that a broker cannot use are rejected: %s", (message, authentication) => {
  expect(() => read(authentication)).toThrow(`spec.listeners[0].authentication.${message}`);
});

test("a JWKS is accepted as issuers publish it, and brokers get only its keys", () => {
  const published = { ...jwk, x5c: ["AAAA"], "x5t#S256": "b", key_ops: ["verify"], cloud_instance_name: "c" };
  const authentication = read(oauth({ jwks: { keys: [published], spiffe_refresh_hint: 300 } }));
  expect(loginsOf(authentication, null).oauth?.jwks).toEqual({ keys: [jwk] });
  expect(unknownFieldIn({ kind: "Cluster", spec: { listeners: [{ port: 9092, authentication }] } })).toBeNull();
});

test.each<[object, number]>([
  [{ prefix: "sso:" }, 1],
  [{ groupsClaim: ["groups"] }, 1],
  [{ requiredClaims: {} }, 1],
  [{ allowNameCollisions: true }, 1],
  [{ allowNameCollisions: false }, 0],
  [{ requiredClaims: { b: "2", a: "1" } }, 0],
  [{ prefix: "sso:", audience: "other" }, 0],
])("listeners with the same issuer and audience must have the same claim rules: %j", (change, count) => {
  const first = { jwksUrl: "https://a.test", requiredClaims: { a: "1", b: "2" } };
  const listeners = [first, { ...first, ...change }].map((fields) => ({ port: 9092, authentication: oauth(fields) }));
  expect(authenticationProblems({ listeners })).toHaveLength(count);
});

test("brokers get allowNameCollisions only if it is true", () => {
  const sent = (fields: object) => loginsOf(read(oauth({ jwksUrl: "https://a.test", ...fields })), null).oauth;
  expect(sent({ allowNameCollisions: false })).toStrictEqual(sent({}));
  expect(sent({})).not.toHaveProperty("allowNameCollisions");
  expect(sent({ allowNameCollisions: true })).toMatchObject({ allowNameCollisions: true });
});
