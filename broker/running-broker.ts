import type { RemoteServicesHost } from "./remote-services.ts";
import type { RemoteLayer } from "./remote/remote-layer.ts";
import { Scrubber } from "./scrub/scrubber.ts";
import { addSyncMetrics } from "./http/sync-metrics.ts";
import { addWalMetrics } from "./http/wal-metrics.ts";
import { addScrubMetrics } from "./http/scrub-metrics.ts";
import { type Incarnation, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Metrics } from "#base/metrics.ts";
import { effectiveBrokerConfig, followerThrottledRate } from "#contract/config-values.ts";
import type { PartitionName } from "#contract/control.ts";
import { isCoordinatorTopic } from "#contract/internal-topics.ts";
import type { MetadataRows } from "#contract/rows.ts";
import type { Compactor } from "#ports/compactor.ts";
import { replaceFile, undisturbed } from "#ports/disk.ts";
import type { AskBroker, Asked } from "#protocol/question.ts";
import type { BackupService } from "./backup/backup-service.ts";
import type { BrokerPorts, BrokerSetup } from "./broker-setup.ts";
import { StateMemory } from "./client-state/state-memory.ts";
import type { ControlSession } from "./control/control-session.ts";
import type { MetadataFile } from "./control/metadata-file.ts";
import type { MetadataImage } from "./control/metadata-image.ts";
import { GroupLagWatch } from "./lag/group-lag-watch.ts";
import type { BrokerParts, HostedRegistry } from "./context/broker-parts.ts";
import { BrokerContext } from "./context/context.ts";
import { coordinatorService } from "./context/coordinator-service.ts";
import { EffectiveConfig } from "./context/effective-config.ts";
import { addFetchSessionMetrics } from "./fetch-sessions/fetch-sessions.ts";
import type { LetterWriter } from "./groups/share/delivery/dead-letter-queue.ts";
import { addDeadLetterMetrics, addShareMetrics } from "./groups/share/delivery/share-counts.ts";
import { addCleanerMetrics } from "./http/cleaner-metrics.ts";
import { addDamageMetrics } from "./http/damage-metrics.ts";
import { addGroupMetrics } from "./http/group-metrics.ts";
import { addMirrorMetrics } from "./http/mirror-metrics.ts";
import { addOutageMetrics } from "./http/outage-metrics.ts";
import { addReplicaMetrics } from "./http/replica-metrics.ts";
import { addStableOffsetMetrics } from "./http/stable-offset-metrics.ts";
import { addTransactionMetrics } from "./http/transaction-metrics.ts";
import { clientBytesOf, LoadReporter } from "./load/load-reporter.ts";
import { earlierLogConfigs, logConfigOf } from "./log-manager/log-config-of.ts";
import { LogFolders } from "./log-manager/log-folders.ts";
import { StalledPartitions } from "./outage/stalled-partitions.ts";
import { Suspension } from "./outage/suspension.ts";
import { Peers } from "./peers/peers.ts";
import { RepairService } from "./repair/repair-service.ts";
import { LogCleaner } from "./replication/cleanup/log-cleaner.ts";
import { copiesOf } from "./replication/mirror/lag-reporter.ts";
import { addRackMetrics } from "./replication/rack-traffic.ts";
import { ReplicaManager } from "./replication/replica-manager.ts";
import { AccessControl } from "./security/access-control.ts";
import { Authentication, namingOf } from "./security/authentication.ts";
import { OAUTH_KEYS_FILE } from "./security/oauth/stored-keys.ts";
import { addOauthMetrics } from "./security/oauth/token-issuers.ts";
import { KafkaServer } from "./server/kafka-server.ts";
import { addSetAsideMetrics } from "./set-aside/set-aside-metrics.ts";
import { SetAsideRecords } from "./set-aside/set-aside-records.ts";
import { Scheduler } from "./tasks/scheduler.ts";
import { Services } from "./tasks/services.ts";
import { SegmentCleaner } from "./storage/compaction/segment-cleaner.ts";
import { walLimitsFor } from "./storage/wal/wal-limits.ts";
import { DataFolder } from "./storage/directory/data-folder.ts";
import type { TieringService } from "./tiering/tiering-service.ts";
import { replicaLagOf } from "./waits/replica-lag.ts";
import { addWaitMetrics } from "./waits/wait-metrics.ts";
import { WaitReporter } from "./waits/wait-reporter.ts";

