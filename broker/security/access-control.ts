import type { Logger } from "#base/logging.ts";
import type { Counter, Metrics } from "#base/metrics.ts";
import type { AclRow, Operation, ResourceType } from "#contract/acls.ts";
import type { Requester } from "#contract/admin-calls.ts";
import { allAclsOf } from "#contract/conditional-acls.ts";
import type { Security } from "#contract/security.ts";
import { type ClientNaming, superUserWarnings, unmatchedPrincipal } from "#contract/token-naming.ts";
import { Authorizer, type ClientIdentity, type Rights, type TopicLookup } from "./authorizer.ts";

/** `Enforce`: what no rule allows is refused. `Report`: it is only said, so that rules can be tried. */
export const authorizationModes = ["Enforce", "Report"] as const;
export type AuthorizationMode = (typeof authorizationModes)[number];

export interface AuthorizationRules {
  /** Principals, as "User:admin", that may do everything. */
  readonly superUsers: readonly string[];
  readonly mode: AuthorizationMode;
}

interface AccessOptions extends AuthorizationRules {
  readonly security: () => Security | null;
  readonly topicByName: TopicLookup;
  /** If omitted, no listener has OAuth or client certificates. */
  readonly naming?: ClientNaming;
}

/** Who has not logged in. */
export const ANONYMOUS = "User:ANONYMOUS";

const NO_RULES: ReadonlyMap<string, AclRow> = new Map();

/** What clients may do, by the rules that this broker last heard. */
export class AccessControl {
  readonly #authorizer: Authorizer;
  readonly #mode: AuthorizationMode;
  readonly #security: () => Security | null;
  /** Clients can cause what is said in it. */
  readonly #logger: Logger;
  readonly #denials: Counter;
  readonly #naming: ClientNaming;
  #rules = NO_RULES;
  /** What `#rules` was derived from. */
  #source: Security | null = null;
  #reviewedRules = NO_RULES;
  #loggedWarnings: ReadonlySet<string> = new Set();

  constructor(
    ports: { logger: Logger; metrics: Metrics },
    { superUsers, mode, security, topicByName, naming = { issuers: [], hasCertificates: false } }: AccessOptions,
  ) {
    this.#authorizer = new Authorizer(superUsers, topicByName);
    this.#mode = mode;
    this.#security = security;
    this.#logger = ports.logger;
    this.#naming = naming;
    for (const why of superUserWarnings(superUsers, naming.issuers)) {
      this.#logger.warn("superusers do not fit the OAuth settings", { why });
    }
    this.#denials = ports.metrics.counter(
      "tidemark_authorization_denials_total",
      "Operations denied by ACLs. In authorization mode Report, operations that would have been denied.",
    );
  }

  /** Without its first rows a broker would refuse everything, in words that clients take for final. */
  get isReady(): boolean {
    return !this.isEnforced || this.#security() !== null;
  }

  /** The same map as long as no rule has changed. */
  get rules(): ReadonlyMap<string, AclRow> {
    const security = this.#security();
    if (security !== this.#source) {
      this.#source = security;
      this.#rules = security === null ? NO_RULES : allAclsOf(security);
    }
    return this.#rules;
  }

  /** The namespace of the User that manages the client's user. Undefined if there is none, and for a superuser. */
  namespaceOf(client: ClientIdentity): string | undefined {
    const namespace = this.#security()?.users.get(client.principal.slice("User:".length))?.owner?.namespace;
    return namespace === undefined || this.#authorizer.rightsOf(this.rules, client).isSuperUser ? undefined : namespace;
  }

  /**
   * What the controller must know of a client that creates or changes topics. Call it in the turn that authorizes the
   * request: the user may be deleted afterwards.
   */
  requesterOf(
    client: ClientIdentity | null | undefined,
    changed?: { readonly operation: Operation; readonly topics: readonly string[] },
  ): Requester | undefined {
    const namespace = client ? this.namespaceOf(client) : undefined;
    if (!client || namespace === undefined) return undefined;
    if (changed === undefined) return { namespace };
    const rights = this.#authorizer.rightsOf(this.rules, client);
    const isConditional = (name: string): boolean =>
      rights.allows(changed.operation, "TOPIC", name) &&
      !rights.allowsUnconditionally(changed.operation, "TOPIC", name);
    return { namespace, ownTopics: changed.topics.filter(isConditional) };
  }

  rightsOf(client: Client): Rights {
    if (this.#naming.issuers.length > 0 && this.rules !== this.#reviewedRules) this.#reviewRules();
    return this.#authorizer.rightsOf(this.rules, client);
  }

  /** The group principals that are superusers, or that an ACL names. */
  effectiveGroups(groups: readonly string[]): string[] {
    return this.#authorizer.effectiveGroups(this.rules, groups);
  }

  /** Null, or why no client of this broker's listeners can match the ACL. */
  warningAbout(acl: AclRow): string | null {
    const hasPassword = (user: string): boolean =>
      Object.keys(this.#security()?.users.get(user)?.verifiers ?? {}).length > 0;
    return unmatchedPrincipal(acl, this.#naming, hasPassword);
  }

  /** Covers the ACLs of every source, and those that were stored before a listener got its prefix. */
  #reviewRules(): void {
    this.#reviewedRules = this.rules;
    const warnings = new Set(
      this.rules.values().flatMap((acl) => [this.warningAbout(acl)].filter((why) => why !== null)),
    );
    for (const why of warnings) if (!this.#loggedWarnings.has(why)) this.#logger.warn("ACL has no effect", { why });
    this.#loggedWarnings = warnings;
  }

  /** Says that a client asked for something that it may not do. True when it is served all the same. */
  deny(client: Client, { operation, type, name, api, why }: Refused): boolean {
    const { rule } = client.rights.verdict(operation, type, name);
    const isRefused = this.#mode === "Enforce";
    this.#denials.add(1);
    this.#logger.warn(isRefused ? "authorization denied" : "authorization would be denied (not enforced)", {
      principal: client.principal,
      ...(client.groups !== undefined && { groups: groupsText(client.groups) }),
      host: client.host,
      operation,
      resource: `${type} ${name}`,
      api,
      why:
        why ?? (rule === null ? "no ACL allows the operation" : `an ACL denies the operation: ${JSON.stringify(rule)}`),
    });
    return !isRefused;
  }

  /** Rights that are looked at without being asked for: only enforced rules hide anything. */
  get isEnforced(): boolean {
    return this.#mode === "Enforce";
  }
}

