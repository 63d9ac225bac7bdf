import type { Random } from "#base/random.ts";
import type { Security } from "#contract/security.ts";
import type { ClientNaming } from "#contract/token-naming.ts";
import { principalOf, type SaslMechanism, type ScramMechanism, SYSTEM_PREFIX, type Verifier } from "#contract/users.ts";
import { ANONYMOUS } from "./access-control.ts";
import { type CertificateRules, isSubjectName, type NameOf, namesBy } from "./certificate-names.ts";
import { type Credentials, isCurrent, verifierAt } from "./credentials.ts";
import type { Login, Proven, ProvenByPassword, ProvenByToken } from "./login.ts";
import { clientSettingsFor } from "./missing-security.ts";
import { OauthLogin } from "./oauth/oauth-login.ts";
import { type IssuerRules, reject, type TokenOutcome } from "./oauth/token-issuer.ts";
import { TokenIssuers, type TokenIssuersPorts } from "./oauth/token-issuers.ts";
import { type Claim, Passwords, PlainLogin } from "./plain.ts";
import { type EndedLogin, SaslSession } from "./sasl-session.ts";
import { ScramLogin } from "./scram.ts";

/** How clients of one listener log in. */
export interface ListenerLogins {
  readonly mechanisms: readonly SaslMechanism[];
  /** Whose tokens OAUTHBEARER accepts. */
  readonly issuers: readonly IssuerRules[];
  /** If omitted, the listener requests no client certificates. */
  readonly certificates?: CertificateRules;
  /** For the log line that names a client's missing settings. Default: false. */
  readonly hasTls?: boolean;
}

/** Whether every client of such a listener has a name. */
export const authenticatesAllClients = (logins: ListenerLogins | null): boolean =>
  logins !== null && (logins.mechanisms.length > 0 || logins.certificates?.isRequired === true);

export const hasGroupsClaim = (logins: ListenerLogins | null): boolean =>
  logins?.issuers.some(({ groupsClaim }) => groupsClaim !== undefined) === true;

export const namingOf = (all: readonly ListenerLogins[]): ClientNaming => ({
  issuers: all.flatMap(({ issuers }) => issuers).filter(({ isKubernetes }) => !isKubernetes),
  hasCertificates: all.some(({ mechanisms, certificates }) => mechanisms.length === 0 && certificates !== undefined),
});

const hasMappedNames = ({ mechanisms, certificates }: ListenerLogins): boolean =>
  mechanisms.length === 0 && certificates?.mapping.some((rule) => rule !== "DEFAULT") === true;

export interface AuthenticationOptions {
  /** By listener. The other listeners do not authenticate clients. */
  readonly logins: ReadonlyMap<string, ListenerLogins>;
  /** As this broker last heard; null before a controller has told any. */
  security(): Security | null;
  /** `connections.max.reauth.ms` */
  lifetimeMs(): number;
}

export interface AuthenticationPorts extends TokenIssuersPorts {
  readonly random: Random;
}

/** Only Kubernetes issues tokens for `system:` names, and a password must not lock out its ServiceAccount. */
const needsOwnName = ({ user, allowsNameCollision }: ProvenByToken): boolean =>
  allowsNameCollision !== true && !user.startsWith(SYSTEM_PREFIX);

/** Who may use a broker's listeners. */
export class Authentication implements Credentials {
  readonly issuers: TokenIssuers;
  readonly #ports: AuthenticationPorts;
  readonly #options: AuthenticationOptions;
  readonly #passwords: Passwords;
  /** For listeners whose clients present certificates and do not use SASL. */
  readonly #names = new Map<ListenerLogins | undefined, NameOf>();

  constructor(ports: AuthenticationPorts, options: AuthenticationOptions) {
    this.#ports = ports;
    this.#options = options;
    this.#passwords = new Passwords(this, { key: ports.random.id() });
    for (const logins of options.logins.values()) {
      const { mechanisms, certificates } = logins;
      if (mechanisms.length === 0 && certificates !== undefined) this.#names.set(logins, namesBy(certificates));
    }
    this.issuers = new TokenIssuers(
      ports,
      this.logins.flatMap(({ issuers }) => issuers),
    );
    if (this.logins.some(hasMappedNames) && namingOf(this.logins).issuers.some(({ prefix }) => prefix === undefined)) {
      const why = 'a listener has mappingRules, and a listener\'s oauth has no prefix; set a prefix such as "sso:"';
      ports.logger.warn("a token can take the name of a certificate's user", { why });
    }
  }

