import {
  type AclRow,
  EVERY_HOST,
  EVERY_NAME,
  EVERY_USER,
  impliedBy,
  type Operation,
  operations,
  type ResourceType,
  resourceTypes,
} from "#contract/acls.ts";
import { isInUserRow, isOpenTo } from "#contract/conditional-acls.ts";
import { addressBytes, hostRange, isWithin } from "#contract/host-range.ts";
import type { TopicRow } from "#contract/rows.ts";
import { VerdictBudget } from "./verdict-budget.ts";

const PRINCIPALS_MAX = 10_000;

/** What ACLs match a client by. */
export interface ClientIdentity {
  /** Such as `User:alice`. */
  readonly principal: string;
  /** Such as `Group:payments`; undefined if the client has no groups. */
  readonly groups?: readonly string[] | undefined;
  readonly host: string;
}

export type TopicLookup = (name: string) => TopicRow | undefined;

/** Rules for resources of one type, by how they name them. */
class Patterns {
  readonly #literal = new Map<string, AclRow[]>();
  readonly #prefixed = new Map<string, AclRow[]>();
  readonly #prefixLengths = new Set<number>();

  add(row: AclRow): void {
    const isPrefix = row.patternType === "PREFIXED";
    const rows = isPrefix ? this.#prefixed : this.#literal;
    const known = rows.get(row.resourceName);
    if (known === undefined) rows.set(row.resourceName, [row]);
    else known.push(row);
    if (isPrefix) this.#prefixLengths.add(row.resourceName.length);
  }