const LOGGED_GROUPS_MAX = 20;

function groupsText(groups: readonly string[]): string {
  const omitted = groups.length - LOGGED_GROUPS_MAX;
  return groups.slice(0, LOGGED_GROUPS_MAX).join(", ") + (omitted > 0 ? ` and ${omitted} more` : "");
}

export interface Refused {
  readonly operation: Operation;
  readonly type: ResourceType;
  readonly name: string;
  readonly api: string;
  /** The cause, if the ACLs on the resource do not explain the denial. */
  readonly why?: string;
}

/** One client by one name: its rights are looked up when the rules change, not at each request. */
export class Client {
  readonly principal: string;
  readonly groups: ClientIdentity["groups"];
  /** Its address. */
  readonly host: string;
  readonly #access: AccessControl;
  #rules: AccessControl["rules"] | null = null;
  #rights: Rights | null = null;

  constructor(access: AccessControl, { principal, groups, host }: ClientIdentity) {
    this.#access = access;
    this.principal = principal;
    this.groups = groups;
    this.host = host;
  }

  get rights(): Rights {
    const { rules } = this.#access;
    if (this.#rights === null || rules !== this.#rules) {
      this.#rules = rules;
      this.#rights = this.#access.rightsOf(this);
    }
    return this.#rights;
  }

  /** Whether it may do what it asks for, in a request of that API. A refusal is logged and counted. */
  may(operation: Operation, type: ResourceType, name: string, api: string): boolean {
    return this.rights.allows(operation, type, name) || this.#access.deny(this, { operation, type, name, api });
  }

  /** The same of an operation on any resource of the type at all. */
  mayAny(operation: Operation, type: ResourceType, api: string): boolean {
    return this.rights.allowsAny(operation, type) || this.#access.deny(this, { operation, type, name: "*", api });
  }

  /** Whether a listing includes this resource for the client. A denial is not logged. */
  sees(operation: Operation, type: ResourceType, name: string): boolean {
    return !this.#access.isEnforced || this.rights.allows(operation, type, name);
  }
}