/** The components that exist before the data directory is recovered. */
export interface BrokerBase {
  readonly ports: BrokerPorts;
  readonly setup: BrokerSetup;
  readonly incarnation: Incarnation;
  readonly image: MetadataImage;
  readonly metadata: MetadataFile;
  readonly session: ControlSession;
  readonly metrics: Metrics;
  /** For warnings that clients and other brokers can cause. */
  readonly peerLogger: Logger;
  onStorageFailure(error: unknown): void;
  /** Called when a request fails with an internal error. */
  onBug(error: unknown): void;
}

interface Recovered {
  readonly earlierRows: MetadataRows | null;
  readonly newRemote: BrokerPorts["newRemoteServices"];
  readonly newRegistry: NewRegistry | undefined;
}

type NewRegistry = (broker: BrokerContext, memory: StateMemory) => HostedRegistry;

/** Undefined while the schema registry is off: none of its code is loaded then. */
async function loadRegistry({ ports, setup, onBug }: BrokerBase): Promise<NewRegistry | undefined> {
  if (!effectiveBrokerConfig({ broker: {}, cluster: {}, static: setup.config }).schemaRegistryEnable) return undefined;
  const Service = ports.RegistryService ?? (await import("./registry/registry-service.ts")).RegistryService;
  const worker = ports.schemaWorker ?? (await import("#schemas/jobs.ts")).inlineSchemaWorker;
  return (broker, { pools }) => new Service({ broker, worker, memory: pools.schemas, onBug });
}

async function loadLetterWriter({ ports, onBug }: BrokerBase, broker: BrokerContext): Promise<LetterWriter> {
  const Writer = ports.DeadLetterWriter ?? (await import("./dead-letters/dead-letter-writer.ts")).DeadLetterWriter;
  return new Writer(broker, onBug);
}

/** The components of a broker that exist from the recovery of its data directory until shutdown. */
export class RunningBroker {
  readonly folder: DataFolder;
  /**
   * The metadata that the broker's previous process stored, with only this broker's partitions. Null if none was
   * stored, and after the first registration.
   */
  earlierRows: MetadataRows | null;
  readonly replicas: ReplicaManager;
  readonly stalled: StalledPartitions;
  readonly suspension: Suspension;
  readonly repair: RepairService;
  readonly setAside: SetAsideRecords;
  readonly context: BrokerContext;
  /** Null if no listener authenticates clients. */
  readonly authentication: Authentication | null;
  readonly server: KafkaServer;
  readonly peers: Peers;
  readonly lag: GroupLagWatch;
  readonly load: LoadReporter;
  readonly waits: WaitReporter;
  readonly services: Services;
  /** Null without an object store. */
  readonly tiering: TieringService | null;
  /** Both are null without an object store and a restore source. */
  readonly remote: RemoteLayer | null;
  readonly backup: BackupService | null;
  /** Partitions that have lost records or their directory. Every registration reports them to the controller. */
  damaged: readonly PartitionName[] = [];
  /** Those of `damaged` that have only a tear. */
  torn: readonly PartitionName[] = [];
  readonly #base: BrokerBase;
  readonly #wal: LogFolders["wal"];
  readonly #config: EffectiveConfig;
  readonly #memory: StateMemory;
  readonly #scheduler: Scheduler;
  /** Stops when a shutdown begins. Only the replicas' tasks continue, until the logs are closed. */
  readonly #tasks: Scheduler;

