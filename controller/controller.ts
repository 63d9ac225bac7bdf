import { assert } from "#base/assert.ts";
import { every, type Timer } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import { encodeLine } from "#base/json-lines.ts";
import { type BackupOptions, NO_BACKUP_OPTIONS } from "#contract/backup-options.ts";
import { DEFAULT_MOVE_OPTIONS, type MoveOptions } from "#contract/balancing.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import {
  type ControllerAnnouncement,
  type Delta,
  HEARTBEAT_INTERVAL_MS,
  type PartitionName,
} from "#contract/control.ts";
import { CONTROL_PATH } from "#contract/internal-routes.ts";
import type { ControllerCondition, ControllerStatus, MetadataProblem } from "#contract/controller-status.ts";
import { isNewer, type MetadataRows, type MetadataVersion } from "#contract/rows.ts";
import type { Tenancy } from "#contract/tenancy.ts";
import type { Address, ByteStream, ExchangeServer } from "#ports/network.ts";
import { answerAdmin } from "./admin-requests.ts";
import { Committer } from "./commits/committer.ts";
import { DecisionQueue } from "./commits/decision-queue.ts";
import { RejectedElections } from "./commits/rejected-elections.ts";
import { type Components, createComponents } from "./components.ts";
import type { ControllerPorts } from "./controller-ports.ts";
import { rowsOf } from "./machine/apply.ts";
import type { Change } from "./machine/changes.ts";
import { type ElectionCounts, electionCountsOf } from "./machine/election-counts.ts";
import type { LossCause } from "./machine/events.ts";
import { tlsOnlyRequest } from "./machine/plaintext.ts";
import {
  type BrokerRecord,
  clusterConfigOf,
  EMPTY_STORED_STATE,
  FIRST_VERSION,
  type RejectedElection,
  type State,
  stateOf,
} from "./machine/state.ts";
import type { Step } from "./machine/step.ts";
import { Announcer } from "./sessions/announcer.ts";
import { LOSS_REASONS, type LostBroker, type SilentAddress } from "./sessions/failure-detector.ts";
import { MetadataFeed } from "./sessions/metadata-feed.ts";
import { parseAdminRequest } from "./sessions/parse-messages.ts";
import { type Runtime, statusOf } from "./status.ts";
import { type TakenOver, Takeover } from "./takeover.ts";
import { type ControllerView, viewOf } from "./view.ts";

/** Why a controller stopped on its own: another took over, or `error`, after which the process must exit. */
export type ControllerEnd = { readonly kind: "deposed" } | { readonly kind: "failed"; readonly error: unknown };

export interface ControllerOptions {
  /** If "", the id in the store is used, or a generated id for a new store. */
  readonly clusterId: string;
  /** Where brokers reach this controller. Called when the controller is about to be announced. */
  readonly address: () => Address;
  /** The brokers' static configuration, with Kafka's keys. Validated by the caller. */
  readonly config: ConfigMap;
  /** Default: no backup and no restore. */
  readonly backup?: BackupOptions | undefined;
  /** Default: no namespace is a tenant. */
  readonly tenancy?: Tenancy | undefined;
  /** Default: not paused, and no continuous balancing. */
  readonly moves?: MoveOptions | undefined;
  /** An administrator has requested recovery: the store is missing or older than the metadata that brokers have. */
  readonly isRecovering?: boolean;
  /** A recovery waits for these brokers if the store lists none. */
  readonly expectedBrokers?: readonly BrokerId[] | undefined;
  /**
   * Whether a broker's stored address can belong to this cluster. The store may be part of a copied directory, and list
   * the brokers of the original cluster. If omitted, every address can.
   */
  readonly hasClusterAddress?: (broker: BrokerRecord) => boolean;
  /**
   * Called before the takeover writes anything, with the brokers that last registered with an unsupported release. The
   * takeover waits for the result. If omitted, the caller has made sure that none of them runs.
   */
  readonly untilOldBrokersStop?: (brokers: readonly BrokerId[]) => Promise<void>;
  /** This controller uses TLS with brokers, and rejects plaintext once all of them do. */
  readonly usesTls?: boolean;
  /** Minimum time between two checks that this controller still owns the store. Default: one second. */
  readonly claimCheckMs?: (() => number) | undefined;
  /**
   * How long clients may resolve a restarted broker to its old address. The broker regains its preferred leaderships
   * only after this time. Default: 0.
   */
  readonly clientDnsCacheMs?: number | undefined;
  /** For tests: a leader without grounds ends the controller. Default: only its partition is offline. */
  readonly isRejectedElectionFatal?: boolean;
  readonly onEnd: (end: ControllerEnd) => void;
  /**
   * Called after each commit with its rows, with empty rows when only the status has changed, and with null when the
   * controller becomes active or inactive.
   */
  readonly onChange?: (rows: MetadataRows | null) => void;
  /** Wraps every administrative request. The host may respond instead of the controller. */
  readonly aroundAdmin?: (request: AdminRequest, decide: () => Promise<AdminResponse>) => Promise<AdminResponse>;
}

