import { mappingRuleProblem } from "#contract/mapping-rule.ts";
import { type SaslMechanism, saslMechanisms } from "#contract/users.ts";
import type { OptionsReader } from "./options-reader.ts";
import { type AuthorizationMode, type AuthorizationRules, authorizationModes } from "../security/access-control.ts";
import type { ListenerLogins } from "../security/authentication.ts";
import type { CertificateRules } from "../security/certificate-names.ts";
import type { KeysAt } from "../security/oauth/issuer-keys.ts";
import type { IssuerRules } from "../security/oauth/token-issuer.ts";

const isMechanism = (one: unknown): one is SaslMechanism => saslMechanisms.some((known) => known === one);

/** How clients of a listener log in; null where they need not. */
export function loginsOf(reader: OptionsReader, value: unknown, path: string): ListenerLogins | null {
  if (value === undefined) return null;
  const fields = ["mechanisms", "oauth", "serviceAccounts", "certificates"];
  const { mechanisms, oauth, serviceAccounts, certificates } = reader.object(value, path, fields);
  const isNamed = certificates !== undefined || (Array.isArray(mechanisms) && mechanisms.length > 0);
  const isList = Array.isArray(mechanisms) && isNamed && mechanisms.every(isMechanism);
  if (!isList) return reader.fail(`${path}.mechanisms must be a list of ${saslMechanisms.join(", ")}`);
  const issuers = [
    ...(oauth === undefined ? [] : [issuerOf(reader, oauth, `${path}.oauth`)]),
    ...(serviceAccounts === undefined ? [] : [kubernetesOf(reader, serviceAccounts, `${path}.serviceAccounts`)]),
  ];
  if (certificates === undefined) return { mechanisms, issuers };
  return { mechanisms, issuers, certificates: certificatesOf(reader, certificates, `${path}.certificates`) };
}

function certificatesOf(reader: OptionsReader, value: unknown, path: string): CertificateRules {
  const { mode, mappingRules = [], authorities } = reader.object(value, path, ["mode", "mappingRules", "authorities"]);
  const isList = Array.isArray(mappingRules) && mappingRules.every((one) => typeof one === "string");
  if (!isList) return reader.fail(`${path}.mappingRules must be a list of strings`);
  for (const [index, rule] of mappingRules.entries()) {
    const problem = mappingRuleProblem(rule);
    if (problem !== null) reader.fail(`${path}.mappingRules[${index}]: ${problem}`);
  }
  return {
    isRequired: mode !== "Requested",
    mapping: mappingRules,
    authorities: reader.text(authorities, `${path}.authorities`),
  };
}

function issuerOf(reader: OptionsReader, value: unknown, path: string): IssuerRules {
  const keys = [
    "issuer",
    "audience",
    "allowMissingAudience",
    "usernameClaim",
    "groupsClaim",
    "prefix",
    "allowNameCollisions",
    "requiredClaims",
    "jwksUrl",
    "jwks",
    "authorities",
    "proxyUrl",
  ];
  const { issuer, audience, allowMissingAudience, usernameClaim = "sub", ...rest } = reader.object(value, path, keys);
  return {
    issuer: reader.text(issuer, `${path}.issuer`),
    audience: reader.text(audience, `${path}.audience`),
    allowsMissingAudience: allowMissingAudience === true,
    allowNameCollisions: rest["allowNameCollisions"] === true,
    userClaim: reader.text(usernameClaim, `${path}.usernameClaim`),
    isKubernetes: false,
    keys: keysAt(reader, rest, path),
    ...claimRulesOf(reader, rest, path),
  };
}

function claimRulesOf(
  reader: OptionsReader,
  { groupsClaim, prefix, requiredClaims }: Record<string, unknown>,
  path: string,
): Pick<IssuerRules, "groupsClaim" | "prefix" | "requiredClaims"> {
  const isPath =
    Array.isArray(groupsClaim) && groupsClaim.length > 0 && groupsClaim.every((key) => typeof key === "string");
  if (groupsClaim !== undefined && !isPath) reader.fail(`${path}.groupsClaim must be a list of strings`);
  return {
    ...(isPath && { groupsClaim }),
    ...(prefix !== undefined && { prefix: reader.text(prefix, `${path}.prefix`) }),
    ...(requiredClaims !== undefined && { requiredClaims: reader.map(requiredClaims, `${path}.requiredClaims`) }),
  };
}

function keysAt(reader: OptionsReader, fields: Record<string, unknown>, path: string): KeysAt {
  const { jwksUrl, jwks, authorities, proxyUrl } = fields;
  const known = jwks === undefined ? null : JSON.stringify(jwks);
  if (known !== null && jwksUrl === undefined) return { kind: "text", text: known };
  return {
    kind: "url",
    before: known,
    url: reader.text(jwksUrl, `${path}.jwksUrl`),
    authorities: authorities === undefined ? null : reader.text(authorities, `${path}.authorities`),
    ...(proxyUrl === undefined ? {} : { proxyUrl: reader.text(proxyUrl, `${path}.proxyUrl`) }),
  };
}

/** The operator writes the keys of Kubernetes, and who issues its tokens, into a file. */
function kubernetesOf(reader: OptionsReader, value: unknown, path: string): IssuerRules {
  const { audience, keysFile } = reader.object(value, path, ["audience", "keysFile"]);
  return {
    issuer: null,
    audience: reader.text(audience, `${path}.audience`),
    userClaim: "sub",
    isKubernetes: true,
    keys: { kind: "file", path: reader.text(keysFile, `${path}.keysFile`) },
  };
}

/** Null where every client may do everything. */
export function authorizationOf(reader: OptionsReader, value: unknown): AuthorizationRules | null {
  if (value === undefined) return null;
  const { superUsers, mode } = reader.object(value, "authorization", ["superUsers", "mode"]);
  const isMode = (one: unknown): one is AuthorizationMode => authorizationModes.some((known) => known === one);
  if (!isMode(mode)) return reader.fail(`authorization.mode must be ${authorizationModes.join(" or ")}`);
  const isList = Array.isArray(superUsers) && superUsers.every((one) => typeof one === "string");
  return isList ? { superUsers, mode } : reader.fail("authorization.superUsers must be a list of strings");
}
