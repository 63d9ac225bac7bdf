import type { TopicId } from "#base/ids.ts";
import type { Operation } from "#contract/acls.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { Change } from "../../../controller/machine/changes.ts";
import { targetOf } from "../../../controller/machine/reassignment.ts";
import type { State } from "../../../controller/machine/state.ts";
import type { Violation } from "../properties.ts";
import { Broker, OPERATION_OF } from "./clients.ts";
import { creatorIn } from "./manifests.ts";
import { type Access, hasPrefix, type KnownTopic, type Model, prefixesOf } from "./model.ts";
import { type ClientRequest, HOME, TENANTS, type Terms, TOPICS, USERS } from "./scenario.ts";

const OPERATIONS: readonly Operation[] = ["READ", "WRITE", "ALTER", "ALTER_CONFIGS", "DELETE"];
const ALL_USERS = TENANTS.flatMap((namespace) => USERS.map((user) => ({ namespace, user })));
const DEFAULT_RETENTION_MS = 7 * 86_400_000;

interface Topic extends KnownTopic {
  partitions: number;
  retentionMs: number;
  /** The replication factor of each partition. */
  factors: readonly number[];
}

const chargedOf = ({ owner, creator, lost }: Topic): string => owner ?? (lost === null ? creator : HOME);

function retentionMsOf({ config }: TopicRow): number {
  const retentionMs = Number(config["retention.ms"] ?? DEFAULT_RETENTION_MS);
  return retentionMs === -1 ? Infinity : retentionMs;
}

const textOf = ({ namespace, user, operation, topic }: Access): string =>
  `${operation} of ${namespace}.${user} on topic ${topic.name}, which ${topic.creator} created`;

/** Follows the commits, and compares them with the model. */
export class TenantChecks {
  /** Null while every property has held. */
  violation: Violation | null = null;
  readonly #model: Model;
  readonly #broker = new Broker();
  readonly #topics = new Map<TopicId, Topic>();
  /** The requests that await their responses, with the topics that have had their name meanwhile. */
  readonly #inFlight = new Map<ClientRequest, Set<Topic>>();

  constructor(model: Model) {
    this.#model = model;
  }

  onCommit(changes: readonly Change[], state: State): void {
    for (const change of changes) {
      if (change.kind === "topic") this.#onTopic(change.row);
      if (change.kind === "topicDeleted") this.#topics.delete(change.row.topicId);
    }
    for (const [topicId, topic] of this.#topics) {
      this.#onFactors(topic, state.partitions.get(topicId)?.map((row) => targetOf(row).length) ?? []);
    }
    if (!changes.some(({ kind }) => kind === "topic" || kind === "topicDeleted" || kind === "security")) return;
    this.#broker.receive(state);
    const gained = this.#accesses().find((access) => this.#allows(access) && !this.#model.permits(access, "recent"));
    if (gained !== undefined) this.#report("granted", `nothing grants ${textOf(gained)}`);
  }

  onRequest(request: ClientRequest): void {
    this.#inFlight.set(request, new Set());
    this.#noteTargets();
  }