/** Paths of POST requests from administrators and tools. */
const ADMIN_PATH = "/v1/admin";

/** Interval for re-announcing to brokers that have not connected since a takeover, and for checking the claim. */
const WATCH_MS = 1000;
/** Maximum number of partitions that one log line lists. */
const NAMED_MAX = 20;

interface Active extends Components {
  readonly timers: readonly Timer[];
}

/**
 * The cluster's controller. It claims the metadata store, monitors the brokers, decides through the state machine, and
 * publishes nothing before it is committed. It may be killed at any time; its successor continues from the store.
 */
export class Controller {
  readonly exchangeServer: ExchangeServer;
  readonly #ports: ControllerPorts;
  readonly #options: ControllerOptions;
  readonly #committer: Committer;
  readonly #takeover: Takeover;
  readonly #announcer: Announcer;
  readonly #rejectedElections: RejectedElections;
  #active: Active | null = null;
  #isEnded = false;
  #claimDueAtMs = Number.NEGATIVE_INFINITY;
  #config: ConfigMap;
  #backup: BackupOptions;
  #moves: MoveOptions;
  #tenancy: Tenancy | null;
  #blockedBy: MetadataProblem | null = null;
  /** Since when every process has used TLS; null while any process does not. */
  /** The number of unclean elections since this process took over. */
  #uncleanElections = 0;

