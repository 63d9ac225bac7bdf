import {
  brokerEpoch,
  brokerId,
  controllerEpoch,
  type Incarnation,
  leaderEpoch,
  partitionEpoch,
  partitionIndex,
  type StorageId,
  topicId,
} from "#base/ids.ts";
import { TENANT_LIMITS } from "#contract/abilities.ts";
import { changeConfig } from "#contract/change-config.ts";
import { NO_BROKER_CONFIG } from "#contract/config-values.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import type { BrokerStatus, ControllerCondition, ControllerStatus } from "#contract/controller-status.ts";
import { NO_GROUP_CONFIGS } from "#contract/group-settings.ts";
import { changeOfUser, removalOfUser } from "#contract/managed-user.ts";
import { NO_REPORT } from "#contract/mirror-report.ts";
import { NO_PROMOTIONS } from "#contract/mirror.ts";
import { currentQuotasOf } from "#contract/tenant-quotas.ts";
import { NO_QUOTAS, type Quotas, withQuotaRows } from "#contract/quotas.ts";
import type { MetadataRows, PartitionRow, TopicRow } from "#contract/rows.ts";
import { NO_SECURITY, type Security, type SecurityRows, withSecurityRows } from "#contract/security.ts";
import type { TieringStatus } from "#contract/tiering.ts";
import { withOwnership } from "../../../controller/machine/decide/topics-own-requested.ts";
import { usagesOf } from "../../../controller/machine/namespace-usage.ts";
import type { ControllerView } from "../../../controller/view.ts";
import type { AutomaticDemotion } from "#contract/demotion.ts";
import type { DeclarationResult, SchemaDeclaration } from "#contract/schema-declaration.ts";
import { PendingUpdate } from "../../inspection/pending-update.ts";
import { Inspector } from "../../inspection/inspector.ts";
import type {
  Breakdown,
  ClusterControl,
  ClusterControlOptions,
  ClusterControls,
  ClusterName,
  RecoverOutcome,
} from "../../ports/cluster-control.ts";
import type { ClusterUpdate, ClusterOverview, ClusterQuestions } from "../../ports/cluster-overview.ts";
import { limitRejection } from "./limit-rejection.ts";

export const idOf = (digit: string) => topicId(digit.repeat(32));

export const brokerWith = (id: number, different: Partial<BrokerStatus> = {}): BrokerStatus => ({
  id: brokerId(id),
  incarnation: `run-${id}` as Incarnation,
  epoch: brokerEpoch(1),
  endpoints: [],
  http: { host: "10.0.0.1", port: 8081 },
  rack: null,
  abilities: [TENANT_LIMITS],
  isFenced: false,
  isShuttingDown: false,
  storageId: `disk-${id}` as StorageId,
  sessionAgeMs: 100,
  leads: 0,
  assigned: 0,
  unconfirmed: 0,
  isDraining: false,
  ...different,
});

export const SLOW_DISK: AutomaticDemotion = {
  reason: "SlowDisk",
  waitMs: 2100,
  peers: [],
  sinceMs: 0,
  probationMs: 60_000,
};

export const partitionWith = (different: Partial<PartitionRow> = {}): PartitionRow => ({
  topicId: idOf("a"),
  partition: partitionIndex(0),
  replicas: [0, 1, 2].map(brokerId),
  adding: [],
  removing: [],
  removed: [],
  leader: brokerId(0),
  leaderEpoch: leaderEpoch(1),
  partitionEpoch: partitionEpoch(1),
  isr: [0, 1, 2].map(brokerId),
  elr: [],
  lost: [],
  minIsr: 2,
  synced: false,
  ...different,
});

export const topicWith = (different: Partial<TopicRow> = {}): TopicRow => ({
  topicId: idOf("a"),
  name: "orders",
  config: {},
  partitionCount: 1,
  ...different,
});

/** Of a cluster whose topic orders is tiered. */
export const tieringWith = (different: Partial<TieringStatus> = {}): TieringStatus => ({
  location: "s3://history/kafka",
  unavailable: null,
  failures: [],
  tieredTopicCount: 1,
  tieredTopics: ["orders"],
  skippedTopicCount: 0,
  skippedTopics: [],
  waitingPartitionCount: 0,
  waitingPartitions: [],
  purgingTopicCount: 0,
  ...different,
});

