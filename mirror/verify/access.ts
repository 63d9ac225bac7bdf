/* Compares the access that the ACLs of both clusters give, including ACLs that the mirror does not copy. */
import { allowsAllOf, coversPattern, deniedOperations, restricts } from "#contract/acl-overlap.ts";
import { type AclRow, EVERY_USER, type Operation } from "#contract/acls.ts";
import { matchesAny } from "#contract/name-patterns.ts";
import { aclName } from "../metadata/acl-issues.ts";
import { allowsWrites } from "../metadata/acl-plan.ts";
import { isAllow, isClusterWide, isDeny, narrowedTo } from "../metadata/acl-scope.ts";
import { type Difference, different, documented } from "./differences.ts";
import type { Both } from "./log.ts";

export interface Access extends Both<readonly AclRow[]> {
  /** Those of the target's ACLs that a mirror has copied. */
  readonly copied: readonly AclRow[];
  readonly topics: readonly string[];
  /** Those of `topics` that were promoted without a last copy of the ACLs. */
  readonly forcedTopics: readonly string[];
  /** The source's selected groups, and the patterns that select them. */
  readonly groups: Readonly<Record<"ids" | "patterns", readonly string[]>>;
}

/** The other operations on the cluster are those of brokers, monitoring and the mirror, or follow from Write. */
const CLUSTER_CHANGES: readonly Operation[] = ["ALL", "CREATE", "ALTER", "ALTER_CONFIGS"];
const ADD = "declare the ACL in a User, or add it in the target (see `tidemark acls add --help`)";
const REMOVE = "unless it is intended, remove it in the target (see `tidemark acls remove --help`)";

const subjectOf = (acl: AclRow) => ({ kind: "acl", name: aclName(acl) }) as const;
const resourceOf = ({ resourceType, resourceName }: AclRow): string => `${resourceType} ${resourceName}`;

function partsFor(acl: AclRow, names: readonly string[]): AclRow[] {
  const matched = names.filter((resourceName) => coversPattern(acl, { patternType: "LITERAL", resourceName }));
  return narrowedTo(acl, matched);
}

/** The ACLs of one cluster. */
class Rules {
  readonly #byPrincipal: ReadonlyMap<string, AclRow[]>;
  readonly allows: readonly AclRow[];
  readonly denies: readonly AclRow[];

  constructor(acls: readonly AclRow[]) {
    this.#byPrincipal = Map.groupBy(acls, ({ principal }) => principal);
    this.allows = acls.filter(isAllow);
    this.denies = acls.filter(isDeny);
  }

  /** Whether an ACL of this permission applies to every request that `acl` applies to. */
  covers(acl: AclRow, permission = acl.permission): boolean {
    const isWider = (rule: AclRow): boolean =>
      rule.permission === permission &&
      allowsAllOf({ allow: rule, deny: acl }) &&
      // Only an Allow implies other operations.
      (isAllow(rule) || rule.operation === "ALL" || rule.operation === acl.operation);
    return [acl.principal, EVERY_USER].some((principal) => this.#byPrincipal.get(principal)?.some(isWider));
  }
}

class AccessComparison {
  readonly #access: Access;
  readonly #source: Rules;
  readonly #target: Rules;
  /** The principals that may use a compared topic. */
  readonly #clients: ReadonlySet<string>;

  constructor(access: Access) {
    this.#access = access;
    this.#source = new Rules(access.source);
    this.#target = new Rules(access.target);
    const grants = [...access.source, ...access.copied].filter((acl) => isAllow(acl) && acl.resourceType === "TOPIC");
    this.#clients = new Set(grants.flatMap((acl) => (partsFor(acl, access.topics).length > 0 ? acl.principal : [])));
  }

  differences(): Difference[] {
    const { source, copied } = this.#access;
    return [
      ...source.flatMap((acl) => this.#missing(acl) ?? []),
      ...this.#target.denies.flatMap((deny) => this.#extraDeny(deny) ?? []),
      ...copied.filter(isAllow).flatMap((allow) => this.#revoked(allow) ?? []),
    ];
  }

  /** The ACL for each compared resource that it matches. */
  #partsOf(acl: AclRow): AclRow[] {
    const { topics, groups } = this.#access;
    if (acl.resourceType === "TOPIC") return partsFor(acl, topics);
    if (acl.resourceType === "GROUP") {
      const parts = partsFor(acl, groups.ids);
      return parts.length === 0 && matchesAny(groups.patterns, acl.resourceName) ? [acl] : parts;
    }
    const isClient = acl.principal === EVERY_USER || this.#clients.has(acl.principal) || this.#clients.has(EVERY_USER);
    return acl.resourceType !== "TRANSACTIONAL_ID" || isClient ? [acl] : [];
  }

  #changesAccess(part: AclRow): boolean {
    if (this.#target.covers(part)) return false;
    if (isDeny(part)) return this.#target.allows.some((allow) => restricts({ allow, deny: part }));
    if (this.#source.covers(part, "DENY")) return false;
    return part.resourceType !== "CLUSTER" || CLUSTER_CHANGES.includes(part.operation);
  }

  #missing(acl: AclRow): Difference | null {
    const parts = this.#target.covers(acl) ? [] : this.#partsOf(acl);
    if (parts.length === 0) return null;
    const changed = parts.find((part) => this.#changesAccess(part));
    if (changed === undefined) {
      const reason = isClusterWide(acl) ? "ClusterWideAcl" : "MatchesUnmirroredTopic";
      return documented(subjectOf(acl), reason, "not copied, and the compared topics and groups do not need it");
    }
    const message = `only the source ${isAllow(acl) ? "allows" : "denies"} this on ${resourceOf(changed)}`;
    return different(subjectOf(acl), isClusterWide(acl) ? "ClusterWideAcl" : "AclMissing", { message, remedy: ADD });
  }

  #extraDeny(acl: AclRow): Difference | null {
    if (this.#source.covers(acl)) return null;
    const isAllowedInSource = (deny: AclRow): boolean =>
      this.#source.allows.some(
        (allow) =>
          restricts({ allow, deny }) &&
          deniedOperations({ allow, deny }).some((operation) => !this.#source.covers({ ...deny, operation })),
      );
    const denied = this.#partsOf(acl).find(isAllowedInSource);
    if (denied === undefined) return null;
    const message = `only the target denies this on ${resourceOf(denied)}`;
    return different(subjectOf(acl), "ExtraDeny", { message, remedy: REMOVE });
  }

  #revoked(allow: AclRow): Difference | null {
    if (this.#source.covers(allow) || this.#partsOf(allow).length === 0) return null;
    const { forcedTopics } = this.#access;
    const message = "removed in the source, but it still applies in the target";
    const mayBeStale = (allow.resourceType === "TOPIC" ? partsFor(allow, forcedTopics) : forcedTopics).length > 0;
    if (!mayBeStale || allowsWrites(allow)) return documented(subjectOf(allow), "AclKept", message);
    return different(subjectOf(allow), "AclNotRemoved", { message, remedy: REMOVE });
  }
}

export const accessDifferences = (access: Access): Difference[] => new AccessComparison(access).differences();