  constructor(ports: ControllerPorts, options: ControllerOptions) {
    this.#ports = ports;
    this.#options = options;
    this.#config = options.config;
    this.#backup = options.backup ?? NO_BACKUP_OPTIONS;
    this.#moves = options.moves ?? DEFAULT_MOVE_OPTIONS;
    this.#tenancy = options.tenancy ?? null;
    const incarnation = ports.random.id();
    this.#committer = new Committer(ports, { writer: incarnation });
    this.#announcer = new Announcer(ports);
    this.#rejectedElections = new RejectedElections(ports.logger);
    this.#takeover = new Takeover(ports, {
      committer: this.#committer,
      clusterId: options.clusterId,
      expectedBrokers: options.expectedBrokers ?? [],
      config: () => this.#config,
      backup: () => this.#backup,
      untilOldBrokersStop: options.untilOldBrokersStop,
    });
    this.exchangeServer = {
      incarnation,
      onExchange: (path, accept, refuse) => this.#onExchange(path, accept, refuse),
      onPost: (path, body) => this.#onPost(path, body),
    };
  }

  /**
   * Claims the store and becomes active. Waits for as long as the store is unreachable.
   * @throws TidemarkError FOLDER_OF_ANOTHER_CLUSTER, STORE_CORRUPT, REFUSED when another controller was faster.
   */
  start(): Promise<void> {
    return this.#takeOver({ isRecovering: this.#options.isRecovering === true });
  }

  /**
   * Called by an administrator when the store is missing or older than the brokers' metadata. Queries the brokers for
   * the newest metadata that they stored, and continues from it. Resolves when the controller is active again.
   * @throws TidemarkError like `start`
   */
  async recover(): Promise<void> {
    if (this.#isEnded || this.#takeover.recovery !== null) return;
    this.#deactivate();
    this.#blockedBy = null;
    await this.#takeOver({ isRecovering: true });
  }

  /** `start` has found the store damaged. The controller reports `reason` until `recover` is called. */
  block(reason: string): void {
    this.#ports.logger.error(
      "controller halted: metadata is missing, corrupt or stale; no leader elections until it is recovered",
      { reason },
    );
    this.#blockedBy = { kind: "lost", reason, newestReported: null };
  }

  async #takeOver({ isRecovering }: { isRecovering: boolean }): Promise<void> {
    const taken = await this.#takeover.run({ isRecovering });
    if (taken !== null && !this.#isEnded) this.#activate(taken);
  }

  /** Becomes inactive, and prepares the store for the controller of another process. Call `stop` afterwards. */
  async retire(): Promise<void> {
    this.#end();
    await this.#ports.store.handOn?.();
  }

  /** Closes all sessions; brokers keep serving. */
  async stop(): Promise<void> {
    this.#end();
    await this.#ports.store.close();
  }

  status(): ControllerStatus {
    return statusOf(this.#state(), this.#runtime());
  }

  /** Whether the takeover is complete, and every broker has a stream or is lost. */
  get areBrokersBack(): boolean {
    return this.#active?.detector.isAwaiting === false;
  }

  view(): ControllerView {
    return viewOf(this.#state(), this.#runtime());
  }

  #state(): State {
    return this.#active?.queue.state ?? stateOf(EMPTY_STORED_STATE, FIRST_VERSION, this.#config);
  }

  #runtime(): Runtime {
    return {
      condition: this.condition,
      reason: this.#reason(),
      problem: this.#blockedBy,
      uncleanElections: this.#uncleanElections,
      rejectedElections: this.#rejectedElections.count,
      reassignments: () => this.#active?.reassigner.list(null) ?? [],
      throttles: () => this.#active?.reassigner.throttles() ?? [],
      mirrorReports: this.#active?.mirrorReports,
      stallMonitor: this.#active?.stallMonitor,
      suspects: this.#active?.degradation.suspects,
      demotionProgress: () => this.#active?.degradation.progress(),
      healing: () => this.#active?.automaticMoves.healingStatus(),
      hasPendingReturns: () => this.#active?.automaticMoves.hasPendingReturns ?? false,
      startedMoves: this.#active?.automaticMoves.startedMoves,
      balancing: () => this.#active?.balancer.status(),
      partitionBytes: (row) => this.#active?.sizes.partition(row)?.sizeBytes,
      tenantThrottleMs: () => this.#active?.loads.tenantThrottleMs(),
      loads: this.#active?.loads,
      silenceMs: (broker) => this.#active?.detector.silenceMs(broker) ?? null,
      lacksOauthKeys: (broker) => this.#active?.sessions.lacksOauthKeys(broker) ?? false,
      mirrorLag: (broker) => this.#active?.sessions.mirrorLag(broker),
      waitingDeadLetters: (broker) => this.#active?.sessions.waitingDeadLetters(broker),
      unreadable: (row) => this.#active?.comparison.unreadable(row) ?? [],
      backup: () => this.#active?.backupReports.status() ?? {},
    };
  }

  /** Replaces the brokers' static configuration. Validated by the caller. */
  configure(config: ConfigMap): void {
    this.#config = config;
    this.#active?.queue.configure(config);
    this.#active?.automaticMoves.onConfigured();
  }

  configureBackup(options: BackupOptions): void {
    this.#backup = options;
    this.#active?.queue.configureBackup(options);
  }

  configureTenancy(tenancy: Tenancy | null): void {
    this.#tenancy = tenancy;
    this.#active?.queue.configureTenancy(tenancy);
    this.#active?.sessions.publishTotalQuotas();
  }

  configureMoves(options: MoveOptions): void {
    if (JSON.stringify(options) === JSON.stringify(this.#moves)) return;
    this.#moves = options;
    this.#active?.automaticMoves.onConfigured();
  }

  /** An external source reports that this broker's process has exited. */
  suspect(broker: BrokerId): void {
    void this.#active?.detector.suspect(broker);
  }

  /** The host reports the addresses that were already silent before this controller took over. */
  noteSilence(silent: readonly SilentAddress[]): void {
    this.#active?.detector.backdate(silent);
  }

  /** Whether the processes of the cluster may connect to each other without TLS. */
  get allowsPlaintext(): boolean {
    const state = this.#active?.queue.state;
    return state === undefined || !clusterConfigOf(state).isPlaintextRefused;
  }

  /** Decides an administrative request. Always resolves. */
  admin(request: AdminRequest): Promise<AdminResponse> {
    return this.#options.aroundAdmin?.(request, () => this.#admin(request)) ?? this.#admin(request);
  }

  async #admin(request: AdminRequest): Promise<AdminResponse> {
    const active = this.#active;
    if (active === null || this.#blockedBy !== null) {
      const errorMessage = this.#blockedBy?.reason ?? "this controller is not active; retry the request";
      return { kind: "failed", errorCode: kafkaErrors.NOT_CONTROLLER, errorMessage };
    }
    const { queue, handOvers, comparison, reassigner, sessions, backupReports } = active;
    return answerAdmin(request, {
      clock: this.#ports.clock,
      random: this.#ports.random,
      handOvers,
      reassigner,
      automaticMoves: active.automaticMoves,
      balancer: active.balancer,
      previews: active.previews,
      sizes: active.sizes,
      mirrorReports: active.mirrorReports,
      mirrorAttempts: active.mirrorAttempts,
      stallMonitor: active.stallMonitor,
      degradation: active.degradation,
      loadQueries: active.loadQueries,
      backupReports,
      state: () => queue.state,
      submit: (event, done) => queue.submit(event, done),
      review: () => queue.review(),
      reviewStoreUse: () => queue.reviewStoreUse(),
      collectEnds: (partitions) => comparison.collect(partitions),
      publishEvent: (event) => active.events.publish(event),
      askEnd: (broker, partition) => comparison.askEnd(broker, partition),
      askEnds: (broker, partitions) => comparison.askEnds(broker, partitions),
      hasSession: (broker) => sessions.holder(broker) !== null,
      send: (broker, message) => sessions.send(broker, message),
    });
  }

  #reason(): string | null {
    const { recovery } = this.#takeover;
    if (recovery === null) return this.#blockedBy?.reason ?? this.#active?.queue.refusal ?? null;
    const missing = recovery.missing();
    const who = missing.length === 0 ? "" : `; waiting for broker ${missing.join(", broker ")}`;
    return `recovering the metadata from the brokers' copies${who}`;
  }

  get condition(): ControllerCondition {
    if (this.#isEnded) return "ended";
    if (this.#takeover.recovery !== null) return "recovering";
    if (this.#blockedBy !== null) return "blocked";
    if (this.#committer.isUnsettled || (this.#active?.queue.refusal ?? null) !== null) return "storeUnreachable";
    return this.#active === null ? "starting" : "active";
  }

  #activate({ state, changes: index }: TakenOver): void {
    const { clock } = this.#ports;
    const onRejected = (rejection: RejectedElection): void => this.#rejectedElections.onRejected(rejection, queue);
    const queue: DecisionQueue = new DecisionQueue(this.#committer, {
      clock,
      state: { ...state, tenancy: this.#tenancy },
      handlers: {
        onCommitted: (changes, commit) => this.#onCommitted(changes, commit),
        onDeposed: () => this.#fall({ kind: "deposed" }),
        onFatal: (error) => this.#fall({ kind: "failed", error }),
        onElectionRejected: this.#options.isRejectedElectionFatal === true ? undefined : onRejected,
      },
    });
    const components = createComponents(this.#ports, {
      queue,
      feed: new MetadataFeed({ clock }, { changes: index, writer: this.#committer.writer }),
      clientDnsCacheMs: this.#options.clientDnsCacheMs ?? 0,
      moveOptions: () => this.#moves,
      hasClusterAddress: (broker) => this.#hasClusterAddress(broker),
      admin: (request) => this.admin(request),
      onLost: (lost, cause) => this.#onLost(lost, cause),
      onAhead: (reason, reported) => void this.#onAhead(reason, reported),
      onFatal: (error) => this.#fall({ kind: "failed", error }),
      onStatusChange: () => this.#options.onChange?.(rowsOf([])),
    });
    const timers = [
      every(clock, HEARTBEAT_INTERVAL_MS, () => this.#heartbeat()),
      every(clock, WATCH_MS, () => void this.#watch()),
    ];
    this.#begin({ ...components, timers }, state);
  }

  #begin(active: Active, state: State): void {
    const { queue, detector } = active;
    this.#active = active;
    for (const task of active.tasks) task.start();
    const { controllerEpoch: epoch } = state.version;
    this.#ports.logger.info("took over as controller", { clusterId: state.clusterId, controllerEpoch: epoch });
    const registered = [...state.brokers.values()].filter(({ isFenced }) => !isFenced);
    for (const { id: broker, incarnation, http } of registered) detector.presume({ broker, incarnation, http });
    const elsewhere = registered.filter((broker) => !this.#hasClusterAddress(broker));
    // These brokers are fenced in one decision, before any broker registers, so that their addresses are never
    // published.
    detector.addressesChanged(elsewhere.map(({ id }) => id));
    // Before any broker's message: applies this start's settings, and completes a predecessor's unfinished work.
    queue.review();
    this.#announce([...state.brokers.keys()]);
    this.#options.onChange?.(null);
  }

  #onExchange(path: string, accept: () => ByteStream, refuse: (status: number, text: string) => void): void {
    if (path !== CONTROL_PATH) return refuse(404, "no such streaming endpoint");
    if (this.#isEnded) return refuse(421, "this controller was replaced");
    const { recovery } = this.#takeover;
    if (recovery !== null) return recovery.accept(accept());
    if (this.#active === null) return refuse(503, this.#blockedBy?.reason ?? "this controller is starting");
    this.#active.sessions.accept(accept());
  }

  async #onPost(path: string, body: unknown): Promise<{ status: number; body: unknown }> {
    if (path !== ADMIN_PATH) return { status: 404, body: { error: "no such endpoint" } };
    const request = parseAdminRequest(body);
    if (request === null) return { status: 400, body: { error: "the request body is not an admin request" } };
    return { status: 200, body: await this.admin(request) };
  }

  #onCommitted(changes: readonly Change[], commit: { before: State; after: State; steps: readonly Step[] }): void {
    const { before, after: state, steps } = commit;
    const active = this.#active;
    if (active === null) return;
    this.#report(electionCountsOf(before, changes));
    const delta: Delta = { type: "delta", version: state.version, rows: rowsOf(changes) };
    active.sessions.publish(delta, changes);
    for (const change of changes) {
      if (change.kind === "broker" && change.broker.isFenced) {
        active.sessions.end(change.broker.id, "its session was closed");
      }
    }
    for (const task of active.tasks) task.onCommitted?.(changes, commit);
    this.#options.onChange?.(delta.rows);
    active.events.onCommitted(before, steps);
  }

  #report({ elected, offline, unclean, lossless }: ElectionCounts): void {
    if (elected > 0) this.#ports.logger.info("leaders elected", { partitions: elected });
    if (offline > 0) this.#ports.logger.warn("partitions are offline, waiting for a leader", { partitions: offline });
    const fieldsOf = (partitions: readonly PartitionName[]): Record<string, unknown> => ({
      partitions: partitions.length,
      names: partitions.slice(0, NAMED_MAX).map(({ topicId, partition }) => `${topicId}-${partition}`),
    });
    this.#uncleanElections += unclean.length;
    if (unclean.length > 0) {
      this.#ports.logger.warn("elected replicas that may lack acknowledged records", fieldsOf(unclean));
    }
    if (lossless.length > 0) {
      const message = "nothing was lost in an unclean election: the leader has every record of the returned replicas";
      this.#ports.logger.info(message, fieldsOf(lossless));
    }
  }

  #onLost(lost: readonly LostBroker[], cause: LossCause): void {
    for (const { broker } of lost) this.#ports.logger.warn("broker lost", { broker, reason: LOSS_REASONS[cause] });
    this.#active?.queue.submit({ kind: "brokersLost", brokers: lost, cause });
  }

  #heartbeat(): void {
    const active = this.#active;
    if (active === null) return;
    const { version } = active.queue.state;
    const cannotCommit = this.condition !== "active" || this.#committer.pendingMs > HEARTBEAT_INTERVAL_MS;
    const heartbeat = { type: "controllerHeartbeat", version, ...(cannotCommit && { cannotCommit }) };
    active.sessions.broadcast(encodeLine(heartbeat));
    active.events.flush();
    active.budgets.tick();
    active.loadQueries.tick({ isBudgetNear: active.budgets.isNear });
    active.balancer.tick();
  }

  /** Checks the claim on the store periodically: a paused predecessor must notice a takeover even when it is idle. */
  async #watch(): Promise<void> {
    const active = this.#active;
    if (active === null) return;
    const { state } = active.queue;
    const present = active.sessions.present();
    const absent = [...state.brokers.values()].filter((broker) => !broker.isFenced && !present.has(broker.id));
    this.#announce(absent.map((broker) => broker.id));
    this.#endPlaintext(active);
    const nowMs = this.#ports.clock.monotonic();
    if (nowMs < this.#claimDueAtMs) return;
    this.#claimDueAtMs = nowMs + (this.#options.claimCheckMs?.() ?? 0);
    try {
      if (!(await this.#committer.isDeposed(state.version))) return;
    } catch (error) {
      this.#fall({ kind: "failed", error });
      return;
    }
    if (this.#active === active) this.#fall({ kind: "deposed" });
  }

  /** Makes the processes reject plaintext from each other, once all use TLS. */
  #endPlaintext({ queue }: Active): void {
    const request = this.#options.usesTls === true ? tlsOnlyRequest(queue.state) : null;
    if (request !== null) queue.submit({ kind: "configsAlterRequested", request });
  }

  #hasClusterAddress(broker: BrokerRecord): boolean {
    return this.#options.hasClusterAddress?.(broker) ?? true;
  }

  #announce(brokers: readonly BrokerId[]): void {
    const active = this.#active;
    if (active === null) return;
    const { state } = active.queue;
    const announcement: ControllerAnnouncement = {
      controllerEpoch: state.version.controllerEpoch,
      clusterId: state.clusterId,
      http: this.#options.address(),
    };
    for (const id of brokers) {
      const broker = state.brokers.get(id);
      assert(broker !== undefined, "only registered brokers are notified of a takeover");
      if (this.#hasClusterAddress(broker)) void this.#announcer.tell(broker, announcement, active.detector);
    }
  }

  /** A broker has newer metadata than the store: either another controller is active, or the store was rolled back. */
  async #onAhead(reason: string, reported: MetadataVersion): Promise<void> {
    const active = this.#active;
    if (active === null) return;
    if (this.#blockedBy === null) {
      const { state } = active.queue;
      if (reported.controllerEpoch > state.version.controllerEpoch) {
        const isDeposed = await this.#committer.isDeposed(state.version).catch(() => false);
        if (this.#active !== active) return;
        if (isDeposed) return this.#fall({ kind: "deposed" });
      }
      active.queue.close();
      this.#ports.logger.error(
        "controller halted: metadata is missing, corrupt or stale; no leader elections until it is recovered",
        { reason },
      );
      // A store without any topic was not rolled back: it is a different store.
      const kind = state.topics.size === 0 ? "lost" : "rolledBack";
      this.#blockedBy = { kind, reason, newestReported: reported };
      this.#options.onChange?.(null);
    } else if (isNewer(reported, this.#blockedBy.newestReported)) {
      this.#blockedBy = { ...this.#blockedBy, reason, newestReported: reported };
    }
  }

  #fall(end: ControllerEnd): void {
    if (this.#isEnded) return;
    this.#ports.logger.warn("controller is stopping", { why: end.kind });
    this.#end();
    this.#options.onEnd(end);
  }

  #end(): void {
    this.#isEnded = true;
    this.#committer.stop();
    this.#takeover.stop();
    this.#deactivate();
  }

  #deactivate(): void {
    const active = this.#active;
    this.#active = null;
    if (active === null) return;
    for (const timer of active.timers) timer.cancel();
    for (const task of active.tasks) task.stop();
    active.handOvers.stop();
    active.queue.close();
    active.sessions.stop();
  }
}
