import { assert } from "#base/assert.ts";
import type { Incarnation } from "#base/ids.ts";
import { LimitedLogger } from "#base/limited-logger.ts";
import { Metrics } from "#base/metrics.ts";
import { effectiveBrokerConfig, NO_BROKER_CONFIG } from "#contract/config-values.ts";
import { abilitiesOf } from "#contract/abilities.ts";
import { CONTRACT_VERSION, type Refused, type Registration } from "#contract/control.ts";
import { ANNOUNCE_PATH, KAFKA_PATH, PEER_VIEW_PATH, REPAIR_PATH, REPLICATION_PATH } from "#contract/internal-routes.ts";
import { ECHO_PATH } from "#contract/wait-report.ts";
import { DECLARE_SCHEMA_PATH, type SchemaDeclaration } from "#contract/schema-declaration.ts";
import type { ByteStream, ExchangeServer } from "#ports/network.ts";
import type { BrokerPorts, BrokerSetup } from "./broker-setup.ts";
import { ControlSession, type Directive } from "./control/control-session.ts";
import { MetadataFile } from "./control/metadata-file.ts";
import { type ImageChange, type ImageUpdate, MetadataImage } from "./control/metadata-image.ts";
import { parseAnnouncement } from "./control/parse.ts";
import { Departure } from "./departure.ts";
import type { BrokerContext } from "./context/context.ts";
import { MirrorLagReporter } from "./replication/mirror/lag-reporter.ts";
import { RunningBroker } from "./running-broker.ts";

/** Callbacks for fatal errors, called once. The process must then exit. */
export interface BrokerEnds {
  /** A disk failed, or an invariant was violated: the broker must not write any more. */
  onFailure(error: unknown): void;
  /** The controller has rejected this broker's registration permanently. */
  onRegistrationRejected(refused: Refused): void;
}

/** How long the broker waits for a failed disk to store the I/O error marker. */
const MARK_MS_MAX = 1000;

/**
 * One broker, built on the interfaces in `BrokerPorts`. `start` recovers the data directory and registers with the
 * controller. Clients are served from the first registration on.
 */
export class Broker {
  readonly incarnation: Incarnation;
  readonly metrics = new Metrics();
  readonly image = new MetadataImage();
  readonly #ports: BrokerPorts;
  readonly #setup: BrokerSetup;
  readonly #ends: BrokerEnds;
  readonly #metadata: MetadataFile;
  readonly #session: ControlSession;
  /** Null until the data directory is recovered. */
  #running: RunningBroker | null = null;
  /** The controlled shutdown, which transfers this broker's leaderships. Null until it starts. */
  #departure: Departure | null = null;
  /**
   * Null unless the disk failed or an invariant was violated. Resolves once the write of the I/O error marker has
   * succeeded, failed or timed out.
   */
  #failure: Promise<void> | null = null;
  #isServing = false;
  #isCaughtUp = false;
  #onRegistered: (() => void)[] = [];

