import Type from "typebox";
import { type PublicJwk, publicMembersOf } from "#contract/jwks.ts";
import { type SaslMechanism, saslMechanisms, scramMechanismNames } from "#contract/users.ts";
import { matching, rules } from "./cel.ts";
import { closed, onKubernetes } from "./fields.ts";
import { type CertificatesSpec, certificatesSchema } from "./client-certificates.ts";
import { type OauthSpec, oauthSchema } from "./oauth.ts";

/** How clients of a listener log in where its author names no mechanism. */
export const DEFAULT_MECHANISMS = scramMechanismNames;

interface Authentication {
  readonly mechanisms?: readonly SaslMechanism[];
  readonly oauth?: OauthSpec;
  readonly serviceAccounts?: object;
  readonly certificates?: CertificatesSpec;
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

/** What a listener demands of its clients, as brokers read it. */
export interface Logins {
  readonly mechanisms: readonly SaslMechanism[];
  readonly oauth?: Omit<OauthSpec, "localUrl" | "jwks"> & { readonly jwks?: { readonly keys: readonly PublicJwk[] } };
  readonly serviceAccounts?: AccountTokens;
  readonly certificates?: CertificatesSpec;
}

const oauthOf = ({ localUrl: _, jwks, ...oauth }: OauthSpec): NonNullable<Logins["oauth"]> =>
  jwks === undefined ? oauth : { ...oauth, jwks: { keys: jwks.keys.map(publicMembersOf) } };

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

/** Of a listener; absent: nobody has to log in there. */
export const authenticationSchema = closed(
  {
    mechanisms: Type.Optional(
      Type.Array(Type.Enum([...saslMechanisms], { type: "string", description: "Kafka's name of a SASL mechanism." }), {
        minItems: 1,
        maxItems: 8,
        "x-tidemark-default": DEFAULT_MECHANISMS,
        description:
          "How clients log in. PLAIN sends the password itself, and needs tls. " +
          "OAUTHBEARER takes tokens, and is there wherever oauth or serviceAccounts is. " +
          "Left out: SCRAM-SHA-256 and SCRAM-SHA-512; none beside certificates.",
      }),
    ),
    oauth: Type.Optional(oauthSchema),
    certificates: Type.Optional(certificatesSchema),
    plainWithoutTls: Type.Optional(
      Type.Boolean({
        "x-tidemark-default": false,
        description: "Accepts PLAIN on a listener without tls too: whoever can read along has the passwords.",
      }),
    ),
    serviceAccounts: Type.Optional(
      closed(
        {},
        {
          description:
            "{}: pods log in (OAUTHBEARER) with a token of their service account that is made for the audience " +
            "NAME.NAMESPACE.tidemark.internal, and are User:system:serviceaccount:NAMESPACE:NAME.",
          ...onKubernetes,
        },
      ),
    ),
  },
  {
    description: "Clients log in, with a user's name and password or with tokens. Left out: everybody is let in.",
    ...rules({
      rule:
        "!has(self.mechanisms) || !self.mechanisms.exists(one, one == 'OAUTHBEARER') || has(self.oauth) || " +
        "has(self.serviceAccounts)",
      message:
        "must have oauth or serviceAccounts where mechanisms has OAUTHBEARER: they say whose tokens are accepted",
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
          "Enforce: what no ACL allows is refused. Report: all is served, and brokers log what they would refuse.",
      }),
    ),
    superUsers: Type.Optional(
      Type.Array(
        Type.String({
          minLength: 1,
          maxLength: 1024,
          description: "A user, as User:alice.",
          ...matching("^User:.+$", "be written like User:alice"),
        }),
        {
          maxItems: 256,
          description: "Who may do everything, whatever ACLs say. User:admin always may.",
          "x-kubernetes-list-type": "set",
        },
      ),
    ),
  },
  { description: "Users may do what ACLs allow them. Left out: whoever is let in may do everything." },
);