  /** Every rule that concerns the resource of that name. */
  *of(name: string): Generator<AclRow> {
    yield* this.#literal.get(name) ?? [];
    if (name !== EVERY_NAME) yield* this.#literal.get(EVERY_NAME) ?? [];
    for (const length of this.#prefixLengths) yield* this.#prefixed.get(name.slice(0, length)) ?? [];
  }

  *all(): Generator<AclRow> {
    for (const rows of [...this.#literal.values(), ...this.#prefixed.values()]) yield* rows;
  }
}

/** What decided: the rule that denies or allows, or null when no rule allows it. */
export interface Verdict {
  readonly isAllowed: boolean;
  readonly rule: AclRow | null;
}

/**
 * What one user with its groups may do from one host. As in Kafka's StandardAuthorizer, any Deny ACL wins over every
 * Allow ACL, whatever their patterns and principals, and what no ACL allows is denied.
 */
export class Rights {
  readonly isSuperUser: boolean;
  readonly #patterns = new Map<ResourceType, Patterns>();
  /** By operation and type, then by name. Conditional ACLs in place of a verdict are evaluated each time. */
  readonly #verdicts = new Map<number, Map<string, boolean | readonly AclRow[]>>();
  readonly #budget: VerdictBudget;
  readonly #topicByName: TopicLookup;

  constructor(
    rows: Iterable<AclRow>,
    options: { isSuperUser: boolean; budget: VerdictBudget; topicByName: TopicLookup },
  ) {
    this.#budget = options.budget;
    this.#topicByName = options.topicByName;
    this.isSuperUser = options.isSuperUser;
    for (const row of rows) {
      const patterns = this.#patterns.get(row.resourceType) ?? new Patterns();
      this.#patterns.set(row.resourceType, patterns);
      patterns.add(row);
    }
  }

  allows(operation: Operation, type: ResourceType, name: string): boolean {
    const known = this.#cached(operation, type, name);
    return typeof known === "boolean" ? known : this.#firstApplying(known, operation, name) !== null;
  }

  /** The same without the ACLs on a tenant's prefixes and on shared topics. */
  allowsUnconditionally(operation: Operation, type: ResourceType, name: string): boolean {
    const known = this.#cached(operation, type, name);
    if (typeof known === "boolean") return known;
    return known.some((acl) => !isInUserRow(acl) && this.#applies(acl, operation, name));
  }

  /** Whether the operation is allowed on every subject of the topic, including foreign ones. */
  allowsAllSubjects(operation: Operation, topic: string): boolean {
    if (this.allowsUnconditionally(operation, "TOPIC", topic)) return true;
    const known = this.#cached(operation, "TOPIC", topic);
    // An ACL with a prefix still applies after its topic is deleted.
    if (typeof known === "boolean" || this.#topicByName(topic) === undefined) return false;
    return known.some((acl) => acl.condition?.isLimitedOwnTopic === true && this.#applies(acl, operation, topic));
  }

  /** The same as `allows` with its reason, and without the cache. */
  verdict(operation: Operation, type: ResourceType, name: string): Verdict {
    if (this.isSuperUser) return { isAllowed: true, rule: null };
    const rule = this.#firstApplying(this.#decidingRules(operation, type, name), operation, name);
    return { isAllowed: rule?.permission === "ALLOW", rule };
  }

  #cached(operation: Operation, type: ResourceType, name: string): boolean | readonly AclRow[] {
    if (this.isSuperUser) return true;
    const key = operations[operation] * 16 + resourceTypes[type];
    const known = this.#verdicts.get(key)?.get(name);
    if (known !== undefined) return known;
    this.#budget.charge(this.#verdicts, name);
    let byName = this.#verdicts.get(key);
    if (byName === undefined) this.#verdicts.set(key, (byName = new Map()));
    const rules = this.#decidingRules(operation, type, name);
    const found = rules[0]?.condition === undefined ? rules[0]?.permission === "ALLOW" : rules;
    byName.set(name, found);
    return found;
  }

  /** One Deny ACL, or else one unconditional Allow ACL, or else every conditional one. */
  #decidingRules(operation: Operation, type: ResourceType, name: string): AclRow[] {
    const allowing: readonly Operation[] = impliedBy[operation] ?? [operation];
    const allowed: AclRow[] = [];
    for (const row of this.#patterns.get(type)?.of(name) ?? []) {
      const isAll = row.operation === "ALL";
      if (row.permission === "DENY") {
        if (isAll || row.operation === operation) return [row];
      } else if (isAll || allowing.includes(row.operation)) allowed.push(row);
    }
    const unconditional = allowed.find(({ condition }) => condition === undefined);
    return unconditional === undefined ? allowed : [unconditional];
  }

  #firstApplying(rules: readonly AclRow[], operation: Operation, name: string): AclRow | null {
    for (const rule of rules) if (this.#applies(rule, operation, name)) return rule;
    return null;
  }

  #applies({ condition }: AclRow, operation: Operation, name: string): boolean {
    if (condition === undefined) return true;
    const topic = this.#topicByName(name);
    if (topic === undefined) return condition.prefix !== undefined;
    return isOpenTo(topic, { namespace: condition.namespace, operation });
  }

  /**
   * Whether there may be a resource of the type on which the operation is allowed: a rule allows it that no rule denies
   * as a whole. Source: `Authorizer.authorizeByResourceType` (KIP-679).
   */
  allowsAny(operation: Operation, type: ResourceType): boolean {
    if (this.isSuperUser) return true;
    const rows = [...(this.#patterns.get(type)?.all() ?? [])].filter(
      (row) => row.operation === operation || row.operation === "ALL",
    );
    const denied = rows.filter(({ permission }) => permission === "DENY");
    const covers = (deny: AclRow, allow: AclRow): boolean =>
      deny.patternType === "PREFIXED"
        ? allow.resourceName !== EVERY_NAME && allow.resourceName.startsWith(deny.resourceName)
        : deny.resourceName === EVERY_NAME ||
          (allow.patternType === "LITERAL" && deny.resourceName === allow.resourceName);
    return rows.some((allow) => allow.permission === "ALLOW" && !denied.some((deny) => covers(deny, allow)));
  }
}

interface Rules {
  values(): Iterable<AclRow>;
}

/** Every rule there is, and what follows from them for each principal; worked out when it is first asked for. */
export class Authorizer {
  readonly #superUsers: ReadonlySet<string>;
  readonly #topicByName: TopicLookup;
  #rules: Rules | null = null;
  /** By principal; null: not sorted yet. */
  #byPrincipal: Map<string, AclRow[]> | null = null;
  /** The ACLs of one set of principals, and whether any of them names a host. */
  readonly #own = new Map<string, { readonly rows: readonly AclRow[]; readonly isOfHost: boolean }>();
  #rights = new Map<string, Rights>();
  readonly #budget = new VerdictBudget();

  /** @param superUsers principals, as "User:admin", that may do everything whatever is denied. */
  constructor(superUsers: Iterable<string>, topicByName: TopicLookup) {
    this.#topicByName = topicByName;
    this.#superUsers = new Set(superUsers);
  }

  #rulesByPrincipal(rules: Rules): ReadonlyMap<string, AclRow[]> {
    if (rules !== this.#rules) {
      this.#rules = rules;
      this.#byPrincipal = null;
      this.#own.clear();
      this.#rights.clear();
      this.#budget.clear();
    }
    return (this.#byPrincipal ??= Map.groupBy(rules.values(), (row) => row.principal));
  }

  /** The group principals that are superusers, or that one of `rules` names. */
  effectiveGroups(rules: Rules, groups: readonly string[]): string[] {
    const byPrincipal = this.#rulesByPrincipal(rules);
    return groups.filter((group) => byPrincipal.has(group) || this.#superUsers.has(group));
  }

  /** @param rules the same object as long as none of them has changed. */
  rightsOf(rules: Rules, { principal, groups = [], host }: ClientIdentity): Rights {
    const byPrincipal = this.#rulesByPrincipal(rules);
    // Two tokens of one user can name different groups, so the cache keys include every group that has an effect.
    const principals = [principal, ...this.effectiveGroups(rules, groups)];
    const principalsKey = JSON.stringify(principals);
    const { rows: own, isOfHost } = this.#rowsOf(principalsKey, principals, byPrincipal);
    // Where no rule names a host, principals have the same rights from everywhere.
    const key = isOfHost ? `${host} ${principalsKey}` : principalsKey;
    let rights = this.#rights.get(key);
    if (rights === undefined) {
      // A link-local address also names the interface: fe80::1%eth0.
      const address = addressBytes(host.replace(/%.*$/, ""));
      const concerned = own.filter((row) => isFrom(row.host, host, address));
      const isSuperUser = principals.some((one) => this.#superUsers.has(one));
      rights = new Rights(concerned, { isSuperUser, budget: this.#budget, topicByName: this.#topicByName });
      if (this.#rights.size === PRINCIPALS_MAX) this.#rights.clear();
      this.#rights.set(key, rights);
    }
    return rights;
  }

  /** Each connection asks once, and there may be thousands of rules. */
  #rowsOf(key: string, principals: readonly string[], byPrincipal: ReadonlyMap<string, AclRow[]>) {
    let own = this.#own.get(key);
    if (own === undefined) {
      const rows = [...principals, EVERY_USER].flatMap((principal) => byPrincipal.get(principal) ?? []);
      own = { rows, isOfHost: rows.some((row) => row.host !== EVERY_HOST) };
      if (this.#own.size === PRINCIPALS_MAX) this.#own.clear();
      this.#own.set(key, own);
    }
    return own;
  }
}

function isFrom(rule: string, host: string, address: readonly number[] | null): boolean {
  if (rule === EVERY_HOST || rule === host) return true;
  const range = address === null ? null : hostRange(rule);
  return range !== null && address !== null && isWithin(range, address);
}