  constructor(ports: BrokerPorts, setup: BrokerSetup, ends: BrokerEnds) {
    this.#ports = ports;
    this.#setup = setup;
    this.#ends = ends;
    this.incarnation = ports.random.id() as Incarnation;
    this.#metadata = new MetadataFile(ports.disk, this.image);
    const mirrorLag = new MirrorLagReporter(this.image);
    this.#session = new ControlSession(ports, {
      controller: setup.controller,
      image: this.image,
      handlers: {
        registration: () => this.#registration(),
        keptMetadata: () => this.#metadata.newest,
        diskShortage: () => this.#running?.context.space.shortage ?? null,
        lacksInodes: () => this.#running?.context.space.lacksInodes ?? false,
        setAside: () => this.#running?.setAside.summary ?? null,
        mirrorLag: () => mirrorLag.summary(this.#running?.replicas ?? null),
        waitingDeadLetters: () => this.#running?.context.shareSessions.table.deadLetters.waiting ?? [],
        waits: () => this.#running?.waits.report(),
        lacksOauthKeys: () => this.#lacksOauthKeys,
        objectStore: () => this.#running?.remote?.health.report ?? null,
        onChange: (change, update) => this.#onChange(change, update),
        onRegistered: (registered) => this.#registered(registered.clusterId),
        onDirective: (directive) => this.#onDirective(directive),
        onTick: () => this.#onTick(),
        onRegistrationRejected: (refused) => ends.onRegistrationRejected(refused),
      },
    });
  }

  /** The broker has registered since its start, and serves clients. */
  get isServing(): boolean {
    return this.#isServing;
  }

  /**
   * Whether the broker has been in the ISR of all its partitions at least once since startup. This stays true if the
   * broker falls behind later, because it still serves the partitions that it leads.
   */
  get isCaughtUp(): boolean {
    return this.#noteIfCaughtUp();
  }

  #noteIfCaughtUp(): boolean {
    this.#isCaughtUp ||= this.#isServing && this.image.isInSyncEverywhere(this.#setup.brokerId);
    return this.#isCaughtUp;
  }

  get isRegistered(): boolean {
    return this.#session.isRegistered;
  }

  /** Whether inter-broker and controller connections may use plaintext, according to this broker's metadata. */
  get allowsPlaintext(): boolean {
    if (this.#running !== null) return this.#running.allowsPlaintext;
    return !effectiveBrokerConfig({ ...NO_BROKER_CONFIG, static: this.#setup.config }).isPlaintextRefused;
  }

  /** The dependencies of the HTTP API; null until `start` has finished. */
  get gateway(): (Pick<RunningBroker, "peers" | "authentication"> & { readonly broker: BrokerContext }) | null {
    const running = this.#running;
    return running && { broker: running.context, peers: running.peers, authentication: running.authentication };
  }

  /** Refreshes the consumer lag metrics, which require requests to other brokers. Never rejects. */
  async prepareMetrics(): Promise<void> {
    await this.#running?.lag.look().catch((error: unknown) => this.onBug(error));
  }

  /** Handles requests from the controller and from other brokers. */
  get exchangeServer(): ExchangeServer {
    return {
      incarnation: this.incarnation,
      onExchange: (path, accept, refuse) => {
        if (![REPLICATION_PATH, KAFKA_PATH, REPAIR_PATH].includes(path))
          return refuse(404, `no streaming endpoint at ${path}`);
        if (this.#running === null || !this.#isServing) return refuse(503, "this broker is not registered yet");
        if (path === KAFKA_PATH) this.#running.server.acceptPeer(accept());
        else if (path === REPAIR_PATH) this.#running.repair.accept(accept());
        else this.#running.replicas.acceptFollower(accept());
      },
      onPost: async (path, body) => {
        if (path === ECHO_PATH) return { status: 200, body };
        if (path === PEER_VIEW_PATH && this.#running !== null) return this.#running.suspension.respond(body);
        if (path === DECLARE_SCHEMA_PATH) {
          const registry = this.#isServing ? this.#running?.context.registry : undefined;
          if (registry === undefined) return { status: 503, body: { error: "this broker serves no schema registry" } };
          // The fields are not checked: the sender has the cluster's token, and has validated the resource.
          return { status: 200, body: await registry.declare(body as SchemaDeclaration) };
        }
        if (path !== ANNOUNCE_PATH) return { status: 404, body: { error: `no endpoint at ${path}` } };
        const announcement = parseAnnouncement(body);
        if (announcement === null)
          return { status: 400, body: { error: "the request body is not a controller announcement" } };
        const status = this.#session.onAnnouncement(announcement) ? 200 : 409;
        return { status, body: { incarnation: this.incarnation } };
      },
    };
  }

  /**
   * Opens the data directory, recovers every log, and starts connecting to the controller. Resolves after recovery;
   * await `registered` to know when clients are served.
   * @throws TidemarkError FOLDER_OF_ANOTHER_CLUSTER, LOG_CORRUPT, DISK_FULL, DISK_FAILED
   */
  async start(): Promise<void> {
    assert(this.#running === null, "a broker starts once");
    const running = await RunningBroker.recover({
      ports: this.#ports,
      setup: this.#setup,
      incarnation: this.incarnation,
      image: this.image,
      metadata: this.#metadata,
      session: this.#session,
      metrics: this.metrics,
      peerLogger: new LimitedLogger(this.#ports),
      onStorageFailure: (error) => this.#fail(error),
      onBug: (error) => this.onBug(error),
    });
    this.#running = running;
    // Other brokers may have crashed together with this one.
    running.context.recentlyCrashed.observe(this.#metadata.newest.brokers());
    running.services.start();
    this.#session.start();
  }

  /** Resolves when the broker is registered with a controller. */
  registered(): Promise<void> {
    if (this.#session.isRegistered) return Promise.resolve();
    return new Promise((resolve) => this.#onRegistered.push(resolve));
  }

  /** Serves a client that connected to the listener of that name. */
  acceptClient(stream: ByteStream, listener: string, subject: string | null = null): void {
    if (this.#running === null || !this.#isServing) stream.destroy();
    else this.#running.server.accept(stream, listener, subject);
  }

  /** Controlled shutdown: transfers leaderships, syncs all logs, and writes the clean shutdown marker. */
  async stop(): Promise<void> {
    const running = this.#running;
    if (running === null) return this.#session.stop();
    // If the whole cluster stops, no later restore point gets the last records.
    const departed = running.backup?.flushAround(() => this.#depart() ?? Promise.resolve()) ?? this.#depart();
    if (departed !== null) await departed;
    this.#isServing = false;
    await running.services.close();
    this.#session.stop();
    const logs = Array.from(running.replicas.replicas(), ({ log }) => log);
    if (this.#failure === null) await this.#metadata.close();
    if (this.#failure !== null) await this.#failure;
    else await running.folder.markCleanStop(this.incarnation, logs);
    await running.folder.close();
  }

  /** Resolves when the controller has moved the broker's leaderships. Null if there is nothing to wait for. */
  #depart(): Promise<void> | null {
    if (!this.#session.isRegistered && !this.#isNeeded()) return null;
    this.#departure = new Departure(this.#ports, this.#session);
    return this.#departure.end;
  }

  /** The broker leads a partition that another replica could lead as well. */
  #isNeeded(): boolean {
    if (!this.#isServing) return false;
    const me = this.#setup.brokerId;
    const partitions = this.image.topics().flatMap(({ topicId }) => this.image.partitions(topicId));
    return partitions.some(({ leader, isr }) => leader === me && isr.length > 1);
  }

  #registration(): Registration {
    assert(this.#running !== null, "registration comes after recovery");
    const { folder, damaged, torn } = this.#running;
    const { brokerId, clusterId, endpoints, http, rack, host, heapLimitBytes, release } = this.#setup;
    const { version } = this.#metadata.newest;
    // An older version drops the row fields that it does not know. If it stored the metadata, the registration omits
    // `metadataWriter`, which makes the controller send a full snapshot.
    const isOfOlderVersion = this.image.version === null && folder.predecessors.some((one) => !("hasPageCache" in one));
    const writer = isOfOlderVersion ? undefined : this.#metadata.newest.writer;
    const { objectStore, restore } = this.#ports;
    return {
      type: "register",
      contractVersion: CONTRACT_VERSION,
      ...(release === undefined ? {} : { release }),
      clusterId: folder.clusterId === "" ? clusterId : folder.clusterId,
      brokerId,
      incarnation: this.incarnation,
      storageId: folder.storageId,
      endpoints,
      http,
      rack,
      bootId: host.bootId,
      device: host.device,
      mountId: host.mountId,
      cleanStopOf: folder.cleanStopOf,
      predecessors: folder.predecessors,
      hasIoErrorMark: folder.hasIoErrorMark,
      damaged,
      ...(torn.length === 0 ? {} : { torn }),
      ...(this.#metadata.isVerified || version === null
        ? { metadataVersion: version, metadataWriter: writer }
        : { metadataVersion: null, unverifiedMetadataVersion: version }),
      abilities: abilitiesOf({ hasStore: objectStore !== undefined, hasSource: restore !== undefined }),
      ...(heapLimitBytes === undefined ? {} : { heapLimitBytes }),
      ...(this.#lacksOauthKeys ? { lacksOauthKeys: true } : {}),
    };
  }

  get #lacksOauthKeys(): boolean {
    return this.#running?.authentication?.issuers.lacksKeys === true;
  }

  #onChange(change: ImageChange, update: ImageUpdate): void {
    this.#running?.context.recentlyCrashed.observe(change.rows.brokers);
    // Replicas run on after the services have stopped, and must follow the metadata until their logs are closed.
    this.#running?.replicas.applyRows(change.rows);
    this.#running?.services.onRows(change.rows, change.unmentioned);
    // Checked on every change, because the broker may be caught up only briefly, between two readiness probes.
    this.#noteIfCaughtUp();
    this.#metadata.save(update).catch((error: unknown) => this.#fail(error));
    this.#running?.folder.notePlaintextRefused(!this.allowsPlaintext).catch((error: unknown) => this.#fail(error));
  }

  #registered(clusterId: string): void {
    assert(this.#running !== null, "a session begins only after recovery");
    const { folder, replicas, services } = this.#running;
    this.#running.earlierRows = null;
    folder.adopt(clusterId).catch((error: unknown) => this.#fail(error));
    this.#isServing = true;
    this.#running.suspension.tick();
    replicas.onSession();
    services.onSession();
    this.#departure?.ask();
    const waiting = this.#onRegistered;
    this.#onRegistered = [];
    for (const wake of waiting) wake();
  }

  #onTick(): void {
    if (!this.#isServing) return;
    this.#running?.suspension.tick();
    this.#running?.stalled.tick();
  }

  #onDirective(directive: Directive): void {
    if (directive.type === "shutdownReady") this.#departure?.onReady();
    else if (directive.type === "queryLoad") this.#running?.load.report();
    else if (directive.type === "flushBackup") void this.#running?.backup?.onFlushRequest(directive);
    else if (directive.type === "skipDamaged") this.#running?.repair.onSkip(directive);
    else if (directive.type === "queryLogEnds" && directive.extendFrom !== undefined) {
      void this.#running?.repair.extendLogs(directive).then((mayRespond) => {
        if (mayRespond) this.#running?.replicas.onDirective(directive);
      });
    } else this.#running?.replicas.onDirective(directive);
  }

  /** Called when a request fails with an internal error. A violated invariant stops the broker. */
  onBug(error: unknown): void {
    if (Error.isError(error) && error.name === "InvariantError") this.#fail(error);
  }

  /**
   * Stops serving immediately, notifies the controller, and writes the I/O error marker. The process exits only
   * afterwards: without the marker, the next process would assume that the data directory is intact.
   */
  #fail(error: unknown): void {
    if (this.#failure !== null) return;
    const { promise: isMarked, resolve } = Promise.withResolvers<void>();
    this.#failure = isMarked;
    this.#isServing = false;
    this.#session.send({ type: "storageFailed" });
    this.#session.stop();
    this.#running?.fail();
    const { promise: isOver, resolve: giveUp } = Promise.withResolvers<void>();
    const timer = this.#ports.clock.after(MARK_MS_MAX, giveUp);
    // The write of the marker may fail too, on the same disk.
    const marked = this.#running?.folder.markIoError().catch(() => undefined);
    void Promise.race([marked, isOver]).then(() => {
      timer.cancel();
      this.#ends.onFailure(error);
      resolve();
    });
  }
}
