import { X509Certificate } from "node:crypto";
import { fileURLToPath } from "node:url";
import { signingKeysIn } from "#contract/jwks.ts";
import { mappingRuleProblem } from "#contract/mapping-rule.ts";
import { SYSTEM_PREFIX } from "#contract/users.ts";
import type { CertificatesSpec } from "./client-certificates.ts";
import type { ClusterSpec } from "./cluster.ts";
import type { OauthSpec } from "./oauth.ts";

/**
 * Authentication settings that pass the schema and that a broker cannot use, each as one line that starts with the
 * field's path. CEL cannot check these, so `up` rejects them and the operator reports them in a condition.
 */
export const authenticationProblems = ({ listeners = [] }: Pick<ClusterSpec, "listeners">): string[] =>
  listeners.flatMap(({ authentication: { certificates, oauth } = {} }, index) =>
    [
      ...certificatesProblems(certificates ?? {}),
      ...(oauth === undefined ? [] : oauthProblems(oauth)),
      ...conflicts(oauth, listeners.slice(0, index)),
    ].map((problem) => `spec.listeners[${index}].authentication.${problem}`),
  );

const at = (field: string, problem: string | null): string[] => (problem === null ? [] : [`${field}: ${problem}`]);

const certificatesProblems = ({ authorities, mappingRules = [] }: CertificatesSpec): string[] => [
  ...at("certificates.authorities", pemProblem(authorities)),
  ...mappingRules.flatMap((rule, index) => at(`certificates.mappingRules[${index}]`, mappingRuleProblem(rule))),
];

const NO_SIGNING_KEY = "must contain a signing key: RSA of at least 2048 bits, EC (P-256, P-384, P-521) or Ed25519";
const RESERVED_PREFIX = `must not start with "${SYSTEM_PREFIX}", which is reserved for Kubernetes`;

function oauthProblems({ authorities, jwks, jwksUrl, proxyUrl, prefix = "" }: OauthSpec): string[] {
  const lacksKeys = jwksUrl === undefined && signingKeysIn(jwks?.keys ?? []).length === 0;
  return [
    ...at("oauth.authorities", pemProblem(authorities)),
    ...at("oauth.jwks", lacksKeys ? NO_SIGNING_KEY : null),
    ...at("oauth.jwksUrl", urlProblem(jwksUrl)),
    ...at("oauth.prefix", prefix.startsWith(SYSTEM_PREFIX) ? RESERVED_PREFIX : null),
    ...at("oauth.proxyUrl", urlProblem(proxyUrl)),
  ];
}

const claimRulesOf = ({ groupsClaim, prefix, allowNameCollisions = false, requiredClaims = {} }: OauthSpec): string =>
  JSON.stringify([
    groupsClaim,
    prefix,
    allowNameCollisions,
    Object.entries(requiredClaims).sort(([a], [b]) => (a < b ? -1 : 1)),
  ]);

/** Listeners that accept the same tokens must agree, or a client could choose the one with fewer restrictions. */
function conflicts(oauth: OauthSpec | undefined, earlier: NonNullable<ClusterSpec["listeners"]>): string[] {
  if (oauth === undefined) return [];
  const index = earlier.findIndex(({ authentication: { oauth: other } = {} }) => {
    const hasSameTokens = other?.issuer === oauth.issuer && other.audience === oauth.audience;
    return hasSameTokens && claimRulesOf(other) !== claimRulesOf(oauth);
  });
  const listener = `spec.listeners[${index}], which has the same issuer and audience`;
  const fields = "groupsClaim, prefix, allowNameCollisions and requiredClaims";
  return at("oauth", index < 0 ? null : `must have the same ${fields} as ${listener}`);
}

function urlProblem(text: string | undefined): string | null {
  try {
    if (text !== undefined && new URL(text).protocol === "file:") fileURLToPath(text);
    return null;
  } catch {
    return "must be a valid URL";
  }
}

function pemProblem(text: string | undefined): string | null {
  const blocks = text?.match(/-----BEGIN CERTIFICATE-----[^-]*(?:-----END CERTIFICATE-----)?/g) ?? [];
  const wrong = blocks.findIndex((block) => !isCertificate(block));
  return wrong < 0 ? null : `certificate ${wrong + 1} must be valid PEM; keep its line breaks, in YAML with |`;
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0;
  } catch {
    return false;
  }
}
