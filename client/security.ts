import type { ConnectionOptions } from "node:tls";
import type { PasswordLogin } from "#contract/client-access.ts";

export interface TokenLogin {
  readonly mechanism: "OAUTHBEARER";
  /**
   * Called for each authentication, because the token is replaced before it expires. It rejects with a TidemarkError
   * if no retry can succeed, and with a plain Error otherwise.
   */
  readonly token: (brokerHost?: string) => Promise<string>;
  /** Reports a token that a broker has rejected. If it is defined, a new connection retries once with a new token. */
  readonly discard?: (token: string) => void;
  /** The tokens prove an IAM identity to Amazon MSK. */
  readonly isAwsIam?: true;
  /** SASL extensions (KIP-342). */
  readonly extensions: Readonly<Record<string, string>>;
}

/** How one client secures its connections and identifies itself. */
export interface ClientSecurity {
  readonly tls?: ConnectionOptions;
  readonly sasl?: PasswordLogin | TokenLogin;
  /** Replaces the client's default id. Quotas may name it. */
  readonly clientId?: string;
}

export const isAwsIam = (sasl: ClientSecurity["sasl"]): boolean =>
  sasl?.mechanism === "OAUTHBEARER" && sasl.isAwsIam === true;

/** Whether the credentials name the principal. Brokers derive it from a token or certificate by their own rules. */
export const hasExactPrincipal = ({ sasl, tls }: ClientSecurity): boolean =>
  sasl === undefined ? (tls?.cert ?? tls?.pfx) === undefined : sasl.mechanism !== "OAUTHBEARER";
