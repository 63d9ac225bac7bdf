import type { SecureContextOptions } from "node:tls";
import type { Logger } from "#base/logging.ts";
import type { PasswordLogin } from "#contract/client-access.ts";
import type { OidcSettings } from "#contract/console-settings.ts";
import type { BrokerAccess } from "../../client/access.ts";
import type { RegistrySettings } from "../../client/schemas/registry-settings.ts";
import type { ClientSecurity } from "../../client/security.ts";

export interface OidcOptions extends OidcSettings {
  /** Called for each request, so that the secret can be rotated. Null for a public client. */
  readonly clientSecret: () => string | null;
}

export type Authentication =
  /** Every session uses the credentials of `access`, and starts with a single-use token. */
  | {
      readonly kind: "address";
      readonly renewCommand: string;
      /** The user chose the bind address. Otherwise it must be a loopback address. */
      readonly isPublished?: boolean;
    }
  /** Every session uses the Kafka credentials that were entered, over the TLS settings of `access`. */
  | {
      readonly kind: "credentials";
      readonly passwordMechanism: PasswordLogin["mechanism"] | null;
      readonly acceptsToken: boolean;
      /** The claim of a token that has the user name, as brokers are configured; `sub` by default. */
      readonly usernameClaim?: string;
      /** Brokers prepend it to the user names of the OAuth issuer. */
      readonly usernamePrefix?: string;
      /** The path to the groups in a token, as brokers are configured. */
      readonly groupsClaim?: readonly string[];
      readonly oidc?: OidcOptions;
    }
  /** Everybody gets a session with the credentials of `access`. */
  | { readonly kind: "anonymous" };

export interface ConsoleOptions {
  readonly clusterName: string;
  readonly version: string;
  /** With `registry`, the OIDC issuer and the brokers' advertised addresses, all that the console connects to. */
  readonly access: BrokerAccess;
  readonly authentication: Authentication;
  /** Returns the credentials that sample history while no page is open. Null: only open pages are sampled. */
  readonly sampler: (() => ClientSecurity) | null;
  readonly registry: RegistrySettings | null;
  readonly isReadOnly: boolean;
  /** The limit on the records that all sessions together fetch. Default: 50 MB/s. */
  readonly fetchBytesPerSecond?: number | undefined;
  /** Port 0 selects a free port. */
  readonly listen: { readonly host: string; readonly port: number };
  /** Returns the current certificate and key. It is called again every few seconds, so that they can be renewed. */
  readonly tls: (() => SecureContextOptions) | null;
  /** The host names that the Host header may have, besides those of loopback. */
  readonly hosts: readonly string[];
  /** Starts and ends with a slash. */
  readonly basePath: string;
  readonly idleTimeoutMs: number;
  /** The options with which a `tidemark` command selects this cluster. */
  readonly commandOptions: readonly string[];
  /** The same for an administrator, if `commandOptions` name the credentials of a user. */
  readonly adminOptions?: readonly string[];
  readonly logger: Logger;
}
