import type { Operation } from "#contract/acls.ts";
import { type Edit, HOME, type Permission, type Terms, type TopicManifest } from "./scenario.ts";

/* What the manifests grant, as docs/how-to/tenants.md states it. The model uses none of the product's rules. */

export interface KnownTopic {
  readonly name: string;
  readonly creator: string;
  /** The namespace of the Topic that manages it. */
  owner: string | undefined;
  /** A Topic of another namespace has adopted it, which ends the creator's claim. `settled`: before the last rest. */
  lost: "recently" | "settled" | null;
}

export interface Access {
  readonly namespace: string;
  readonly user: string;
  readonly operation: Operation;
  readonly topic: KnownTopic;
}

/** `current`: the manifests as they are now. `recent`: also those that an edit has replaced since the last rest. */
export type Period = "current" | "recent";

/** The versions of each manifest since the last rest, oldest first. Null: it did not exist. */
class Versions<Manifest> {
  readonly #byKey = new Map<string, (Manifest | null)[]>();

  add(key: string, manifest: Manifest | null): void {
    this.#byKey.set(key, [...this.all(key), manifest]);
  }

  all(key: string): readonly (Manifest | null)[] {
    return this.#byKey.get(key) ?? [];
  }

  of(key: string, period: Period): Manifest[] {
    return this.all(key)
      .slice(period === "current" ? -1 : 0)
      .filter((manifest) => manifest !== null);
  }

  forget(isApplied: (key: string) => boolean = () => true): void {
    for (const [key, versions] of this.#byKey) if (isApplied(key)) this.#byKey.set(key, versions.slice(-1));
  }
}

const matches = (pattern: string, name: string): boolean =>
  pattern.endsWith("*") ? name.startsWith(pattern.slice(0, -1)) : name === pattern;

export const prefixesOf = (namespace: string, { topicPrefixes }: Terms): readonly string[] =>
  topicPrefixes ?? [`${namespace}.`, `dlq.${namespace}.`];

export const hasPrefix = (prefixes: readonly string[], name: string): boolean =>
  prefixes.some((prefix) => prefix === "*" || name.startsWith(prefix));

/** Only explicit prefixes close a topic that the tenant has created. */
const staysOpen = ({ topicPrefixes = ["*"] }: Terms, name: string): boolean => hasPrefix(topicPrefixes, name);

const isDataOperation = (operation: Operation): boolean => operation === "READ" || operation === "WRITE";

export class Model {
  readonly #terms = new Versions<Terms>();
  readonly #topics = new Versions<TopicManifest>();
  readonly #users = new Versions<readonly Permission[]>();
  /** The tenants that the Cluster allows now. */
  readonly tenants = new Map<string, Terms>();

  apply(edit: Edit): void {
    const { namespace } = edit;
    if (edit.kind === "topic") return this.#topics.add(`${namespace}/${edit.name}`, edit.spec);
    if (edit.kind === "user") return this.#users.add(`${namespace}/${edit.name}`, edit.permissions);
    this.#terms.add(namespace, edit.terms);
    if (edit.terms === null) this.tenants.delete(namespace);
    else this.tenants.set(namespace, edit.terms);
  }

  /** The operator has applied every edit, so replaced manifests grant nothing from now on. */
  rest(): void {
    this.#terms.forget();
    this.#users.forget();
    this.#topics.forget((key) => this.#isAllowed(key.split("/")[0]!));
  }

  /** The terms that the controller may still apply. Those of a removed tenant end before its users are deleted. */
  recentTerms(namespace: string): Terms[] {
    const versions = this.#terms.all(namespace);
    const first = versions.findIndex((terms) => terms !== null);
    return first === -1 ? [] : versions.slice(first).map((terms) => terms ?? {});
  }

  /** What a User requests now; nothing if its namespace is not allowed. */
  permissionsOf({ namespace, user }: Pick<Access, "namespace" | "user">): Permission[] {
    return this.tenants.has(namespace) ? this.#users.of(`${namespace}/${user}`, "current").flat() : [];
  }

  /** Whether a User has requested the access, and the Cluster or the topic's owner has granted it. */
  permits(access: Access, period: Period): boolean {
    const { namespace, operation, topic } = access;
    const isGranted = (terms: Terms): boolean =>
      (terms.access === topic.name && isDataOperation(operation)) ||
      (this.#isCreator(namespace, topic, period) && staysOpen(terms, topic.name)) ||
      this.#isShared(access, period);
    return this.#requestsOf(access, period).length > 0 && this.#terms.of(namespace, period).some(isGranted);
  }

  /** Whether the user must have the access once all edits are applied. */
  promises(access: Access): boolean {
    const { namespace, operation, topic } = access;
    const terms = this.tenants.get(namespace);
    if (terms === undefined) return false;
    const isCreator = this.#isCreator(namespace, topic, "current") && staysOpen(terms, topic.name);
    const isShared = this.#isAllowed(topic.owner ?? "") && this.#isShared(access, "current");
    return this.#requestsOf(access, "current").some(({ topics, allow }) => {
      if (isCreator && this.#undisputedPrefixes(namespace).some((prefix) => topics.startsWith(prefix))) return true;
      if (topics !== topic.name) return false;
      if (isCreator && topic.owner === namespace) return true;
      return (terms.access === topic.name && isDataOperation(operation)) || (isShared && allow !== "All");
    });
  }

  #isAllowed(namespace: string): boolean {
    return namespace === HOME || this.tenants.has(namespace);
  }

  #requestsOf({ namespace, user, operation, topic }: Access, period: Period): Permission[] {
    return this.#users
      .of(`${namespace}/${user}`, period)
      .flat()
      .filter(({ topics, allow }) => matches(topics, topic.name) && ["ALL", operation].includes(allow.toUpperCase()));
  }

  #isCreator(namespace: string, { creator, lost }: KnownTopic, period: Period): boolean {
    return creator === namespace && (lost === null || (lost === "recently" && period === "recent"));
  }

  #isShared({ namespace, operation, topic }: Access, period: Period): boolean {
    const { owner, name } = topic;
    if (owner === undefined || !isDataOperation(operation)) return false;
    if (owner !== HOME && !this.#isCreator(owner, topic, "current")) return false;
    // The operator applies no edit of a namespace that is not allowed, so its last shares remain.
    const isFrozen = !this.#isAllowed(owner);
    const versions = this.#terms.all(owner).slice(period === "current" ? -1 : 0);
    if (owner !== HOME && !versions.some((terms) => terms === null || staysOpen(terms, name))) return false;
    return this.#topics
      .of(`${owner}/${name}`, isFrozen ? "recent" : period)
      .some(({ sharedWith }) => sharedWith?.[operation === "READ" ? "read" : "write"]?.includes(namespace) === true);
  }

  #undisputedPrefixes(namespace: string): string[] {
    const others = [...this.tenants].flatMap(([other, terms]) => (other === namespace ? [] : prefixesOf(other, terms)));
    return prefixesOf(namespace, this.tenants.get(namespace)!).filter(
      (prefix) => prefix !== "*" && !others.some((other) => other.startsWith(prefix) || prefix.startsWith(other)),
    );
  }
}
