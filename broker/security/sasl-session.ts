import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { principalOf, type SaslMechanism } from "#contract/users.ts";
import type { Failed, Login, LoginStep, Proven } from "./login.ts";

/** Kafka's keys of the requests by which clients log in. */
const SASL_HANDSHAKE_KEY = 17;
const API_VERSIONS_KEY = 18;
const SASL_AUTHENTICATE_KEY = 36;
/** The minimum interval between reauthentications. Source: KIP-368. */
const REAUTHENTICATION_PAUSE_MS = 1000;
const NOTHING = new Uint8Array(0);

/** What a request of a login is answered. `isLast`: the connection is closed behind it. */
export interface SaslAnswer {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly isLast: boolean;
}

export interface AuthenticateAnswer extends SaslAnswer {
  readonly token: Uint8Array;
  /** The time until the client must reauthenticate; 0 if the session does not expire. */
  readonly lifetimeMs: number;
}

export interface EndedLogin {
  readonly mechanism: string;
  /** "User:alice"; null if it is not known who it was to be. */
  readonly principal: string | null;
  /** Null: the client is logged in. */
  readonly refusal: string | null;
  /** The broker could not verify the credentials, and the client may retry. */
  readonly isRetriable?: true;
}

export interface SaslSessionOptions {
  /** What the listener takes, in the order in which clients are told. */
  readonly mechanisms: readonly SaslMechanism[];
  readonly clock: Clock;
  /** Whether what was proven still holds: a user may have another password by then, or be gone. */
  isCurrent(proven: Proven): boolean;
  newLogin(mechanism: SaslMechanism): Login;
  /** `connections.max.reauth.ms`; 0: no end. */
  lifetimeMs(): number;
  /** Called once for each authentication, as soon as its result is known: the client may never read the result. */
  onEnded(login: EndedLogin): void;
}

const answer = (errorCode: number, errorMessage: string | null, { isLast }: { isLast: boolean }): SaslAnswer => ({
  errorCode,
  errorMessage,
  isLast,
});

/**
 * The SASL state of one connection (KIP-43, KIP-152, KIP-368). During a reauthentication, other requests keep the
 * previous principal, whereas Kafka closes the connection.
 */
export class SaslSession {
  readonly #options: SaslSessionOptions;
  #mechanism: SaslMechanism | null = null;
  #hasBareTokens = false;
  #login: Login | null = null;
  #proven: Proven | null = null;
  /** Stored, because the connection reads it several times for each request. */
  #principal: string | null = null;
  #groups: readonly string[] | undefined;
  #provenAtMs = Number.NEGATIVE_INFINITY;
  #endMs = Number.POSITIVE_INFINITY;
  #isFailureReported = false;

  constructor(options: SaslSessionOptions) {
    this.#options = options;
  }

  /** "User:alice"; null before the first login. */
  get principal(): string | null {
    return this.#principal;
  }

  /** The group principals of the last authentication, which replaces the array; undefined without groups. */
  get groups(): readonly string[] | undefined {
    return this.#groups;
  }

  get mechanisms(): readonly SaslMechanism[] {
    return this.#options.mechanisms;
  }

  /** What comes next is no request but a message of the login, by itself. */
  get takesBareToken(): boolean {
    return this.#hasBareTokens && this.#login !== null;
  }

