import type { NoInput } from "./no-input.ts";

export interface SessionInfo {
  readonly clusterName: string;
  /** The Kafka principal whose ACLs apply, such as `User:alice`. */
  readonly principal: string;
  /** The group principals in the token, such as `Group:payments`. Empty if the console does not know `groupsClaim`. */
  readonly groups: readonly string[];
  /** The addresses that applications connect to. */
  readonly bootstrap: string;
  /** The options with which a `tidemark` command selects this cluster. */
  readonly commandOptions: readonly string[];
  readonly isReadOnly: boolean;
  readonly hasRegistry: boolean;
  readonly version: string;
}

/** How a browser without a session gets one. */
export type LoginMethod =
  /** With the single-use token in a printed address. `command` prints a new address. */
  | { readonly kind: "address"; readonly command: string }
  | {
      readonly kind: "credentials";
      readonly acceptsPassword: boolean;
      readonly acceptsToken: boolean;
      /** The console's address at which single sign-on works; absent without single sign-on. */
      readonly oidcUrl?: string;
    }
  | { readonly kind: "anonymous" };

/** The path of the OpenID Connect redirect URI, below the base path. */
export const CALLBACK_PATH = "login/callback";

/** The browser keeps `secret`, and navigates to the issuer's `url`. */
export interface OidcAttempt {
  readonly url: string;
  readonly secret: string;
}

export interface OidcResponse {
  readonly kind: "oidc";
  readonly secret: string;
  /** The whole query of the issuer's redirect, because `iss` is verified too (RFC 9207). */
  readonly query: string;
}

export type Credentials =
  | OidcResponse
  | { readonly kind: "address"; readonly token: string }
  | { readonly kind: "password"; readonly username: string; readonly password: string }
  | { readonly kind: "token"; readonly token: string }
  | { readonly kind: "anonymous" };

export interface SessionApi {
  /** Needs no session. `session` is null without one. */
  "session.describe": { input: NoInput; output: { session: SessionInfo | null; login: LoginMethod } };
  /** Needs no session. Sets the cookie; the browser sends `secret` in SESSION_HEADER from then on. */
  "session.login": { input: Credentials; output: { session: SessionInfo; secret: string } };
  /** Needs no session. */
  "session.startOidc": { input: NoInput; output: OidcAttempt };
  "session.logout": { input: NoInput; output: null };
  /** The browser reports that a person has used the page. Nothing else resets the idle timeout. */
  "session.touch": { input: NoInput; output: null };
}