  /** A broker cannot authenticate users until it has received its first metadata. */
  get isReady(): boolean {
    return this.#options.security() !== null;
  }

  get decoyKey(): string {
    return this.#options.security()?.decoyKey ?? "";
  }

  verifierOf(user: string, mechanism: ScramMechanism): Verifier | undefined {
    const verifier = this.#options.security()?.users.get(user)?.verifiers[mechanism];
    // Every request is checked, and only a previous password needs the time.
    return verifier?.previous === undefined ? verifier : verifierAt(verifier, this.#ports.clock.now());
  }

  /** The settings of each listener that authenticates clients. */
  get logins(): readonly ListenerLogins[] {
    return [...this.#options.logins.values()];
  }

  /** What a client of this listener must set, for the log. */
  clientSettingsOn(listener: string): string {
    return clientSettingsFor(this.#options.logins.get(listener) ?? {});
  }

  /** Null when the name or the password is wrong. "crowded": too many clients from there wait already. */
  checkPassword(claim: Claim): Promise<ProvenByPassword | null | "crowded"> {
    return this.#passwords.check(claim);
  }

  /** Whether that is a user with a password. */
  knows(user: string): boolean {
    return this.#passwords.knows(user);
  }

  /** @param accepted  the issuers of the listeners that the client may use. */
  async checkToken(token: string, accepted: readonly IssuerRules[]): Promise<TokenOutcome> {
    const outcome = await this.issuers.check(token, accepted);
    if ("kind" in outcome) return outcome;
    const credential = this.#collisionOf(outcome);
    if (credential === null) return outcome;
    const fix =
      "set an oauth.prefix that no such user's name starts with, or oauth.allowNameCollisions for a migration";
    return { ...reject(`it names a user that has ${credential}; ${fix}`), user: outcome.user };
  }

  /** A token's session also ends when its user gets a password: the user's ACLs are then meant for another client. */
  isCurrent(proven: Proven): boolean {
    if (!("endMs" in proven)) return isCurrent(this, proven);
    return this.#ports.clock.monotonic() < proven.endMs && !(needsOwnName(proven) && this.knows(proven.user));
  }

  /** The other credential that authenticates the token's user; null if there is none, or if the token may share it. */
  #collisionOf(proven: ProvenByToken): string | null {
    if (!needsOwnName(proven)) return null;
    if (this.knows(proven.user)) return "a password";
    return this.#names.values().some((nameOf) => isSubjectName(proven.user, nameOf)) ? "a certificate" : null;
  }

  /** The SASL session of a new connection from `host`; null if the listener does not require SASL. */
  sessionOn(
    listener: string,
    { host, onEnded }: { host: string; onEnded: (login: EndedLogin) => void },
  ): SaslSession | null {
    const logins = this.#options.logins.get(listener);
    if (logins === undefined || logins.mechanisms.length === 0) return null;
    return new SaslSession({
      mechanisms: logins.mechanisms,
      clock: this.#ports.clock,
      newLogin: (mechanism) => this.#newLogin(mechanism, { issuers: logins.issuers, host }),
      isCurrent: (proven) => this.isCurrent(proven),
      lifetimeMs: this.#options.lifetimeMs,
      onEnded,
    });
  }

  /**
   * The principal of a client without SASL: that of its certificate, or the anonymous principal. Null if no
   * mapping rule matches. As in Kafka, a SASL listener takes no principal from a certificate.
   * @param subject  of its certificate; null without one.
   */
  principalOf(subject: string | null, listener: string): string | null {
    const nameOf = this.#names.get(this.#options.logins.get(listener));
    if (subject === null || nameOf === undefined) return ANONYMOUS;
    const name = nameOf(subject);
    return name === null ? null : principalOf(name);
  }

  /** The user that a certificate names on the first of these listeners that has a name for it; otherwise null. */
  userOfCertificate(subject: string, listeners: readonly ListenerLogins[]): string | null {
    for (const logins of listeners) {
      const user = this.#names.get(logins)?.(subject) ?? null;
      if (user !== null) return user;
    }
    return null;
  }

  #newLogin(mechanism: SaslMechanism, { issuers, host }: { issuers: readonly IssuerRules[]; host: string }): Login {
    if (mechanism === "PLAIN") return new PlainLogin(this.#passwords, host);
    if (mechanism === "OAUTHBEARER") return new OauthLogin((token) => this.checkToken(token, issuers));
    return new ScramLogin(mechanism, { credentials: this, nonce: this.#ports.random.id() });
  }
}