export const statusWith = (different: Partial<ControllerStatus> = {}): ControllerStatus => ({
  clusterId: "c1",
  condition: "active",
  reason: null,
  problem: null,
  version: { controllerEpoch: controllerEpoch(1), sequence: 1 },
  uncleanElections: 0,
  brokers: [0, 1, 2].map((id) => brokerWith(id)),
  topics: [],
  partitions: [],
  deletions: [],
  reassignments: [],
  brokerConfigs: [],
  ...different,
});

export function viewWith(
  status: ControllerStatus,
  { security = NO_SECURITY, quotas = NO_QUOTAS, promotions = NO_PROMOTIONS, mirrorReport = NO_REPORT } = {},
): ControllerView {
  const { topics, partitions, deletions, reassignments, ...standing } = status;
  return {
    standing: () => standing,
    topicCount: topics.length,
    deletionCount: deletions.length,
    tiering: () => standing.tiering ?? null,
    tenantStorage: () => new Map(),
    topics: () => topics,
    topic: (id) => topics.find((row) => row.topicId === id) ?? null,
    topicNamed: (name) => topics.find((row) => row.name === name) ?? null,
    partitionsOf: (id) => partitions.filter((row) => row.topicId === id),
    defaultPartitionCount: () => 1,
    broker: (broker) => status.brokers.find(({ id }) => id === broker) ?? null,
    isUp: (broker) => status.brokers.some(({ id, isFenced }) => id === broker && !isFenced),
    partitionBytes: () => 0,
    tenantThrottleMs: () => new Map(),
    waitOf: (row) => {
      const { waitingFor = [], waitReason = "EligibleReplicaDown" } = partitions.find((one) => one === row) ?? {};
      return { brokers: waitingFor, reason: waitReason };
    },
    reassignments: () => reassignments,
    stallsOf: (rows) => (rows.length === 0 ? [] : (status.stalledMoves ?? [])),
    security,
    quotas,
    promotions,
    mirrorReport: () => mirrorReport,
    groupConfigs: NO_GROUP_CONFIGS,
    tenancy: null,
    get usages() {
      return usagesOf(topics);
    },
  };
}

/** Of a cluster with the topic orders. */
export const overviewWith = (different: Partial<ControllerStatus>): ClusterOverview =>
  new Inspector(() => viewWith(statusWith({ topics: [topicWith()], ...different }))).overview();

/** The rows that only one of the two has. */
function rowsBetween(before: ControllerStatus, after: ControllerStatus): MetadataRows {
  const changed = <Row>(a: readonly Row[], b: readonly Row[]): Row[] => [
    ...a.filter((row) => !b.includes(row)),
    ...b.filter((row) => !a.includes(row)),
  ];
  return {
    brokers: changed(before.brokers, after.brokers),
    topics: changed(before.topics, after.topics),
    partitions: changed(before.partitions, after.partitions),
    deletions: [],
    brokerConfigs: [],
  };
}

