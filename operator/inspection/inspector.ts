import type { TopicId } from "#base/ids.ts";
import { runAtOnce } from "#base/time-slices.ts";
import { can, TENANT_LIMITS } from "#contract/abilities.ts";
import type { AclRow } from "#contract/acls.ts";
import type { ControllerCondition } from "#contract/controller-status.ts";
import { relatedIdAcls } from "#contract/default-ids.ts";
import { SCHEMAS_TOPIC } from "#contract/internal-topics.ts";
import type { CurrentUser } from "#contract/managed-user.ts";
import { currentQuotasOf } from "#contract/tenant-quotas.ts";
import type { MetadataRows, TopicRow } from "#contract/rows.ts";
import { isGroupPrincipal, managedPrincipalOf } from "#contract/users.ts";
import { type ControllerView, emptyView } from "../../controller/view.ts";
import type { ClusterControlOptions } from "../ports/cluster-control.ts";
import {
  type BrokerSpread,
  type ClusterOverview,
  type ClusterQuestions,
  type MirrorOverview,
  type MirrorSelection,
  type PendingDeletionsOverview,
  type SharedNodesOverview,
  type TenantStanding,
  type TieringOverview,
  type TopicOverview,
} from "../ports/cluster-overview.ts";
import { Census } from "./census.ts";
import { IdAclIndex } from "./id-acl-index.ts";
import { mirrorOverviewOf } from "./mirror-overview.ts";
import { overviewOf, tallyOf, topicHealthOf } from "./overview.ts";
import { pendingDeletionsOf } from "./pending-deletions.ts";
import { replicaBytesOf } from "./replica-bytes.ts";
import { tenantProblemsOf, tenantsOf, userNamespacesOf } from "./tenants.ts";

type InspectorOptions = Pick<ClusterControlOptions, "countsByNode" | "moves" | "generation">;

/** Answers the reconcilers' questions about one cluster. It runs in the controller's thread, and only when asked. */
export class Inspector implements ClusterQuestions {
  readonly #view: () => ControllerView;
  readonly storeUid: () => string;
  readonly #options: () => InspectorOptions;
  #census: Census | null = null;
  /** Topics whose partitions have changed since the census counted them. */
  readonly #uncounted = new Set<TopicId>();
  #heldPrefixes: ReadonlyMap<string, ReadonlySet<string>> | null = null;
  #areLimitsEnforced: boolean | null = null;
  /** Undefined: it must be read again. */
  #tiering: TieringOverview | null | undefined;
  #pendingDeletions: PendingDeletionsOverview | null = null;
  #spread: BrokerSpread | null = null;
  #awaitsRestore: boolean | null = null;
  #aclsByPrincipal: ReadonlyMap<string, readonly AclRow[]> | null = null;
  #idAcls: IdAclIndex | null = null;
  #userNamespaces: ReadonlySet<string> | null = null;

  constructor(view: () => ControllerView, storeUid: () => string = () => "", options = (): InspectorOptions => ({})) {
    this.#view = view;
    this.storeUid = storeUid;
    this.#options = options;
  }