  /**
   * Opens the data directory and recovers every log.
   * @throws TidemarkError FOLDER_OF_ANOTHER_CLUSTER, LOG_CORRUPT, DISK_FULL, DISK_FAILED
   */
  static async recover(base: BrokerBase): Promise<RunningBroker> {
    const { disk, random, logger } = base.ports;
    const { clusterId, brokerId, host, dataFolder: path } = base.setup;
    const folder = await DataFolder.open({ disk, random, logger, clusterId, brokerId, host, path });
    const earlier = await base.metadata.load(logger);
    const partitions = earlier?.partitions.filter(({ replicas }) => replicas.includes(brokerId)) ?? [];
    const hasStore = base.ports.objectStore !== undefined || base.ports.restore !== undefined;
    const newRemote = hasStore
      ? (base.ports.newRemoteServices ?? (await import("./remote-services.ts")).newRemoteServices)
      : undefined;
    const earlierRows = earlier && { ...earlier, partitions };
    const broker = new RunningBroker(base, folder, { earlierRows, newRemote, newRegistry: await loadRegistry(base) });
    await broker.setAside.load();
    await undisturbed(disk, () => broker.replicas.recover());
    folder.noteIncomplete(broker.#missingPartitions());
    broker.damaged = folder.unreported;
    broker.torn = folder.torn;
    // The stored configuration is lost, so any topic may have `flush.messages=1`: sync every log.
    if (base.metadata.wasDamaged) for (const { log } of broker.replicas.replicas()) await log.flush();
    await broker.authentication?.issuers.load();
    await folder.begin(base.incarnation);
    return broker;
  }

  private constructor(base: BrokerBase, folder: DataFolder, { earlierRows, newRemote, newRegistry }: Recovered) {
    const { ports, setup, image, session, metrics, onBug } = base;
    const { clock, logger } = ports;
    this.#base = base;
    this.#scheduler = new Scheduler(clock);
    this.#tasks = this.#scheduler.child();
    this.folder = folder;
    this.earlierRows = earlierRows;
    this.#config = new EffectiveConfig(setup.brokerId, image, setup.config);
    const { heapLimitBytes = Number.POSITIVE_INFINITY } = setup;
    this.#memory = new StateMemory(ports, heapLimitBytes);
    this.#memory.addMetrics(metrics);
    this.setAside = this.#newSetAside();
    const logs = new LogFolders({ ...ports, setAside: this.setAside }, folder, {
      // Recovery may skip an unidentifiable directory only if the stored metadata reveals which partition is missing.
      mayLeaveOut: earlierRows !== null,
      verifiesAllReads: this.#config.ofBroker().logVerifyAllReadsEnable,
      onFailure: (path, error) => this.replicas.onFolderFailure(path, error),
      walLimits: walLimitsFor(heapLimitBytes),
    });
    this.#wal = logs.wal;
    const services = newRemote?.(this.#remoteHost());
    this.remote = services?.remote ?? null;
    this.tiering = services?.tiering ?? null;
    this.backup = services?.backup ?? null;
    const replicas = this.#replicaManager(logs);
    this.replicas = replicas;
    const copies = { quarantine: logs.quarantine, stranded: this.setAside.pending };
    this.repair = new RepairService(ports, { ...copies, tasks: this.#tasks, replicas, cluster: image, onBug });
    this.stalled = new StalledPartitions({ logger, session, replicas: () => replicas.replicas() });
    this.suspension = this.#newSuspension();
    this.#addReplicaMetrics();
    const parts = this.#contextParts();
    this.context = new BrokerContext(parts, {
      newRegistry: newRegistry && ((broker) => newRegistry(broker, this.#memory)),
      loadLetterWriter: (broker) => loadLetterWriter(base, broker),
    });
    for (const part of [this.context.quotas, this.context.space, this.context.memory]) part.addMetrics(metrics);
    addFetchSessionMetrics(metrics, this.context.fetchSessions);
    addRackMetrics(metrics, { fetch: this.context.consumerRacks.traffic, replication: replicas.rackTraffic });
    addShareMetrics(metrics, this.context.shareSessions);
    addDeadLetterMetrics(metrics, this.context.shareSessions.table.deadLetters);
    this.authentication = this.#newAuthentication();
    this.server = new KafkaServer(
      { clock, logger: base.peerLogger },
      { broker: this.context, metrics, onBug, ...(this.authentication && { authentication: this.authentication }) },
    );
    this.peers = new Peers(ports.network, { broker: this.context, onBug });
    this.lag = new GroupLagWatch(this.context);
    addGroupMetrics(metrics, () => this.lag.lags);
    addTransactionMetrics(metrics, this.context.transactions);
    this.load = this.#newLoadReporter();
    this.waits = this.#newWaitReporter(logs);
    this.services = this.#newServices(logs);
  }

  /**
   * Whether inter-broker and controller connections may use plaintext (`security.inter.broker.protocol`). Until the
   * controller has sent metadata, the setting that the previous process stored applies. If the stored setting is
   * damaged, plaintext is rejected.
   */
  get allowsPlaintext(): boolean {
    const { image, setup, metadata } = this.#base;
    if (image.version !== null) return !this.#config.ofBroker().isPlaintextRefused;
    const stored = this.folder.isPlaintextRefused;
    if (stored === true || (stored === null && metadata.wasDamaged)) return false;
    const cluster = this.earlierRows?.brokerConfigs.find(({ broker }) => broker === "")?.config ?? {};
    return !effectiveBrokerConfig({ broker: {}, cluster, static: setup.config }).isPlaintextRefused;
  }

  /** Stops every service and task at once. Never throws, because the I/O error marker must still be written. */
  fail(): void {
    this.#scheduler.stop();
    try {
      this.services.stop();
    } catch {
      // The failure may have left a service inconsistent. The process exits with the original error.
    }
  }

  /** Services stop in reverse order, so connections are the first to be closed. */
  #newServices({ backgroundSync, syncDelays, wal }: LogFolders): Services {
    const { replicas, context, peers } = this;
    const { ports, metrics } = this.#base;
    const { clock, disk } = ports;
    addSyncMetrics(metrics, () => backgroundSync.oldestAgeMs(clock.monotonic()), syncDelays);
    const onCommitted = addWalMetrics(metrics, wal);
    const issuers = this.authentication?.issuers ?? null;
    const cleaner = this.#logCleaner();
    addCleanerMetrics(metrics, cleaner.figures, ...(this.tiering === null ? [] : [this.tiering.cleanerFigures]));
    const scrubber = this.#newScrubber();
    addScrubMetrics(metrics, { figures: scrubber.figures, nowMs: () => clock.now() });
    return new Services([
      issuers && { start: () => issuers.start(), stop: () => void issuers.stop(), close: () => issuers.stop() },
      // These two close after the replicas: a repair ends with its log, and a removal may still set records aside.
      this.repair,
      this.setAside,
      {
        start: () =>
          wal.start({ isEnabled: () => context.config().logWalEnable, onCommitted, onBug: this.#base.onBug }),
        close: () => wal.close(),
      },
      { start: () => replicas.start(), close: () => undisturbed(disk, () => replicas.stop(), { isShutdown: true }) },
      {
        start: () => backgroundSync.start(clock, () => context.config().logUnsyncedAgeMsMax),
        stop: () => backgroundSync.stop(),
      },
      this.load,
      cleaner,
      scrubber,
      // Free space is monitored only if the disk reports it.
      disk.space === undefined ? null : { start: () => void context.space.start(), stop: () => context.space.stop() },
      coordinatorService(context, this.#tasks),
      context.registry ?? null,
      this.remote,
      this.tiering,
      this.backup,
      this.#tasks,
      this.server,
      {
        onRows: ({ brokers, partitions }) => {
          if (brokers.length > 0) peers.refresh();
          peers.onPartitions(partitions);
        },
        stop: () => peers.stop(),
      },
    ]);
  }

  #contextParts(): BrokerParts {
    const { replicas } = this;
    const { ports, setup, image, session } = this.#base;
    const { clock, random, logger } = ports;
    return {
      brokerId: setup.brokerId,
      clusterId: () => session.clusterId,
      clock,
      random,
      logger,
      image,
      events: session.events,
      replicas,
      suspension: this.suspension,
      controller: session,
      controllerHas: (feature) => session.controllerHas(feature),
      config: this.#config,
      stateMemory: this.#memory,
      backup: this.backup,
      setAside: this.setAside,
      ask: this.#ask,
      access: this.#accessControl(),
      lookAtDisk: async () => (await ports.disk.space?.()) ?? null,
      limitReservations: ports.disk.limitReservations?.bind(ports.disk),
      onDiskShortage: () => session.hurryHeartbeat(),
      onSpaceChecked: (result) => {
        replicas.onSpaceChecked(result);
        this.#wal.onSpaceChecked({ isShort: result.isShort, spareBytes: result.copyBytesMax });
      },
      keepsFirstUser: (setup.security?.logins.size ?? 0) > 0,
      heapLimitBytes: setup.heapLimitBytes,
      relieveMemory: ports.relieveMemory,
      eventLoopDemand: ports.eventLoopDemand,
      cpuProfiler: ports.cpuProfiler,
      slabs: ports.slabs,
    };
  }

  /** Sends a request to a broker, whose response is contact. */
  readonly #ask: AskBroker = (broker, question) => {
    const asking = this.peers.ask(broker, question);
    const noteContact = ({ kind }: Asked<unknown>): void => {
      if (kind === "answered") this.suspension.onReceivedFrom(broker);
    };
    // The caller handles a rejection.
    asking.then(noteContact, () => undefined);
    return asking;
  };

  #newSuspension(): Suspension {
    const { ports, setup, image, session } = this.#base;
    return new Suspension({
      me: setup.brokerId,
      clock: ports.clock,
      logger: ports.logger,
      network: ports.network,
      image,
      session,
      replicas: () => this.replicas.replicas(),
      links: () => this.replicas.links(),
      suspendsWhenIsolated: () => this.#config.ofBroker().brokerDemotionEnable,
      disconnectClients: () => this.server.disconnectClients(),
    });
  }

  #accessControl(): AccessControl | null {
    const { setup, image, metrics, peerLogger } = this.#base;
    const { authorization = null } = setup.security ?? {};
    if (authorization === null) return null;
    const naming = namingOf([...(setup.security?.logins.values() ?? [])]);
    return new AccessControl(
      { logger: peerLogger, metrics },
      { ...authorization, naming, security: () => image.security, topicByName: (name) => image.topicByName(name) },
    );
  }

  #newAuthentication(): Authentication | null {
    const { ports, setup, image, metrics } = this.#base;
    if (setup.security === undefined || setup.security.logins.size === 0) return null;
    const keysFile = {
      read: () => ports.disk.readFile(OAUTH_KEYS_FILE),
      write: (content: Uint8Array) => replaceFile(ports.disk, OAUTH_KEYS_FILE, content),
    };
    const authentication = new Authentication(
      { ...ports, keysFile },
      {
        logins: setup.security.logins,
        security: () => image.security,
        lifetimeMs: () => this.#config.ofBroker().connectionsMaxReauthMs,
      },
    );
    addOauthMetrics(metrics, authentication.issuers);
    return authentication;
  }

  #replicaManager(logs: LogFolders): ReplicaManager {
    const { ports, setup, image, session, peerLogger, onStorageFailure } = this.#base;
    const config = this.#config;
    const { logRetentionCheckIntervalMs, producerIdExpirationMs } = config.ofBroker();
    const earlierConfigOf = earlierLogConfigs(this.earlierRows, {
      broker: String(setup.brokerId),
      static: setup.config,
    });
    return new ReplicaManager(
      { clock: ports.clock, network: ports.network, slabs: ports.slabs, logger: peerLogger },
      {
        me: setup.brokerId,
        cluster: image,
        controller: session,
        logs,
        tasks: this.#scheduler,
        keeper: this.setAside,
        remoteTier: this.remote?.reader,
        onDamage: (replica) => this.repair.onDamage(replica),
        clusterId: () => session.clusterId,
        brokerEpoch: () => session.brokerEpoch,
        logConfig: (topic) =>
          image.version === null ? earlierConfigOf(topic) : logConfigOf(config, image.topicByName(topic)),
        lagTimeMsMax: () => config.ofBroker().replicaLagTimeMaxMs,
        copyRates: {
          ofLeader: () => config.ofBroker().leaderReplicationThrottledRate,
          ofFollower: (broker) => followerThrottledRate(config.layersOf(String(broker))),
          clientBytes: () => clientBytesOf(this.replicas.replicas()),
        },
        followersServeReads: () => config.ofBroker().replicaSelector === "rackAware",
        retentionCheckMs: logRetentionCheckIntervalMs,
        producerIdExpirationMs,
        producerMemory: this.#memory.pools.producers,
        onStorageFailure,
      },
    );
  }

  #remoteHost(): RemoteServicesHost {
    const { ports, setup, image, session, metrics, onBug } = this.#base;
    const { clock, random, logger, disk, objectStore } = ports;
    const { security } = setup;
    return {
      ...{ clock, random, logger, metrics, disk, objectStore, session, onBug },
      me: setup.brokerId,
      restore: ports.restore ?? null,
      tasks: this.#tasks,
      staticConfig: setup.config,
      cluster: image,
      ask: this.#ask,
      isSecured: security !== undefined && (security.logins.size > 0 || security.authorization !== null),
      slices: () => this.context.slices,
      config: () => this.#config.ofBroker(),
      replicas: () => this.replicas.replicas(),
      replica: (topicId, partition) => this.replicas.get(topicId, partition),
      sourcesOf: (replica) => this.repair.sourcesOf(replica) ?? [],
      newCompactor: () => this.#newCompactor(),
      isShortOfSpace: () => this.replicas.isShortOfSpace,
    };
  }

  #addReplicaMetrics(): void {
    const { replicas } = this;
    const { metrics, image, ports } = this.#base;
    addOutageMetrics(metrics, this);
    addDamageMetrics(metrics, replicas, this.repair.figures);
    addReplicaMetrics(metrics, { replicas: () => replicas.replicas(), traffics: () => replicas.traffics.all() });
    addMirrorMetrics(metrics, { topics: () => image.topics(), copies: () => copiesOf(replicas.replicas()) });
    addStableOffsetMetrics(metrics, { replicas: () => replicas.replicas(), nowMs: () => ports.clock.monotonic() });
  }

