import { AttemptSeries } from "#base/attempt-series.ts";
import type { CpuProfiler } from "#ports/cpu-profiler.ts";
import type { Clock } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Random } from "#base/random.ts";
import { TimeSlices } from "#base/time-slices.ts";
import type { BrokerConfig, BrokerConfigLayers, TopicConfig } from "#contract/config-values.ts";
import type { GroupConfig } from "#contract/group-config.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { BackupService } from "../backup/backup-service.ts";
import type { MetadataImage } from "../control/metadata-image.ts";
import type { ReceivedEvents } from "../control/received-events.ts";
import type { GroupCoordinator } from "../groups/coordinator.ts";
import { Deadlines } from "../replication/deadlines.ts";
import { DiskSpace } from "../quotas/disk-space.ts";
import { ClientQuotas } from "../quotas/client-quotas.ts";
import { DEFAULT_HEAP_BYTES, RequestMemory } from "../quotas/request-memory.ts";
import type { AccessControl } from "../security/access-control.ts";
import type { ShareCoordinator } from "../groups/share/coordinator/coordinator.ts";
import type { RemoteStateStore } from "../groups/share/coordinator/remote-state-store.ts";
import type { TransactionCoordinator } from "../transactions/coordinator.ts";
import type { ShareSessions } from "../groups/share/delivery/share-sessions.ts";
import type { LetterWriter } from "../groups/share/delivery/dead-letter-queue.ts";
import type { AskBroker } from "#protocol/question.ts";
import { AuditLog } from "../audit/audit-log.ts";
import { AutoCreator } from "./auto-create.ts";
import type { BrokerParts, HostedRegistry } from "./broker-parts.ts";
import { composeCoordinator } from "./compose-coordinator.ts";
import { composeShareSessions, composeShareStates, composeShareStore } from "./compose-shares.ts";
import { composeTransactions } from "./compose-transactions.ts";
import { ConsumerRacks } from "./consumer-racks.ts";
import type { ControllerCalls } from "./controller-calls.ts";
import type { EffectiveConfig } from "./effective-config.ts";
import { FetchModerator } from "../fetch-sessions/fetch-moderator.ts";
import { FetchSessions } from "../fetch-sessions/fetch-sessions.ts";
import { MetadataLimit } from "./metadata-limit.ts";
import { ProducerIds } from "./producer-ids.ts";
import { RecentlyCrashed } from "./recently-crashed.ts";
import type { Replicas } from "../replication/hosted-replica.ts";
import type { SetAsideRecords } from "../set-aside/set-aside-records.ts";

const MINUTE_MS = 60_000;

/** Creates the services that use the context, and whose code is loaded only if it is needed. */
interface OptionalServices {
  /** Omitted while the schema registry is off. */
  readonly newRegistry?: ((broker: BrokerContext) => HostedRegistry) | undefined;
  readonly loadLetterWriter: (broker: BrokerContext) => Promise<LetterWriter>;
}

/** Everything that a handler may use besides the request. */
export class BrokerContext {
  readonly brokerId: BrokerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly image: MetadataImage;
  readonly recentlyCrashed: RecentlyCrashed;
  readonly events: ReceivedEvents;
  readonly replicas: Replicas;
  readonly controller: ControllerCalls;
  readonly controllerHas: BrokerParts["controllerHas"];
  readonly ask: AskBroker;
  /** Null without an object store and a restore source. */
  readonly backup: BackupService | null;
  /** Undefined while the schema registry is off. */
  readonly registry: HostedRegistry | undefined;
  readonly setAside: SetAsideRecords | null;
  /** What clients may do; null: everything. */
  readonly access: AccessControl | null;
  /** See `BrokerParts.keepsFirstUser`. */
  readonly keepsFirstUser: boolean;
  readonly quotas: ClientQuotas;
  readonly space: DiskSpace;
  readonly memory: RequestMemory;
  /** Long work of all requests shares the event loop through these. */
  readonly slices: TimeSlices;
  readonly audit: AuditLog;
  readonly cpuProfiler: CpuProfiler | undefined;
  /** Time-outs of requests: thousands of them cost one timer. */
  readonly deadlines: Deadlines;
  readonly autoCreator: AutoCreator;
  readonly fetchSessions: FetchSessions;
  readonly fetchModerator: FetchModerator;
  readonly consumerRacks: ConsumerRacks;
  readonly groups: GroupCoordinator;
  readonly transactions: TransactionCoordinator;
  readonly producerIds: ProducerIds;
  /** What share groups have done, as far as this broker keeps it. */
  readonly shareStates: ShareCoordinator;
  /** The delivery state of share groups, on whichever broker coordinates it. */
  readonly shareStore: RemoteStateStore;
  readonly shareSessions: ShareSessions;
  /** Batches that were not acknowledged within their request's timeout. */
  produceTimeoutCount = 0;
  /** By the monotonic clock: no CPU profile starts before this time. */
  nextCpuProfileAtMs = 0;
  readonly #suspension: BrokerParts["suspension"];
  readonly #random: Random;
  #seriesPrefix: string | null = null;
  #seriesCount = 0;
  readonly #clusterId: () => string;
  readonly #config: EffectiveConfig;

