import type { NoInput } from "./no-input.ts";

export interface SessionInfo {
  readonly clusterName: string;
  /** The Kafka principal whose ACLs apply, such as `User:alice`. */
  readonly principal: string;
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
  | { readonly kind: "credentials"; readonly acceptsPassword: boolean; readonly acceptsToken: boolean }
  | { readonly kind: "anonymous" };

export type Credentials =
  | { readonly kind: "address"; readonly token: string }
  | { readonly kind: "password"; readonly username: string; readonly password: string }
  | { readonly kind: "token"; readonly token: string }
  | { readonly kind: "anonymous" };

export interface SessionApi {
  /** Needs no session. `session` is null without one. */
  "session.describe": { input: NoInput; output: { session: SessionInfo | null; login: LoginMethod } };
  /** Needs no session. Sets the cookie; the browser sends `secret` in SESSION_HEADER from then on. */
  "session.login": { input: Credentials; output: { session: SessionInfo; secret: string } };
  "session.logout": { input: NoInput; output: null };
  /** The browser reports that a person has used the page. Nothing else resets the idle timeout. */
  "session.touch": { input: NoInput; output: null };
}
