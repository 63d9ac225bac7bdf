import Type from "typebox";
import { type PublicJwk, publicMembersOf } from "#contract/jwks.ts";
import { type SaslMechanism, saslMechanisms, scramMechanismNames } from "#contract/users.ts";
import { matching, rules } from "./cel.ts";
import { closed, onKubernetes } from "./fields.ts";
import { type CertificatesSpec, certificatesSchema } from "./client-certificates.ts";
import { type OauthSpec, oauthSchema } from "./oauth.ts";

/** How clients of a listener log in where its author names no mechanism. */
const DEFAULT_MECHANISMS = scramMechanismNames;

interface Authentication {
  readonly mechanisms?: readonly SaslMechanism[];
  readonly oauth?: OauthSpec;
  readonly serviceAccounts?: object;
  readonly certificates?: CertificatesSpec;
}

interface WithListeners {
  readonly listeners?: readonly { readonly authentication?: Authentication }[];
}

/** For whom tokens of service accounts are made, and the file where brokers find the keys. */
export interface AccountTokens {
  readonly audience: string;
  readonly keysFile: string;
}

/** How clients of a listener log in. Tokens are accepted wherever their issuer is named. */
export function mechanismsOf(authentication: Authentication): readonly SaslMechanism[] {
  const { oauth, serviceAccounts, certificates } = authentication;
  const hasTokens = (oauth ?? serviceAccounts) !== undefined;
  // Where clients show certificates they need no passwords.
  const { mechanisms = certificates === undefined ? DEFAULT_MECHANISMS : [] } = authentication;
  return hasTokens ? [...new Set<SaslMechanism>([...mechanisms, "OAUTHBEARER"])] : mechanisms;
}

/** The `oauth` of each listener that has one. */
export const issuersOf = ({ listeners = [] }: WithListeners): OauthSpec[] =>
  listeners.flatMap(({ authentication }) => authentication?.oauth ?? []);

/** The `prefix` of each listener that has `groupsClaim`; "" where it is omitted. */
export const groupPrefixesOf = (spec: WithListeners): string[] =>
  issuersOf(spec).flatMap(({ groupsClaim, prefix = "" }) => (groupsClaim === undefined ? [] : [prefix]));

/** What a listener demands of its clients, as brokers read it. */
export interface Logins {
  readonly mechanisms: readonly SaslMechanism[];
  readonly oauth?: Omit<OauthSpec, "localUrl" | "jwks"> & { readonly jwks?: { readonly keys: readonly PublicJwk[] } };
  readonly serviceAccounts?: AccountTokens;
  readonly certificates?: CertificatesSpec;
}

const oauthOf = ({ localUrl: _, jwks, allowNameCollisions, ...oauth }: OauthSpec): NonNullable<Logins["oauth"]> => ({
  ...oauth,
  // Brokers of 0.7.0 reject the field, so they get it only if it is used (ADR 21).
  ...(allowNameCollisions === true && { allowNameCollisions }),
  ...(jwks !== undefined && { jwks: { keys: jwks.keys.map(publicMembersOf) } }),
});

/** @param accounts  null where there is no Kubernetes. */
export function loginsOf({ serviceAccounts, ...rest }: Authentication, accounts: AccountTokens | null): Logins {
  const hasAccounts = serviceAccounts !== undefined && accounts !== null;
  return {
    mechanisms: mechanismsOf(hasAccounts ? { ...rest, serviceAccounts } : rest),
    ...(rest.oauth === undefined ? {} : { oauth: oauthOf(rest.oauth) }),
    ...(hasAccounts ? { serviceAccounts: accounts } : {}),
    ...(rest.certificates === undefined ? {} : { certificates: rest.certificates }),
  };
}

/** A listener's `authentication`. If omitted, clients need not authenticate unless the listener is Secure. */
export const authenticationSchema = closed(
  {
    mechanisms: Type.Optional(
      Type.Array(Type.Enum([...saslMechanisms], { type: "string", description: "Kafka's name of a SASL mechanism." }), {
        minItems: 1,
        maxItems: 8,
        "x-tidemark-default": DEFAULT_MECHANISMS,
        description:
          "SASL mechanisms. PLAIN sends the password in clear text and requires tls. OAUTHBEARER uses tokens, and " +
          "is enabled whenever oauth or serviceAccounts is set. Defaults to SCRAM-SHA-256 and SCRAM-SHA-512, or to " +
          "none if certificates is set.",
      }),
    ),
    oauth: Type.Optional(oauthSchema),
    certificates: Type.Optional(certificatesSchema),
    plainWithoutTls: Type.Optional(
      Type.Boolean({
        "x-tidemark-default": false,
        description: "Allows PLAIN on a listener without tls. Anyone who can read the traffic can read the passwords.",
      }),
    ),
    serviceAccounts: Type.Optional(
      closed(
        {},
        {
          description:
            "With {}, pods authenticate (OAUTHBEARER) with a service account token for the audience " +
            "NAME.NAMESPACE.tidemark.internal. Their principal is User:system:serviceaccount:NAMESPACE:NAME.",
          ...onKubernetes,
        },
      ),
    ),
  },
  {
    description:
      "Client authentication by password, token or certificate. If omitted, none unless the listener is Secure.",
    ...rules({
      rule:
        "!has(self.mechanisms) || !self.mechanisms.exists(one, one == 'OAUTHBEARER') || has(self.oauth) || " +
        "has(self.serviceAccounts)",
      message:
        "must have oauth or serviceAccounts if mechanisms includes OAUTHBEARER: they define which tokens are accepted",
      holds: ({ mechanisms = [], oauth, serviceAccounts }: Authentication) =>
        !mechanisms.includes("OAUTHBEARER") || (oauth ?? serviceAccounts) !== undefined,
    }),
  },
);

/** Of a Cluster; absent: every client may do everything. */
export const authorizationSchema = closed(
  {
    mode: Type.Optional(
      Type.Enum(["Enforce", "Report"], {
        type: "string",
        default: "Enforce",
        description:
          "Enforce: requests that no ACL allows are denied. Report: all requests are allowed, and brokers log " +
          "those that they would deny.",
      }),
    ),
    superUsers: Type.Optional(
      Type.Array(
        Type.String({
          minLength: 1,
          maxLength: 1024,
          description: "A principal, such as User:alice or Group:admins.",
          ...matching("^(User|Group):.+$", "be a principal such as User:alice or Group:admins"),
        }),
        {
          maxItems: 256,
          description: "Principals that have full access regardless of ACLs. User:admin is always a superuser.",
          "x-kubernetes-list-type": "set",
        },
      ),
    ),
  },
  { description: "Turns on ACL authorization. If omitted, every client has full access unless the Cluster is Secure." },
);