  /** @param rows  of one commit; null: the whole state may be another one. */
  onChange(rows: MetadataRows | null): void {
    this.#spread = null;
    if (rows === null || (rows.restore ?? rows.backup) !== undefined) this.#awaitsRestore = null;
    if (rows === null || rows.brokers.length > 0 || rows.removedBrokers !== undefined) this.#areLimitsEnforced = null;
    if (rows === null || rows.security !== undefined) {
      this.#aclsByPrincipal = null;
      this.#userNamespaces = null;
      this.#heldPrefixes = null;
    }
    if (rows === null) this.#idAcls = null;
    if (rows?.security !== undefined) this.#idAcls?.update(rows.security);
    if (rows === null || rows.topics.length + rows.deletions.length > 0) this.#pendingDeletions = null;
    if (rows === null || affectsTiering(rows)) this.#tiering = undefined;
    if (rows === null) this.#census = null;
    if (rows === null || this.#census === null) return;
    for (const some of [rows.partitions, rows.topics, rows.deletions]) {
      for (const { topicId } of some) this.#uncounted.add(topicId);
    }
  }

  /** The controller has other backup options, which change its status without a commit. */
  onOptions(): void {
    this.#awaitsRestore = null;
  }

  answer<Name extends keyof ClusterQuestions>(
    question: Name,
    about: Parameters<ClusterQuestions[Name]>,
  ): ReturnType<ClusterQuestions[Name]> {
    return Reflect.apply(this[question], this, about);
  }

  overview(): ClusterOverview {
    return runAtOnce(this.overviewSteps());
  }

  *overviewSteps(): Generator<void, ClusterOverview> {
    const view = this.#view();
    if (this.#tiering === undefined) this.#tiering = view.tiering();
    this.#pendingDeletions ??= pendingDeletionsOf(view.topics());
    const cached = { tiering: this.#tiering, pendingDeletions: this.#pendingDeletions };
    return yield* overviewOf(view, this.#counted(view), cached, this.#options().moves?.balancing);
  }

  /** Partitions, users and ACLs: what the memory and the work of a controller grow with. */
  rowCount(): number {
    const view = this.#view();
    return this.#counted(view).partitionCount + view.security.users.size + view.security.acls.size;
  }

  awaitsRestore(): boolean {
    if (this.#awaitsRestore === null) {
      const phase = this.#view().standing().restore?.phase;
      this.#awaitsRestore = phase === "Pending" || phase === "Rejected";
    }
    return this.#awaitsRestore;
  }

  topic(name: string): TopicOverview {
    const view = this.#view();
    const row = view.topicNamed(name);
    this.#spread ??= spreadOf(view);
    const partitions = topicHealthOf(row === null ? [] : view.partitionsOf(row.topicId), view);
    return { row, partitions, brokers: this.#spread, awaitsRestore: this.awaitsRestore() };
  }

  sharedNodes(groups: readonly (readonly number[])[]): SharedNodesOverview {
    const view = this.#view();
    const census = this.#counted(view).sharedNodes(groups);
    return { crowded: tallyOf(census.crowded, view), evictionLimits: census.evictionLimits() };
  }

  replicaBytes(): ReadonlyMap<number, number> {
    return replicaBytesOf(this.#view());
  }

  topicRows(names: readonly string[]): readonly TopicRow[] {
    const view = this.#view();
    return names.flatMap((name) => view.topicNamed(name) ?? []);
  }

  ownedTopics(): readonly string[] {
    return [...this.#view().topics()].filter(({ owner }) => owner !== undefined).map(({ name }) => name);
  }

  mirror(selection: MirrorSelection | null): MirrorOverview {
    return mirrorOverviewOf(this.#view(), selection);
  }

  limitsGeneration(): number | undefined {
    return this.#options().generation;
  }

  tenantStanding(namespace: string): TenantStanding {
    const view = this.#view();
    this.#areLimitsEnforced ??= view.standing().brokers.every((broker) => can(broker, TENANT_LIMITS));
    this.#heldPrefixes ??= heldPrefixesOf(view);
    return { areLimitsEnforced: this.#areLimitsEnforced, heldPrefixes: [...(this.#heldPrefixes.get(namespace) ?? [])] };
  }

  tenants(): ReturnType<ClusterQuestions["tenants"]> {
    const view = this.#view();
    const tenants = tenantsOf(view, (this.#userNamespaces ??= userNamespacesOf(view)));
    return { tenants, problems: tenants.length === 0 ? new Map() : tenantProblemsOf(view, this.#counted(view)) };
  }

  registryBroker(): ReturnType<ClusterQuestions["registryBroker"]> {
    const view = this.#view();
    const topic = view.topicNamed(SCHEMAS_TOPIC);
    const leader = topic === null ? undefined : view.partitionsOf(topic.topicId)[0]?.leader;
    const live = view.standing().brokers.filter(({ isFenced }) => !isFenced);
    return (live.find(({ id }) => id === leader) ?? live[0])?.http ?? null;
  }

  user(name: string): CurrentUser {
    const { security, quotas } = this.#view();
    this.#aclsByPrincipal ??= Map.groupBy(security.acls.values(), ({ principal }) => principal);
    const idAcls = (this.#idAcls ??= new IdAclIndex(security.acls.values()));
    const own = this.#aclsByPrincipal.get(managedPrincipalOf(name)) ?? [];
    const acls = [...own, ...relatedIdAcls(own, (prefix) => idAcls.near(prefix))];
    return { row: security.users.get(name), acls, ...currentQuotasOf(quotas, name) };
  }

  unmanagedGroupAcls(): readonly AclRow[] {
    const { users, acls } = this.#view().security;
    // An older operator deletes a group's row without its ACLs.
    const stored = new Set(users.keys().map(managedPrincipalOf));
    const isManaged = (acl: AclRow): boolean => acl.isManaged === true && stored.has(acl.principal);
    return [...acls.values()].filter((acl) => isGroupPrincipal(acl.principal) && !isManaged(acl));
  }

  ownedUsers(): ReturnType<ClusterQuestions["ownedUsers"]> {
    const { users } = this.#view().security;
    return [...users.values()].flatMap(({ name, owner }) => (owner === undefined ? [] : [{ name, owner }]));
  }

  #counted(view: ControllerView): Census {
    const { brokers } = view.standing();
    const { countsByNode = true } = this.#options();
    if (this.#census === null || !this.#census.holdsFor(brokers, countsByNode)) {
      this.#census = new Census(brokers, countsByNode);
      for (const { topicId } of view.topics()) this.#uncounted.add(topicId);
    }
    for (const topicId of this.#uncounted) {
      // Rows count only once their topic is committed.
      this.#census.count(topicId, view.topic(topicId) === null ? [] : view.partitionsOf(topicId));
    }
    this.#uncounted.clear();
    return this.#census;
  }
}

/** Of a cluster that has no controller now. */
export const blankOverview = (condition: ControllerCondition): ClusterOverview =>
  runAtOnce(
    overviewOf(emptyView(condition), new Census([]), { tiering: null, pendingDeletions: pendingDeletionsOf([]) }),
  );

const affectsTiering = ({ topics, deletions, brokers, brokerConfigs, removedBrokers }: MetadataRows): boolean =>
  topics.length + deletions.length + brokers.length + brokerConfigs.length > 0 || removedBrokers !== undefined;

function heldPrefixesOf({ security }: ControllerView): Map<string, Set<string>> {
  const held = new Map<string, Set<string>>();
  for (const { condition } of security.users.values().flatMap(({ conditionalAcls = [] }) => conditionalAcls)) {
    if (condition?.prefix === undefined) continue;
    held.set(condition.namespace, (held.get(condition.namespace) ?? new Set<string>()).add(condition.prefix));
  }
  return held;
}

function spreadOf(view: ControllerView): BrokerSpread {
  const { brokers } = view.standing();
  const alive = brokers.filter(({ isFenced }) => !isFenced);
  const stores = new Set(brokers.map(({ objectStore }) => objectStore?.location));
  return {
    count: brokers.length,
    nodeCount: new Set(brokers.map(({ node }) => node)).size,
    areRacksKnown: alive.every(({ rack }) => rack !== null),
    areNodesKnown: alive.every(({ node }) => node !== undefined),
    hasObjectStore: stores.size === 1 && !stores.has(undefined),
  };
}
