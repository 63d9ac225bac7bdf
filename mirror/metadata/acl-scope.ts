// Which resources an ACL matches, and where these came from.
import { coversPattern, isWildcard } from "#contract/acl-overlap.ts";
import { type AclRow, aclKey, EVERY_NAME, EVERY_USER } from "#contract/acls.ts";
import { matchesAny } from "#contract/name-patterns.ts";
import { isGroupPrincipal } from "#contract/users.ts";

export interface AclFacts {
  readonly source: readonly AclRow[];
  /** The target's ACLs that a mirror has copied. They do not record which mirror. */
  readonly copied: readonly AclRow[];
  /** The target's topics. */
  readonly topics: {
    readonly mirrored: readonly string[];
    readonly promoted: readonly string[];
    readonly local: readonly string[];
    /** Mirrored from this source, but not by this process. */
    readonly unselected?: readonly string[];
    /** Mirrored or promoted from another source. */
    readonly foreign?: readonly string[];
  };
  /** `source` has the groups that the source has or had, and `local` the other groups of the target. */
  readonly groups: Readonly<Record<"patterns" | "source" | "local", readonly string[]>>;
  /** Copies that earlier rounds have removed. They are reported while they match a local resource. */
  readonly withdrawn?: readonly AclRow[];
  /** The controller's error for each ACL that it has rejected in this round, by `aclKey`. */
  readonly rejected?: ReadonlyMap<string, string>;
}

export const isAllow = ({ permission }: AclRow): boolean => permission === "ALLOW";
export const isDeny = ({ permission }: AclRow): boolean => permission === "DENY";

/** A newer source may have an operation or a resource type that has no name here. */
export const isKnown = (acl: AclRow): boolean => !Object.values(acl).includes(undefined);

/** A copy would lose the condition, and open other namespaces' topics under a tenant's prefix. */
export const isUnconditional = ({ condition }: AclRow): boolean => condition === undefined;

export const isClusterWide = (acl: AclRow): boolean =>
  isWildcard(acl) || !["TOPIC", "GROUP", "TRANSACTIONAL_ID"].includes(acl.resourceType);

/** One literal ACL for each name. No ACL can name only the group `*`, or the group with the empty id. */
export const narrowedTo = (acl: AclRow, names: readonly string[]): AclRow[] =>
  names
    .filter((name) => name !== EVERY_NAME && name !== "")
    .map((resourceName) => ({ ...acl, patternType: "LITERAL", resourceName }));

const keyWithoutPattern = (acl: AclRow): string => aclKey({ ...acl, patternType: "LITERAL", resourceName: "" });

/** ACLs without duplicates. */
export class AclSet {
  readonly all: readonly AclRow[];
  readonly #byKey: ReadonlyMap<string, AclRow>;
  readonly #alike: ReadonlyMap<string, AclRow[]>;