/** A cluster's controller that does as it is told, and remembers what that was. */
export class FakeControl implements ClusterControl {
  readonly cluster: ClusterName;
  promotions = NO_PROMOTIONS;
  mirrorReport = NO_REPORT;
  /** Replaces these parts of the view. */
  tenantFacts: Partial<Pick<ControllerView, "tenantStorage" | "tenantThrottleMs" | "groupConfigs">> = {};
  readonly requests: AdminRequest[] = [];
  readonly suspected: number[] = [];
  readonly recovered: number[] = [];
  readonly declarations: SchemaDeclaration[] = [];
  /** The brokers' response to a Schema. */
  registry = async ({ versions }: SchemaDeclaration): Promise<DeclarationResult> => ({
    versions: versions.map((_, index) => ({ version: index + 1, id: index + 11 })),
    level: "BACKWARD",
    problem: null,
  });
  options: ClusterControlOptions;
  /** Answers instead of its own, by kind of request. */
  readonly answers = new Map<string, AdminResponse>();
  #status: ControllerStatus = statusWith({ condition: "starting", brokers: [] });
  #security: Security = NO_SECURITY;
  #quotas: Quotas = NO_QUOTAS;
  hasStarted = true;
  breakdown: Breakdown | null = null;
  /** Another one stands for restored MetadataShards. */
  storeUid = "root-1";
  readonly #inspector = new Inspector(
    () => this.#view(),
    () => this.storeUid,
    () => this.options,
  );
  #listeners = new Set<(clusterUpdate: ClusterUpdate) => void>();
  #nextId = 10;

  constructor(cluster: ClusterName, options: ClusterControlOptions) {
    this.cluster = cluster;
    this.options = options;
  }

  set(different: Partial<ControllerStatus>, also: Partial<MetadataRows> = {}): void {
    const before = this.#status;
    this.#status = { ...before, ...different };
    const rows = before.condition === this.condition ? { ...rowsBetween(before, this.#status), ...also } : null;
    const clusterUpdate = new PendingUpdate();
    clusterUpdate.add(rows);
    this.#inspector.onChange(rows);
    for (const listener of this.#listeners) listener(clusterUpdate.toUpdate(this.#view()));
  }

  get condition(): ControllerCondition {
    return this.#status.condition;
  }

  async overview(): Promise<ClusterOverview> {
    return this.#inspector.overview();
  }

  async read<Name extends keyof ClusterQuestions>(question: Name, ...about: Parameters<ClusterQuestions[Name]>) {
    return this.condition === "active" ? this.#inspector.answer(question, about) : null;
  }

  #view(): ControllerView {
    const view = viewWith(this.#status, {
      security: this.#security,
      quotas: this.#quotas,
      promotions: this.promotions,
      mirrorReport: this.mirrorReport,
    });
    return Object.assign(view, this.tenantFacts, { tenancy: this.options.tenancy ?? null });
  }

  status(): ControllerStatus {
    return this.#status;
  }

  security(): Security {
    return this.#security;
  }

  quotas(): Quotas {
    return this.#quotas;
  }

  /** As a tool would, or the controller. */
  changeSecurity(rows: Partial<SecurityRows>): void {
    const security = { decoyKey: "decoys", users: [], acls: [], ...rows };
    this.#security = withSecurityRows(this.#security, security);
    this.set({}, { security });
  }

  admin(request: AdminRequest): Promise<AdminResponse> {
    this.requests.push(request);
    const answer = this.answers.get(request.kind);
    return Promise.resolve(answer ?? this.#decide(request));
  }

  declareSchema(declaration: SchemaDeclaration): Promise<DeclarationResult> {
    this.declarations.push(declaration);
    return this.registry(declaration);
  }

  suspect(broker: number): void {
    this.suspected.push(broker);
  }

  recover(epoch: number): Promise<RecoverOutcome> {
    this.recovered.push(epoch);
    return Promise.resolve({ kind: "recovered" });
  }

  subscribe(listener: (clusterUpdate: ClusterUpdate) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #decide(request: AdminRequest): AdminResponse {
    const fine = { errorCode: 0, errorMessage: null };
    const { topics } = this.#status;
    const rejection = limitRejection(this.#status, { request, tenancy: this.options.tenancy ?? null });
    if (rejection !== null) return rejection;
    switch (request.kind) {
      case "createTopics":
        return { kind: "createTopics", topics: request.topics.map((topic) => ({ ...this.#create(topic), ...fine })) };
      case "deleteTopics":
        return this.#delete(request);
      case "ownTopics": {
        const owners = new Map(request.topics.map((one) => [one.topicId, one]));
        const owned = topics.map((row): TopicRow => {
          const asked = owners.get(row.topicId);
          return asked === undefined ? row : withOwnership(row, asked, [NO_BROKER_CONFIG]);
        });
        this.set({ topics: owned });
        return { kind: "ownTopics", topics: request.topics.map((one) => ({ topicId: one.topicId, ...fine })) };
      }
      case "alterConfigs":
        for (const resource of request.resources) this.#configure(resource);
        return {
          kind: "alterConfigs",
          resources: request.resources.map(({ kind, name }) => ({ kind, name, ...fine })),
        };
      case "createPartitions":
        return this.#grow(request);
      case "electLeaders":
      case "allocateProducerIds":
      case "alterReassignments":
      case "createAcls":
      case "deleteAcls":
      case "alterQuotas":
        return constantAnswer(request);
      case "listReassignments":
        return { kind: "listReassignments", reassignments: this.#status.reassignments };
      case "demoteBroker":
        return { kind: "demoteBroker", ...fine };
      case "drainBroker":
        return { kind: "drainBroker", assigned: 0, unconfirmed: 0, ...fine };
      case "rebalance":
      case "setReplicationFactor":
        return { kind: request.kind, remaining: 0, ...fine };
      case "removeBroker":
        return { kind: "removeBroker", ...fine };
      case "alterUsers":
        return this.#alterUsers(request);
      case "manageUser":
      case "removeManagedUser":
        return this.#manage(request);
      case "skipDamaged":
      case "skipStoreCheck":
        throw new Error("the operator skips no records");
      case "offerRestore":
      case "restoreTopic":
      case "alterMirror":
      case "describeBackup":
      case "mirrorReports":
      case "describeBalancing":
      case "planReassignments":
        throw new Error("only brokers send this request");
      case "resumeRetention":
        return this.#resumeRetention();
      case "setRacks":
        return this.#setRacks(request);
    }
  }

  #delete(request: Extract<AdminRequest, { kind: "deleteTopics" }>): AdminResponse {
    const ids = request.topics.map((one) => one.topicId);
    this.set({
      topics: this.#status.topics.filter((row) => !ids.includes(row.topicId)),
      partitions: this.#status.partitions.filter((row) => !ids.includes(row.topicId)),
    });
    const fine = { errorCode: 0, errorMessage: null };
    const topics = request.topics.map((one) => ({ name: one.name, topicId: one.topicId!, ...fine }));
    return { kind: "deleteTopics", topics };
  }

  #grow(request: Extract<AdminRequest, { kind: "createPartitions" }>): AdminResponse {
    this.set({
      topics: this.#status.topics.map((row) => {
        const grown = request.topics.find(({ name }) => name === row.name);
        return grown === undefined ? row : { ...row, partitionCount: grown.totalCount };
      }),
    });
    return {
      kind: "createPartitions",
      topics: request.topics.map(({ name }) => ({ name, errorCode: 0, errorMessage: null })),
    };
  }

  #resumeRetention(): AdminResponse {
    const { restore, topics } = this.#status;
    this.set({
      topics: topics.map(({ isRetentionPaused: _, ...row }) => row),
      ...(restore && { restore: { ...restore, pausedTopicCount: 0, pausedTopics: [] } }),
    });
    return { kind: "resumeRetention", topics: restore?.pausedTopics ?? [], errorCode: 0, errorMessage: null };
  }

  #setRacks(request: Extract<AdminRequest, { kind: "setRacks" }>): AdminResponse {
    const racks = new Map(request.racks.map(({ broker, ...location }) => [broker, location]));
    const moved = (broker: BrokerStatus): BrokerStatus => {
      const { node: _, ...rest } = broker;
      return racks.has(broker.id) ? { ...rest, ...racks.get(broker.id) } : broker;
    };
    this.set({ brokers: this.#status.brokers.map(moved) });
    return { kind: "setRacks", errorCode: 0, errorMessage: null };
  }

  #alterUsers({ changes }: Extract<AdminRequest, { kind: "alterUsers" }>): AdminResponse {
    for (const { user: name, mechanism, verifier } of changes) {
      const { [mechanism]: _, ...others } = this.#security.users.get(name)?.verifiers ?? {};
      this.changeSecurity({
        users: [{ name, verifiers: verifier === null ? others : { ...others, [mechanism]: verifier } }],
      });
    }
    return { kind: "alterUsers", changes: changes.map(() => ({ errorCode: 0, errorMessage: null })) };
  }

  #manage(request: Extract<AdminRequest, { kind: "manageUser" | "removeManagedUser" }>): AdminResponse {
    const fine = { errorCode: 0, errorMessage: null };
    const name = request.kind === "manageUser" ? request.user.name : request.name;
    const { users, acls } = this.#security;
    const held = { row: users.get(name), acls: [...acls.values()], ...currentQuotasOf(this.#quotas, name) };
    const isRemoval = request.kind === "removeManagedUser";
    const change = isRemoval ? removalOfUser(name, held) : changeOfUser(held, request.user, request.nowMs);
    this.#quotas = withQuotaRows(this.#quotas, change?.quotas ?? []);
    if (change !== null) this.changeSecurity(change.security ?? {});
    if (isRemoval) return { kind: "removeManagedUser", ...fine };
    return { kind: "manageUser", ...fine, isNew: !users.has(name), hasChanged: change !== null };
  }

  #create({
    name,
    partitionCount,
    replicationFactor,
    config,
    owner,
  }: Extract<AdminRequest, { kind: "createTopics" }>["topics"][number]) {
    const id = topicId(String(this.#nextId++).padStart(32, "0"));
    const count = Math.max(1, partitionCount);
    const row: TopicRow = {
      topicId: id,
      name,
      config,
      partitionCount: count,
      ...(owner === undefined ? {} : { owner, madeIn: owner.namespace }),
    };
    const partitions = Array.from({ length: count }, (_, partition) =>
      partitionWith({ topicId: id, partition: partitionIndex(partition) }),
    );
    this.set({ topics: [...this.#status.topics, row], partitions: [...this.#status.partitions, ...partitions] });
    return { name, topicId: id, partitionCount: count, replicationFactor, config };
  }

  #configure({ kind, name, changes }: Extract<AdminRequest, { kind: "alterConfigs" }>["resources"][number]): void {
    if (kind === "group") return;
    const change = (config: Readonly<Record<string, string>>) => {
      const outcome = changeConfig(config, changes, { kind, name });
      return outcome.kind === "changed" ? outcome.config : config;
    };
    if (kind === "topic") {
      this.set({
        topics: this.#status.topics.map((row) => (row.name === name ? { ...row, config: change(row.config) } : row)),
      });
      return;
    }
    const present = this.#status.brokerConfigs.find(({ broker }) => broker === name)?.config ?? {};
    const others = this.#status.brokerConfigs.filter(({ broker }) => broker !== name);
    this.set({ brokerConfigs: [...others, { broker: name, config: change(present) }] });
  }
}

export class FakeControls implements ClusterControls {
  readonly controls = new Map<string, FakeControl>();
  isMemoryShort = false;
  settled = (): Promise<void> => Promise.resolve();

  ensure(cluster: ClusterName, options: ClusterControlOptions): FakeControl {
    const key = `${cluster.namespace}/${cluster.name}`;
    const known = this.controls.get(key);
    if (known !== undefined) {
      known.options = options;
      return known;
    }
    const control = new FakeControl(cluster, options);
    this.controls.set(key, control);
    return control;
  }

  get({ namespace, name }: ClusterName): FakeControl | null {
    return this.controls.get(`${namespace}/${name}`) ?? null;
  }

  release({ namespace, name }: ClusterName): Promise<void> {
    this.controls.delete(`${namespace}/${name}`);
    return Promise.resolve();
  }
}

type Unheeded = Extract<
  AdminRequest,
  {
    kind: "electLeaders" | "allocateProducerIds" | "alterReassignments" | "createAcls" | "deleteAcls" | "alterQuotas";
  }
>;

/** Answers of a controller on which nothing changes. */
function constantAnswer(request: Unheeded): AdminResponse {
  const fine = { errorCode: 0, errorMessage: null };
  if (request.kind === "electLeaders") return { kind: "electLeaders", partitions: [] };
  if (request.kind === "allocateProducerIds") return { kind: "allocateProducerIds", first: 0, count: 1 };
  if (request.kind === "alterReassignments") return { kind: "alterReassignments", partitions: [] };
  if (request.kind === "alterQuotas") return { kind: "alterQuotas", changes: request.changes.map(() => fine) };
  if (request.kind === "createAcls") return { kind: "createAcls", acls: request.acls.map(() => fine) };
  return { kind: "deleteAcls", filters: request.filters.map(() => ({ ...fine, deleted: [] })) };
}
