import Type, { type Static } from "typebox";
import { JWKS_KEYS_MAX } from "#contract/jwks.ts";
import { matching, rules } from "./cel.ts";
import { closed } from "./fields.ts";

const NAME_LENGTH_MAX = 1024;
/** Certificates of some authorities, as PEM. */
export const CERTIFICATES_LENGTH_MAX = 65_536;
/** A part of a key of RSA with 16,384 bits, in base64. */
const KEY_PART_LENGTH_MAX = 2731;

const word = (description: string, maxLength = 256) => Type.Optional(Type.String({ description, maxLength }));
const keyPart = (description: string) => word(description, KEY_PART_LENGTH_MAX);

/** Issuers publish members of their own beside the standard ones; brokers ignore those (RFC 7517, 4 and 5). */
const extensible = { additionalProperties: true, "x-kubernetes-preserve-unknown-fields": true } as const;

const secret = keyPart("Rejected: only public keys are allowed.");

/** One public key, in the words of RFC 7517. Every private key has `d`, and every shared secret has `k`. */
const keySchema = Type.Object(
  {
    kty: Type.Enum(["RSA", "EC", "OKP", "AKP"], {
      type: "string",
      description: "Type of the key. AKP keys are ignored.",
    }),
    kid: word("Key id, by which tokens refer to the key."),
    use: word("Must be sig or omitted; other keys are ignored."),
    alg: word("The only algorithm that the key may be used with. If omitted, every algorithm of its key type."),
    n: keyPart("Modulus of an RSA key."),
    e: keyPart("Exponent of an RSA key."),
    crv: word("Curve of an EC or OKP key."),
    x: keyPart("The x coordinate of an EC key, or the public key of an OKP key."),
    y: keyPart("The y coordinate of an EC key."),
    d: secret,
    k: secret,
  },
  {
    ...extensible,
    ...rules({
      rule: "!has(self.d) && !has(self.k)",
      message: "must be a public key, without d or k; use the JWKS that the issuer publishes",
      holds: ({ d, k }: { d?: string; k?: string }) => (d ?? k) === undefined,
    }),
  },
);

interface Oauth {
  readonly jwksUrl?: string;
  readonly jwks?: unknown;
  readonly localUrl?: boolean;
}

const LOCAL_URL = "^(file:///|http://(localhost|127[.][0-9.]+|\\[::1\\])(:[0-9]+)?/)";

/** Whose tokens clients log in with. */
export const oauthSchema = closed(
  {
    issuer: Type.String({
      minLength: 1,
      maxLength: NAME_LENGTH_MAX,
      description: "Issuer of the tokens; must equal their iss claim exactly.",
    }),
    audience: Type.String({
      minLength: 1,
      maxLength: NAME_LENGTH_MAX,
      description: "Audience that the tokens' aud claim must contain.",
    }),
    allowMissingAudience: Type.Optional(
      Type.Boolean({
        "x-tidemark-default": false,
        description:
          "Also accepts tokens without an aud claim, such as Amazon Cognito's access tokens, whichever service " +
          "they were issued for. A token with aud must still name the audience.",
      }),
    ),
    usernameClaim: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 256,
        "x-tidemark-default": "sub",
        description: "Claim that holds the user name. Defaults to sub.",
      }),
    ),
    groupsClaim: Type.Optional(
      Type.Array(Type.String({ minLength: 1, maxLength: 256, description: "A claim's name, or a key inside it." }), {
        minItems: 1,
        maxItems: 8,
        description:
          "Path to the claim with the user's groups, such as [groups] or [realm_access, roles]. ACLs for " +
          "Group:NAME apply to the members. A token without the claim has no groups.",
      }),
    ),
    prefix: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 64,
        description:
          'Prepended to the user and group names of tokens, such as "sso:". A token is rejected if the ' +
          "resulting name belongs to a user with a password or a certificate.",
      }),
    ),
    allowNameCollisions: Type.Optional(
      Type.Boolean({
        "x-tidemark-default": false,
        description:
          "Accepts a token whose user has a password or a certificate, for a migration between these methods. The " +
          "token gets that user's ACLs. Requires brokers of 0.8.0 or later.",
      }),
    ),
    requiredClaims: Type.Optional(
      Type.Record(Type.String(), Type.String({ maxLength: NAME_LENGTH_MAX }), {
        maxProperties: 16,
        description:
          'Values that a token must have, such as {hd: example.org, email_verified: "true"}. Booleans and numbers ' +
          "are compared as text. A claim that is an array must contain the value.",
      }),
    ),
    jwksUrl: Type.Optional(
      Type.String({
        maxLength: 2048,
        description:
          "URL of the issuer's public keys (JWKS). Brokers fetch it at startup, every hour, and for an unknown key id.",
      }),
    ),
    proxyUrl: Type.Optional(
      Type.String({
        maxLength: 512,
        description:
          "HTTP proxy through which brokers fetch an https jwksUrl. If omitted, the variables HTTPS_PROXY and " +
          "NO_PROXY of the broker's process apply.",
        ...matching("^https?://[^/@?# ]+/?$", "be a URL such as http://egress.example.org:3128, without credentials"),
      }),
    ),
    localUrl: Type.Optional(
      Type.Boolean({
        "x-tidemark-default": false,
        description:
          "Allows jwksUrl to be a file or an http URL on the broker's own machine, for tests. Otherwise it must " +
          "be https.",
      }),
    ),
    authorities: Type.Optional(
      Type.String({
        maxLength: CERTIFICATES_LENGTH_MAX,
        description: "PEM certificates of the CAs that verify the server of jwksUrl. If omitted, the public CAs.",
        ...matching("-----BEGIN CERTIFICATE-----", "be PEM certificates"),
      }),
    ),
    jwks: Type.Optional(
      Type.Object(
        { keys: Type.Array(keySchema, { minItems: 1, maxItems: JWKS_KEYS_MAX, description: "The keys." }) },
        {
          description: "The issuer's JWKS, as it is published. With jwksUrl: used until the first fetch succeeds.",
          ...extensible,
        },
      ),
    ),
  },
  {
    description: "OAuth authentication (OAUTHBEARER) with tokens signed by this issuer.",
    ...rules(
      {
        rule: "has(self.jwksUrl) || has(self.jwks)",
        message: "must have jwksUrl or jwks, for the keys that verify tokens",
        holds: ({ jwksUrl, jwks }: Oauth) => (jwksUrl ?? jwks) !== undefined,
      },
      {
        rule:
          "!has(self.jwksUrl) || self.jwksUrl.startsWith('https://') || " +
          `(has(self.localUrl) && self.localUrl && self.jwksUrl.matches(r'${LOCAL_URL}'))`,
        message:
          "must have a jwksUrl that starts with https://; a file, or http on the broker's own machine, requires " +
          "localUrl: true",
        holds: ({ jwksUrl = "https://", localUrl = false }: Oauth) =>
          jwksUrl.startsWith("https://") || (localUrl && new RegExp(LOCAL_URL).test(jwksUrl)),
      },
    ),
  },
);

export type OauthSpec = Static<typeof oauthSchema>;