  /** Whether a request of that kind may be begun now. If not, the connection is closed without an answer. */
  admits(apiKey: number): boolean {
    if (apiKey === SASL_HANDSHAKE_KEY || apiKey === API_VERSIONS_KEY) return true;
    if (apiKey === SASL_AUTHENTICATE_KEY && this.#login !== null) return true;
    return this.#proven !== null && !this.#isOver(this.#proven);
  }

  /** The client names the mechanism by which it is about to log in. */
  handshake(mechanism: string, { hasBareTokens } = { hasBareTokens: false }): SaslAnswer {
    const { mechanisms, newLogin } = this.#options;
    const isLoggedIn = this.#proven !== null;
    if (this.#login !== null) {
      this.#reportFailure({ why: "the client sent a second SASL handshake before it had authenticated" });
      return answer(kafkaErrors.ILLEGAL_SASL_STATE, "a SASL mechanism was already selected", { isLast: true });
    }
    if (isLoggedIn && !this.#mayReauthenticate()) {
      return answer(kafkaErrors.ILLEGAL_SASL_STATE, "this connection is already authenticated", { isLast: false });
    }
    const known = mechanisms.find((one) => one === mechanism);
    const isOther = isLoggedIn && known !== this.#mechanism;
    if (known === undefined || isOther) {
      const refusal = isOther
        ? "re-authentication must not change the SASL mechanism"
        : "the listener does not support the client's SASL mechanism";
      // An unknown name is arbitrary text from the client.
      this.#options.onEnded({ mechanism: known ?? "SASL", principal: this.#principal, refusal });
      return answer(kafkaErrors.UNSUPPORTED_SASL_MECHANISM, null, { isLast: true });
    }
    this.#mechanism = known;
    this.#hasBareTokens = hasBareTokens;
    this.#login = newLogin(known);
    this.#isFailureReported = false;
    return answer(kafkaErrors.NONE, null, { isLast: false });
  }

  /** One message of the login that the last handshake began. Null: the client gets no answer, and may come again. */
  async authenticate(token: Uint8Array): Promise<AuthenticateAnswer | null> {
    const login = this.#login;
    if (login === null) {
      const refusal = answer(kafkaErrors.ILLEGAL_SASL_STATE, "this connection is already authenticated", {
        isLast: false,
      });
      return { ...refusal, token: NOTHING, lifetimeMs: 0 };
    }
    const step = await login.take(token);
    if (step.kind === "next") {
      if (step.failure !== undefined) this.#reportFailure(step.failure);
      return { ...answer(kafkaErrors.NONE, null, { isLast: false }), token: step.token, lifetimeMs: 0 };
    }
    this.#login = null;
    if (step.kind === "unavailable") {
      this.#options.onEnded({ mechanism: `${this.#mechanism}`, principal: null, refusal: step.why, isRetriable: true });
      // Clients take an answer with an error as final.
      return null;
    }
    return this.#end(step);
  }

  #end(step: Exclude<LoginStep, { kind: "next" | "unavailable" }>): AuthenticateAnswer {
    const isOtherUser = step.kind === "done" && this.#proven !== null && this.#proven.user !== step.proven.user;
    if (step.kind === "failed" || isOtherUser) {
      this.#reportFailure(
        step.kind === "failed" ? step : { why: "re-authentication must not change the user", user: step.proven.user },
      );
      const says = `Authentication failed: invalid credentials with SASL mechanism ${this.#mechanism}`;
      const refusal = answer(kafkaErrors.SASL_AUTHENTICATION_FAILED, says, { isLast: true });
      return { ...refusal, token: NOTHING, lifetimeMs: 0 };
    }
    const { proven, token } = step;
    const nowMs = this.#options.clock.monotonic();
    const longestMs = this.#options.lifetimeMs();
    this.#proven = proven;
    this.#principal = principalOf(proven.user);
    this.#groups = "groups" in proven ? proven.groups : undefined;
    this.#provenAtMs = nowMs;
    this.#endMs = Math.min(
      longestMs === 0 ? Number.POSITIVE_INFINITY : nowMs + longestMs,
      "endMs" in proven ? proven.endMs : Number.POSITIVE_INFINITY,
    );
    const isTimed = this.#endMs !== Number.POSITIVE_INFINITY;
    const lifetimeMs = isTimed ? Math.max(1, Math.floor(this.#endMs - nowMs)) : 0;
    this.#options.onEnded({ mechanism: `${this.#mechanism}`, principal: this.#principal, refusal: null });
    return { ...answer(kafkaErrors.NONE, null, { isLast: false }), token, lifetimeMs };
  }

  #reportFailure({ why, user }: Omit<Failed, "kind">): void {
    if (this.#isFailureReported) return;
    this.#isFailureReported = true;
    const principal = user === undefined ? null : principalOf(user);
    this.#options.onEnded({ mechanism: `${this.#mechanism}`, principal, refusal: why });
  }

  #mayReauthenticate(): boolean {
    const isTimed = this.#endMs !== Number.POSITIVE_INFINITY;
    return isTimed && this.#options.clock.monotonic() - this.#provenAtMs >= REAUTHENTICATION_PAUSE_MS;
  }

  /** Its time is over, or the user has another password or is gone. */
  #isOver(proven: Proven): boolean {
    if (!this.#options.isCurrent(proven)) return true;
    return this.#endMs !== Number.POSITIVE_INFINITY && this.#options.clock.monotonic() >= this.#endMs;
  }
}