  constructor(acls: readonly AclRow[]) {
    this.#byKey = new Map(acls.map((acl) => [aclKey(acl), acl]));
    this.all = [...this.#byKey.values()];
    this.#alike = Map.groupBy(this.all, keyWithoutPattern);
  }

  has(acl: AclRow): boolean {
    return this.#byKey.has(aclKey(acl));
  }

  /** Whether the set has the ACL, or the same ACL with a wider pattern. */
  covers(acl: AclRow): boolean {
    return this.has(acl) || (this.#alike.get(keyWithoutPattern(acl)) ?? []).some((one) => coversPattern(one, acl));
  }

  /** The members that are the same ACL with a narrower pattern. */
  partsOf(acl: AclRow): AclRow[] {
    return (this.#alike.get(keyWithoutPattern(acl)) ?? []).filter((one) => coversPattern(acl, one));
  }
}

/** The names that an ACL matches. Transactional ids are not copied, so none has a known origin. */
type Matcher = (acl: AclRow) => readonly string[];

function matcherOf(byType: Partial<Record<AclRow["resourceType"], readonly string[]>>): Matcher {
  const sets = new Map(Object.entries(byType).map(([type, names]) => [type, new Set(names)]));
  const byPrefix = new Map<string, readonly string[]>();
  return (acl) => {
    const { resourceType, resourceName } = acl;
    const names = byType[resourceType] ?? [];
    if (isWildcard(acl)) return names;
    if (acl.patternType === "LITERAL") return sets.get(resourceType)?.has(resourceName) ? [resourceName] : [];
    const key = `${resourceType} ${resourceName}`;
    const matched = byPrefix.get(key) ?? names.filter((name) => name.startsWith(resourceName));
    byPrefix.set(key, matched);
    return matched;
  };
}

/** Only tokens say who belongs to a group. */
const mayIncludeAnyone = (principal: string): boolean => principal === EVERY_USER || isGroupPrincipal(principal);

/** Tests whether `acls` may give the principal of an ACL access to one of `topics`. */
function usersOf(acls: readonly AclRow[], topics: Matcher): (acl: AclRow) => boolean {
  const grants = acls.filter((acl) => isAllow(acl) && acl.resourceType === "TOPIC" && topics(acl).length > 0);
  const principals = new Set(grants.map(({ principal }) => principal));
  const isShared = [...principals].some(mayIncludeAnyone);
  return ({ principal }) => (mayIncludeAnyone(principal) ? principals.size > 0 : principals.has(principal) || isShared);
}

export class AclScope {
  /** Resources whose access follows the source. */
  readonly followed: Matcher;
  /** Resources whose access must not change: promoted topics, other mirrors' topics, and finally the groups. */
  readonly frozen: Matcher;
  /** Resources that did not come from a source. */
  readonly local: Matcher;
  readonly foreign: Matcher;
  readonly usesPromotedTopic: (acl: AclRow) => boolean;
  readonly #usesMirroredTopic: (acl: AclRow) => boolean;
  readonly #usesOtherTopic: (acl: AclRow) => boolean;
  readonly #ownTopics: Matcher;
  readonly #facts: AclFacts;
  readonly #source: AclSet;
  readonly #copied: AclSet;
  readonly #isAllPromoted: boolean;
  readonly #hasOtherMirror: boolean;

  constructor(facts: AclFacts) {
    const { source, copied, groups } = facts;
    const { mirrored, promoted, local, unselected = [], foreign = [] } = facts.topics;
    const others = [...unselected, ...foreign];
    this.#facts = facts;
    this.#source = new AclSet(source.filter((acl) => isDeny(acl) || !isWildcard(acl)));
    this.#copied = new AclSet(copied);
    this.#isAllPromoted = mirrored.length === 0 && promoted.length > 0;
    this.#hasOtherMirror = others.length > 0;
    this.followed = matcherOf({ TOPIC: mirrored, GROUP: this.#isAllPromoted ? [] : groups.source });
    this.frozen = matcherOf({ TOPIC: [...promoted, ...others], GROUP: this.#isAllPromoted ? groups.source : [] });
    this.local = matcherOf({ TOPIC: local, GROUP: groups.local });
    this.foreign = matcherOf({ TOPIC: foreign });
    this.#ownTopics = matcherOf({ TOPIC: [...mirrored, ...promoted] });
    this.usesPromotedTopic = usersOf(copied, matcherOf({ TOPIC: promoted }));
    this.#usesMirroredTopic = usersOf([...source, ...copied], this.followed);
    this.#usesOtherTopic = usersOf(copied, matcherOf({ TOPIC: others }));
  }

  /** Whether the ACL concerns what is mirrored. Transactional ids follow the principals that may use its topics. */
  isSelected(acl: AclRow): boolean {
    if (this.#facts.topics.mirrored.length === 0) return false;
    switch (acl.resourceType) {
      case "TOPIC":
        return this.followed(acl).length > 0;
      case "GROUP":
        return [acl.resourceName, ...this.followed(acl)].some((id) => matchesAny(this.#facts.groups.patterns, id));
      case "TRANSACTIONAL_ID":
        return this.#usesMirroredTopic(acl);
      default:
        return true;
    }
  }

  /** Whether the source has this copied ACL, or one that it can have been narrowed from. */
  isInSource(acl: AclRow): boolean {
    return this.#source.covers(acl);
  }

  /** Whether a copied ACL no longer follows the source. */
  isFrozen(acl: AclRow): boolean {
    if (acl.resourceType !== "TOPIC") return this.#isAllPromoted;
    return this.frozen(acl).length > 0 && this.followed(acl).length === 0;
  }

  /** Whether adding the ACL would change the access to a frozen resource. */
  changesFrozen(acl: AclRow): boolean {
    return !this.#copied.covers(acl) && narrowedTo(acl, this.frozen(acl)).some((one) => !this.#copied.covers(one));
  }

  /** Whether another mirror may have copied the ACL. */
  isOfOtherMirror(acl: AclRow): boolean {
    if (!this.#hasOtherMirror) return false;
    if (acl.resourceType === "TOPIC") {
      return this.#ownTopics(acl).length === 0 && (this.frozen(acl).length > 0 || !this.isInSource(acl));
    }
    return !this.isInSource(acl) && (!this.isSelected(acl) || this.#usesOtherTopic(acl));
  }
}
