import { flag, list, nullable, object, oneOf, optional, parseJsonAs, text, textMap, whole } from "../base/shape.ts";
import { type PasswordMechanism, SYSTEM_PREFIX, scramMechanismNames } from "./users.ts";

/* What the operator tells the console's pod. Both always come from the same image. */

/** The environment variable with the `ConsoleSettings`, as JSON. */
export const CONSOLE_SETTINGS_VARIABLE = "TIDEMARK_CONSOLE";

/** The directories of the pod's volumes. Their files change while the pod runs. */
export const CONSOLE_DIRECTORIES = {
  /** `tls.crt` and `tls.key` of the console, and the `password` of SAMPLER_USER. */
  own: "/etc/tidemark-console",
  /** `ca.crt`, which verifies the brokers. Without the file, the system's CAs apply. */
  brokers: "/etc/tidemark-ca",
  /** Any of `username`, `password`, `token` and `ca.crt`. */
  registry: "/etc/tidemark-registry",
  /** `clientSecret`, unless the console is a public client of its issuer. */
  oidc: "/etc/tidemark-oidc",
} as const;

/** Samples the console's history. No User, token or client certificate can have this name. */
export const SAMPLER_USER = `${SYSTEM_PREFIX}console`;

/** Single sign-on: `spec.console.oidc`, with the listener's `oauth`. */
export interface OidcSettings {
  /** The console's address in browsers. Ends with the base path. */
  readonly url: string;
  readonly issuer: string;
  /** The audience that brokers expect. */
  readonly audience: string;
  /** PEM certificates; null for the public CAs. */
  readonly authorities: string | null;
  readonly proxyUrl: string | null;
  readonly clientId: string;
  readonly scopes: readonly string[];
  readonly parameters: Readonly<Record<string, string>>;
  readonly token: "Access" | "Id";
}

export interface ConsoleSettings {
  readonly cluster: { readonly namespace: string; readonly name: string };
  /** host:port of the listener's Service. */
  readonly bootstrap: string;
  readonly hasBrokerTls: boolean;
  /** Null: every visitor is User:ANONYMOUS. */
  readonly login: {
    readonly passwordMechanism: PasswordMechanism | null;
    readonly acceptsToken: boolean;
    /** The token's claim with the user name. */
    readonly usernameClaim: string;
    /** Brokers prepend it to the user names of the OAuth issuer. */
    readonly usernamePrefix?: string;
    readonly groupsClaim?: readonly string[];
    readonly oidc?: OidcSettings;
    /** SAMPLER_USER authenticates with `passwordMechanism`. */
    readonly hasSampler: boolean;
  } | null;
  readonly isReadOnly: boolean;
  readonly port: number;
  readonly hasTls: boolean;
  readonly hosts: readonly string[];
  /** Starts and ends with a slash. */
  readonly basePath: string;
  readonly idleTimeoutMs: number;
  /** Without a final slash. */
  readonly registryUrl: string | null;
}

const isOidc = object({
  url: text,
  issuer: text,
  audience: text,
  authorities: nullable(text),
  proxyUrl: nullable(text),
  clientId: text,
  scopes: list(text),
  parameters: textMap,
  token: oneOf("Access", "Id"),
});

const isSettings = object({
  cluster: object({ namespace: text, name: text }),
  bootstrap: text,
  hasBrokerTls: flag,
  login: nullable(
    object({
      passwordMechanism: nullable(oneOf(...scramMechanismNames, "PLAIN")),
      acceptsToken: flag,
      usernameClaim: text,
      usernamePrefix: optional(text),
      groupsClaim: optional(list(text)),
      oidc: optional(isOidc),
      hasSampler: flag,
    }),
  ),
  isReadOnly: flag,
  port: whole(0),
  hasTls: flag,
  hosts: list(text),
  basePath: text,
  idleTimeoutMs: whole(1),
  registryUrl: nullable(text),
});

/** Null unless every required field is present: a missing `login` must not mean anonymous access. */
export function parseConsoleSettings(json: string): ConsoleSettings | null {
  return parseJsonAs<ConsoleSettings>(json, isSettings);
}