  /** A broker with stale metadata may authorize a request that the controller must reject. */
  onResponse(request: ClientRequest, outcome: "accepted" | "limited" | "failed"): void {
    const { namespace, user, action } = request;
    const changed = [...this.#inFlight.get(request)!];
    this.#inFlight.delete(request);
    if (namespace === HOME) {
      if (outcome === "limited")
        this.#report("limited", `a limit blocks the administrator: ${JSON.stringify(request)}`);
      return;
    }
    if (outcome !== "accepted" || action === "create") return;
    const accesses = changed.map((topic) => ({ namespace, user, operation: OPERATION_OF[action], topic }));
    if (accesses.some((access) => this.#model.permits(access, "recent"))) return;
    this.#report("granted", `nothing grants the accepted request ${JSON.stringify(request)}`);
  }

  /** What separates the ACLs from the current manifests; null if nothing does. */
  difference(): Violation | null {
    for (const access of this.#accesses()) {
      const isAllowed = this.#allows(access);
      if (isAllowed && !this.#model.permits(access, "current")) {
        return { property: "granted", text: `the operator does not revoke ${textOf(access)}` };
      }
      if (!isAllowed && this.#model.promises(access)) {
        return { property: "converges", text: `the operator does not grant ${textOf(access)}` };
      }
    }
    return this.#leftoverAcl() ?? this.#prefixDifference();
  }

  rest(): void {
    for (const topic of this.#topics.values()) if (topic.lost !== null) topic.lost = "settled";
    this.#model.rest();
  }

  /** An ACL that matches no topic would open a later one. */
  #leftoverAcl(): Violation | null {
    for (const { principal, resourceName, patternType, operation } of this.#broker.acls) {
      const [namespace = "", user = ""] = principal.slice("User:".length).split(".");
      const pattern = patternType === "PREFIXED" ? `${resourceName}*` : resourceName;
      const isRequested = this.#model
        .permissionsOf({ namespace, user })
        .some(({ topics, allow }) => topics === pattern && ["ALL", operation].includes(allow.toUpperCase()));
      if (!isRequested) return { property: "granted", text: `${principal} keeps ${operation} on ${pattern}` };
    }
    return null;
  }

  /** Without `access`, an unused name is open only under a prefix of the tenant, and no prefix has two owners. */
  #prefixDifference(): Violation | null {
    const { tenants } = this.#model;
    const used = new Set(this.#topics.values().map(({ name }) => name));
    for (const topic of new Set(TOPICS).difference(used)) {
      const users = ALL_USERS.filter(
        (user) =>
          tenants.get(user.namespace)?.access !== topic && this.#broker.allows(user, { operation: "DESCRIBE", topic }),
      );
      const namespaces = [...new Set(users.map(({ namespace }) => namespace))];
      const mayOwn = (namespace: string): boolean =>
        prefixesOf(namespace, tenants.get(namespace)!).some((prefix) => topic.startsWith(prefix));
      if (namespaces.length <= 1 && namespaces.every(mayOwn)) continue;
      return { property: "granted", text: `the unused name ${topic} is open to ${namespaces.join(" and ")}` };
    }
    return null;
  }

  #accesses(): Access[] {
    return [...this.#topics.values()].flatMap((topic) =>
      ALL_USERS.flatMap((user) => OPERATIONS.map((operation) => ({ ...user, operation, topic }))),
    );
  }

  #allows(access: Access): boolean {
    return this.#broker.allows(access, { operation: access.operation, topic: access.topic.name });
  }

  #onTopic(row: TopicRow): void {
    const { topicId, name, partitionCount: partitions } = row;
    const [known, owner, retentionMs] = [this.#topics.get(topicId), row.owner?.namespace, retentionMsOf(row)];
    const before = known && { ...known };
    const topic = known ?? {
      name,
      creator: creatorIn(row.config),
      owner,
      lost: null,
      partitions,
      retentionMs,
      factors: [],
    };
    this.#topics.set(topicId, Object.assign(topic, { owner, partitions, retentionMs }));
    this.#noteTargets();
    if (owner !== undefined && owner !== before?.owner) this.#onAdoption(topic, owner);
    const namespace = chargedOf(topic);
    if (before === undefined) {
      this.#requireTerms(topic, "a name outside its prefixes", (terms) =>
        hasPrefix(prefixesOf(namespace, terms), name),
      );
    }
    if (before === undefined || chargedOf(before) !== namespace || partitions > before.partitions) {
      const charged = [...this.#topics.values()].filter((one) => chargedOf(one) === namespace);
      const used = charged.reduce((sum, one) => sum + one.partitions, 0);
      this.#requireTerms(topic, `${used} partitions in all`, ({ maxPartitions = Infinity }) => used <= maxPartitions);
    }
    if (retentionMs > (before?.retentionMs ?? 0)) {
      const isWithin = ({ maxRetentionMs = Infinity }: Terms): boolean => retentionMs <= maxRetentionMs;
      this.#requireTerms(topic, `a retention of ${retentionMs} ms`, isWithin);
    }
  }

  #noteTargets(): void {
    for (const [request, targets] of this.#inFlight) {
      for (const topic of this.#topics.values()) if (topic.name === request.topic) targets.add(topic);
    }
  }

  /** A Topic can reconfigure and delete the topic that it manages. */
  #onAdoption(topic: Topic, owner: string): void {
    if (owner === topic.creator && topic.lost === null) return;
    topic.lost ??= "recently";
    if (owner === HOME || this.#model.recentTerms(owner).some(({ adoption }) => adoption === topic.name)) return;
    this.#report("granted", `${owner} has adopted topic ${topic.name}, which ${topic.creator} created`);
  }

  #onFactors(topic: Topic, factors: readonly number[]): void {
    const [lowest, highest] = [Math.min(...factors), Math.max(...factors)];
    const [isLower, isHigher] = [lowest < Math.min(...topic.factors), highest > Math.max(...topic.factors)];
    topic.factors = factors;
    if (!isLower && !isHigher) return;
    const isWithin = ({ replicationFactor: { min = 0, max = Infinity } = {} }: Terms): boolean =>
      (!isLower || lowest >= min) && (!isHigher || highest <= max);
    this.#requireTerms(topic, `the replication factors ${factors}`, isWithin);
  }

  #requireTerms(topic: Topic, what: string, isWithin: (terms: Terms) => boolean): void {
    const namespace = chargedOf(topic);
    const mayBeAdministrator = this.#inFlight
      .keys()
      .some((one) => one.namespace === HOME && one.topic === topic.name && ["grow", "configure"].includes(one.action));
    if (namespace === HOME || mayBeAdministrator || this.#model.recentTerms(namespace).some(isWithin)) return;
    this.#report("limited", `with topic ${topic.name}, ${namespace} has got ${what}`);
  }

  #report(property: Violation["property"], text: string): void {
    this.violation ??= { property, text };
  }
}
