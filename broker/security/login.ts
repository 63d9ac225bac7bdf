import type { ScramMechanism, Verifier } from "#contract/users.ts";

/** Whose password was right, and what proved it: the login lasts as long as the verifier is the user's. */
export interface ProvenByPassword {
  readonly user: string;
  readonly mechanism: ScramMechanism;
  readonly verifier: Verifier;
}

/** Whom a token names. The login ends with the token. */
export interface ProvenByToken {
  readonly user: string;
  /** Principals, such as `Group:payments`. Omitted if the token names no groups. */
  readonly groups?: readonly string[];
  /** By the monotonic clock. */
  readonly endMs: number;
  /** The token is valid even if its user has a password or a certificate. */
  readonly allowsNameCollision?: true;
}

export type Proven = ProvenByPassword | ProvenByToken;

/** `why`: for the broker's log only. Clients are told the same whatever was wrong. */
export interface Failed {
  readonly kind: "failed";
  readonly why: string;
  /** Who it was to be. Only of users that exist: others may have typed a password in place of the name. */
  readonly user?: string;
}

/** The broker cannot verify the credentials now. The client may retry; `why` is not a secret. */
export interface Unavailable {
  readonly kind: "unavailable";
  readonly why: string;
}

/** What follows from one message of a login. */
export type LoginStep =
  /** With `failure`, the token tells the client of it, and the client's reply only ends the exchange. */
  | { readonly kind: "next"; readonly token: Uint8Array; readonly failure?: Failed }
  | { readonly kind: "done"; readonly token: Uint8Array; readonly proven: Proven }
  | Unavailable
  | Failed;

/** One login under way, by one mechanism. */
export interface Login {
  /** @param token as the client sent it; its memory is good for this turn only. */
  take(token: Uint8Array): LoginStep | Promise<LoginStep>;
}

/** Also of users who do not exist: a log is read by more people than may know who does. */
export const WRONG_PASSWORD: Failed = { kind: "failed", why: "invalid user name or password" };
export const TOO_MANY_LOGINS: Unavailable = {
  kind: "unavailable",
  why: "too many concurrent authentication attempts from the client's address",
};
export const MALFORMED: Failed = { kind: "failed", why: "the message is not valid for this SASL mechanism" };
/** A client names itself, and another user as whom it wants to act. */
export const AUTHZID_MISMATCH: Failed = {
  kind: "failed",
  why: "the authorization id must match the authenticated user",
};
