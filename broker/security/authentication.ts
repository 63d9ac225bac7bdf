import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { Random } from "#base/random.ts";
import type { Security } from "#contract/security.ts";
import { principalOf, type SaslMechanism, type ScramMechanism, type Verifier } from "#contract/users.ts";
import { ANONYMOUS } from "./access-control.ts";
import { type CertificateRules, type NameOf, namesBy } from "./certificate-names.ts";
import { type Credentials, isCurrent, verifierAt } from "./credentials.ts";
import type { Failed, Login, Proven, ProvenByPassword, ProvenByToken } from "./login.ts";
import type { ReadKeys } from "./oauth/issuer-keys.ts";
import { jwtIn } from "./oauth/jwt.ts";
import { OauthLogin } from "./oauth/oauth-login.ts";
import { type IssuerRules, TokenIssuer } from "./oauth/token-issuer.ts";
import { type Claim, Passwords, PlainLogin } from "./plain.ts";
import { SaslSession } from "./sasl-session.ts";
import { ScramLogin } from "./scram.ts";

/** How clients of one listener log in. */
export interface ListenerLogins {
  readonly mechanisms: readonly SaslMechanism[];
  /** Whose tokens OAUTHBEARER accepts. */
  readonly issuers: readonly IssuerRules[];
  /** Left out: clients are not asked for certificates. */
  readonly certificates?: CertificateRules;
}

/** Whether every client of such a listener has a name. */
export const namesEverybody = (logins: ListenerLogins | null): boolean =>
  logins !== null && (logins.mechanisms.length > 0 || logins.certificates?.isRequired === true);

export interface AuthenticationOptions {
  /** By listener; the others ask nobody. */
  readonly logins: ReadonlyMap<string, ListenerLogins>;
  /** As this broker last heard; null before a controller has told any. */
  security(): Security | null;
  /** `connections.max.reauth.ms` */
  lifetimeMs(): number;
}

export interface AuthenticationPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Left out: only keys that stand in the settings themselves are known. */
  readonly readKeys?: ReadKeys;
}

const NO_TOKEN: Failed = { kind: "failed", why: "the token is no signed JWT" };
const UNKNOWN_ISSUER: Failed = { kind: "failed", why: "token refused: its issuer (iss) is not known here" };

/** Who may use a broker's listeners. */
export class Authentication implements Credentials {
  readonly #ports: AuthenticationPorts;
  readonly #options: AuthenticationOptions;
  readonly #passwords: Passwords;
  /** By their rules as JSON: listeners that accept the same tokens share the keys. */
  readonly #issuers = new Map<string, TokenIssuer>();
  /** Of clients that show certificates and do not log in, by listener. */
  readonly #names = new Map<string, NameOf>();

  constructor(ports: AuthenticationPorts, options: AuthenticationOptions) {
    this.#ports = ports;
    this.#options = options;
    this.#passwords = new Passwords(this, { key: ports.random.id() });
    for (const [listener, { mechanisms, certificates }] of options.logins) {
      if (mechanisms.length === 0 && certificates !== undefined) this.#names.set(listener, namesBy(certificates));
    }
    const readKeys = ports.readKeys ?? (() => Promise.reject(new Error("this process reads no keys")));
    for (const rules of [...options.logins.values()].flatMap(({ issuers }) => issuers)) {
      const key = JSON.stringify(rules);
      if (!this.#issuers.has(key)) this.#issuers.set(key, new TokenIssuer({ ...ports, readKeys }, rules));
    }
  }

  /** Begins to read the keys of tokens. */
  start(): void {
    for (const issuer of this.#issuers.values()) issuer.start();
  }

  stop(): void {
    for (const issuer of this.#issuers.values()) issuer.stop();
  }

  /** Without its first rows a broker knows nobody, and cannot tell who is somebody. */
  get isReady(): boolean {
    return this.#options.security() !== null;
  }

  get decoyKey(): string {
    return this.#options.security()?.decoyKey ?? "";
  }

  verifierOf(user: string, mechanism: ScramMechanism): Verifier | undefined {
    return verifierAt(this.#options.security()?.users.get(user)?.verifiers[mechanism], this.#ports.clock.now());
  }

  /** Null when the name or the password is wrong. "crowded": too many clients from there wait already. */
  checkPassword(claim: Claim): Promise<ProvenByPassword | null | "crowded"> {
    return this.#passwords.check(claim);
  }

  /** Whether that is a user with a password. */
  knows(user: string): boolean {
    return this.#passwords.knows(user);
  }

  /** Whether a token of any listener's issuer is accepted. */
  get acceptsTokens(): boolean {
    return this.#issuers.size > 0;
  }

  /** @param listener  only its issuers count; null: those of all listeners. */
  async checkToken(token: string, listener: string | null = null): Promise<ProvenByToken | Failed> {
    const jwt = jwtIn(token);
    if (jwt === null) return NO_TOKEN;
    const issuers = listener === null ? [...this.#issuers.values()] : this.#issuersOf(listener);
    let refusal = UNKNOWN_ISSUER;
    for (const issuer of issuers) {
      if (issuer.isNamedBy(jwt) === false) continue;
      const outcome = await issuer.check(jwt);
      if (!("kind" in outcome)) return outcome;
      refusal = outcome;
    }
    return refusal;
  }

  isCurrent(proven: Proven): boolean {
    return "endMs" in proven ? this.#ports.clock.monotonic() < proven.endMs : isCurrent(this, proven);
  }

  /** A client comes from `host` by that listener; null where nobody has to log in. */
  sessionOn(listener: string, host: string): SaslSession | null {
    const logins = this.#options.logins.get(listener);
    if (logins === undefined || logins.mechanisms.length === 0) return null;
    return new SaslSession({
      mechanisms: logins.mechanisms,
      clock: this.#ports.clock,
      newLogin: (mechanism) => this.#newLogin(mechanism, { listener, host }),
      isCurrent: (proven) => this.isCurrent(proven),
      lifetimeMs: this.#options.lifetimeMs,
    });
  }

  /**
   * The principal of a client that need not log in: whom its certificate names, or nobody in particular. Null if no
   * rule has a name for it. Where clients log in, certificates name nobody, as in Kafka.
   * @param subject  of its certificate; null without one.
   */
  principalOf(subject: string | null, listener: string): string | null {
    const nameOf = this.#names.get(listener);
    if (subject === null || nameOf === undefined) return ANONYMOUS;
    const name = nameOf(subject);
    return name === null ? null : principalOf(name);
  }

  #issuersOf(listener: string): TokenIssuer[] {
    const { issuers = [] } = this.#options.logins.get(listener) ?? {};
    return issuers.flatMap((rules) => this.#issuers.get(JSON.stringify(rules)) ?? []);
  }

  #newLogin(mechanism: SaslMechanism, { listener, host }: { listener: string; host: string }): Login {
    if (mechanism === "PLAIN") return new PlainLogin(this.#passwords, host);
    if (mechanism === "OAUTHBEARER") return new OauthLogin((token) => this.checkToken(token, listener));
    return new ScramLogin(mechanism, { credentials: this, nonce: this.#ports.random.id() });
  }
}