  constructor(parts: BrokerParts, { newRegistry, loadLetterWriter }: OptionalServices) {
    this.brokerId = parts.brokerId;
    this.clock = parts.clock;
    this.logger = parts.logger;
    this.image = parts.image;
    this.recentlyCrashed = new RecentlyCrashed(parts.clock);
    this.events = parts.events;
    this.replicas = parts.replicas;
    this.controller = new MetadataLimit(parts.controller, parts.image, parts.stateMemory.pools.metadata);
    this.controllerHas = parts.controllerHas;
    this.ask = parts.ask;
    this.backup = parts.backup ?? null;
    this.setAside = parts.setAside ?? null;
    this.access = parts.access;
    this.cpuProfiler = parts.cpuProfiler;
    this.keepsFirstUser = parts.keepsFirstUser ?? false;
    const { image, stateMemory } = parts;
    this.quotas = new ClientQuotas(parts.clock, () => image.quotas, stateMemory.pools.quota_usage, image);
    this.slices = new TimeSlices(parts.clock);
    const { heapLimitBytes = DEFAULT_HEAP_BYTES, relieveMemory, slabs } = parts;
    this.memory = new RequestMemory(heapLimitBytes, relieveMemory && (() => this.slices.defer(relieveMemory)), slabs);
    this.audit = new AuditLog(parts.logger, () => this.config().auditLogEnable);
    this.#suspension = parts.suspension;
    this.#random = parts.random;
    this.#clusterId = parts.clusterId;
    this.#config = parts.config;
    this.space = new DiskSpace(parts, this.quotas, {
      me: parts.brokerId,
      look: parts.lookAtDisk ?? (async () => null),
      limitReservations: parts.limitReservations,
      freeBytesMin: () => this.config().logMinFreeBytes,
      others: () => parts.image.diskShortages,
      onChange: parts.onDiskShortage ?? (() => {}),
      onChecked: (result) => parts.onSpaceChecked?.(result),
    });
    this.deadlines = new Deadlines(parts.clock);
    this.autoCreator = new AutoCreator(this);
    this.producerIds = new ProducerIds(parts.controller);
    this.shareStore = composeShareStore(parts, { deadlines: this.deadlines, autoCreator: this.autoCreator });
    this.groups = composeCoordinator(parts, {
      deadlines: this.deadlines,
      config: this.#config,
      shareStore: this.shareStore,
    });
    this.transactions = composeTransactions(parts, {
      groups: this.groups,
      deadlines: this.deadlines,
      producerIds: this.producerIds,
    });
    this.shareStates = composeShareStates(parts, { deadlines: this.deadlines });
    const store = parts.shareStore ?? this.shareStore;
    this.shareSessions = composeShareSessions(parts, {
      deadlines: this.deadlines,
      store,
      loadLetterWriter: () => loadLetterWriter(this),
    });
    this.fetchSessions = new FetchSessions({
      clock: parts.clock,
      random: parts.random,
      memory: parts.stateMemory.pools.fetch_sessions,
      slots: () => this.config().fetchSessionSlots,
    });
    this.fetchModerator = new FetchModerator(parts.clock, parts.eventLoopDemand);
    this.consumerRacks = new ConsumerRacks(parts);
    this.registry = newRegistry?.(this);
  }

  /** The broker has suspended partitions, so clients should get their metadata from another broker. */
  get hasStaleMetadata(): boolean {
    return (this.#suspension?.count ?? 0) > 0;
  }

  /** "" until the broker was registered for the first time. */
  get clusterId(): string {
    return this.#clusterId();
  }

  /** Whether the cluster's settings allow consumer groups of KIP-848. */
  get servesConsumerGroups(): boolean {
    return this.config().groupCoordinatorRebalanceProtocols.includes("consumer");
  }

  /** Applies `offsets.retention.minutes`, unless retention is paused after a restore. */
  expireOffsets(): void {
    if (this.image.topicByName(OFFSETS_TOPIC)?.isRetentionPaused) return;
    // A mirror does not repeat an unchanged offset, so the retention of a topic's offsets starts at its promotion.
    const mirroredUntil = new Map(this.image.promotions.values().map(({ topicId, timeMs }) => [topicId, timeMs]));
    for (const { topicId, mirror } of this.image.topics()) {
      if (mirror !== undefined) mirroredUntil.set(topicId, Number.POSITIVE_INFINITY);
    }
    this.groups.expire(this.config().offsetsRetentionMinutes * MINUTE_MS, mirroredUntil);
  }

  newAttemptSeries(): AttemptSeries {
    this.#seriesPrefix ??= this.#random.id();
    return new AttemptSeries(`${this.#seriesPrefix}-${this.#seriesCount++}`);
  }

  /** An id for a member of a group whose client has not made one. */
  newMemberId(): string {
    return Buffer.from(this.#random.id(), "hex").toString("base64url");
  }

  /** This broker's effective configuration. */
  config(): BrokerConfig {
    return this.#config.ofBroker();
  }

  /** The effective configuration of a topic. */
  topicConfig(topic: TopicRow): TopicConfig {
    return this.#config.ofTopic(topic);
  }

  /** The effective configuration of a consumer group (KIP-848) or a share group. */
  groupConfig(groupId: string): GroupConfig {
    return this.#config.ofGroup(groupId);
  }

  /** The settings of one broker ("3"), or, with "", those of all brokers alone. */
  layersOf(broker: string): BrokerConfigLayers {
    return this.#config.layersOf(broker);
  }
}