  #newSetAside(): SetAsideRecords {
    const { ports, image, session, onBug } = this.#base;
    const { disk, clock, logger } = ports;
    const setAside = new SetAsideRecords({
      ...{ disk, clock, logger, onBug },
      tasks: this.#tasks,
      me: this.#base.setup.brokerId,
      cluster: image,
      ask: this.#ask,
      replicaOf: (topicId, partition) => this.replicas.get(topicId, partition),
      retentionOf: (topicId) => {
        const topic = image.topic(topicId);
        return topic === undefined ? null : logConfigOf(this.#config, topic);
      },
      onFirstCopy: () => session.hurryHeartbeat(),
    });
    addSetAsideMetrics(this.#base.metrics, setAside);
    return setAside;
  }

  #newLoadReporter(): LoadReporter {
    const { ports, session } = this.#base;
    return new LoadReporter(ports.clock, {
      replicas: () => this.replicas.replicas(),
      space: () => this.context.space.latest,
      copySpace: () => this.replicas.copySpace.sample,
      tenants: () => this.context.quotas.tenantTraffic.tenants,
      busyMs: () => ports.eventLoopBusyMs?.() ?? 0,
      send: (report) => session.send(report),
    });
  }

  #newWaitReporter({ diskWaits }: LogFolders): WaitReporter {
    const { ports, setup, image, metrics, onBug } = this.#base;
    const reporter = new WaitReporter(ports, {
      me: setup.brokerId,
      diskWaits,
      broker: (id) => image.broker(id),
      brokers: () => image.brokers(),
      takeLinkSamples: (nowMs) => this.replicas.links().map((link) => link.takeSample(nowMs)),
      lagOf: (follower) => replicaLagOf(follower, this.replicas.replicas()),
      cpuMs: () => ports.eventLoopCpuMs?.() ?? 0,
      clientBytes: () => this.replicas.traffics.clientBytes,
      isEnabled: () => this.#config.ofBroker().brokerDemotionEnable && !this.#tasks.isStopped,
      onBug,
    });
    addWaitMetrics(metrics, reporter);
    return reporter;
  }

  #newScrubber(): Scrubber {
    return new Scrubber(this.#base.ports, {
      tasks: this.#tasks,
      logs: () => Array.from(this.replicas.replicas(), ({ log }) => log),
      limits: () => {
        const config = this.#config.ofBroker();
        return { intervalMs: config.logScrubIntervalMs, bytesPerSecondMax: config.logScrubIoBytesPerSecondMax };
      },
      verifyDirectory: async () => {
        await this.folder.repairFiles();
        await this.#base.metadata.repair();
      },
      onBug: this.#base.onStorageFailure,
    });
  }

  #newCompactor(): Compactor {
    const { disk, clock, newCompactor } = this.#base.ports;
    return newCompactor?.() ?? new SegmentCleaner(disk, clock);
  }

  #logCleaner(): LogCleaner {
    const { ports } = this.#base;
    return new LogCleaner(ports, {
      tasks: this.#tasks,
      compactor: this.#newCompactor(),
      replicas: () => this.replicas.replicas(),
      limits: () => {
        const config = this.#config.ofBroker();
        return {
          backoffMs: config.logCleanerBackoffMs,
          keyBytesMax: config.logCleanerDedupeBufferBytes,
          bytesPerSecond: config.logCleanerIoBytesPerSecondMax,
        };
      },
      isLeftAlone: isCoordinatorTopic,
    });
  }

  /** Partitions that the stored metadata or the checkpoints list, but that have no log on this broker. */
  #missingPartitions(): PartitionName[] {
    const missing = [...(this.earlierRows?.partitions ?? []), ...this.folder.unreported]
      .filter(({ topicId, partition }) => this.replicas.get(topicId, partition) === undefined)
      .map(({ topicId, partition }) => ({ topicId, partition }));
    const distinct = [...new Map(missing.map((name) => [partitionKey(name), name])).values()];
    if (distinct.length > 0)
      this.#base.ports.logger.warn("partitions are missing from the data directory", { missing: distinct });
    return distinct;
  }
}
