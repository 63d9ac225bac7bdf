import { isDeepStrictEqual } from "node:util";
import { reasonOf } from "#adapters/process-end.ts";
import { type Clock, every, type Timer } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import type { BrokerId, ControllerEpoch } from "#base/ids.ts";
import { jsonPieces } from "#base/json-pieces.ts";
import type { Logger } from "#base/logging.ts";
import type { Random } from "#base/random.ts";
import { runAtOnce } from "#base/time-slices.ts";
import { NO_BACKUP_OPTIONS } from "#contract/backup-options.ts";
import { DEFAULT_MOVE_OPTIONS } from "#contract/balancing.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import { CONTROL_PATH } from "#contract/internal-routes.ts";
import type { ControllerStanding, MetadataProblem } from "#contract/controller-status.ts";
import type { MetadataRows } from "#contract/rows.ts";
import type { Address, ByteStream, Network } from "#ports/network.ts";
import { Controller, type ControllerEnd, type ControllerOptions } from "../../controller/controller.ts";
import { MetadataReports } from "../../controller/recovery/metadata-reports.ts";
import type { SilentAddress } from "../../controller/sessions/failure-detector.ts";
import type { MetadataStore } from "../../controller/store/metadata-store.ts";
import { PendingUpdate } from "../inspection/pending-update.ts";
import { Inspector } from "../inspection/inspector.ts";
import type { ClusterControlOptions, MetadataOwner, RecoverOutcome } from "../ports/cluster-control.ts";
import type { ClusterOverview } from "../ports/cluster-overview.ts";
import { isLarge, rowsAddedBy, SHARED_STORE_BYTES_MAX } from "./cluster-size.ts";
import {
  type ControllerCalls,
  MOVING,
  notController,
  type RunEvents,
  STARTING,
  type Vitals,
} from "./controller-run.ts";
import { OldBrokerCheck } from "./old-broker-check.ts";
import { RestartDelays } from "./restart-delays.ts";

/** `uid`: see `ClusterQuestions.storeUid`. */
type HostedStore = MetadataStore & { readonly uid?: string };

/** What a hosted controller asks of the API server. */
export interface StorePorts {
  storeOf(options: {
    owner: () => MetadataOwner | null;
    isRecovering: boolean;
    /** An empty store is lost, not new. */
    mustExist: boolean;
    /** Whether stored metadata of this size may be unpacked in this thread. */
    mayRead: (sizeBytes: number) => boolean;
  }): HostedStore;
  /** Says who owns the metadata objects that are there; false = try again. */
  setOwner(owner: MetadataOwner | null): Promise<boolean>;
}

export interface HostedPorts extends StorePorts, Pick<ControllerOptions, "claimCheckMs"> {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly network: Network;
}

export interface Hosting extends Omit<RunEvents, "onBreakdown"> {
  readonly address: Address;
}

/** A controller with a damaged store is also restarted, because an administrator may have repaired the store. */
const DAMAGED_AGAIN_MS = 5000;
const OWNER_AGAIN_MS = 2000;
/** What changes within this time is told once. */
const TELL_MS = 50;
/** A controller does not tell when its store ceases to answer. */
const LOOK_MS = 500;

/** The controller of one cluster, inside the thread that runs it. It is restarted whenever it stops by itself. */
export class HostedController implements ControllerCalls {
  readonly #ports: HostedPorts;
  readonly #hosting: Hosting;
  readonly #reports: MetadataReports;
  readonly #delays: RestartDelays;
  readonly #oldBrokers: OldBrokerCheck;
  readonly #looking: Timer;
  readonly #inspector = new Inspector(
    () => this.#controller.view(),
    () => this.#store?.uid ?? "",
    () => this.#options,
  );
  readonly #statusReaders = new Map<number, Iterator<string, undefined>>();
  readonly #deciding = new Set<Promise<unknown>>();
  #options: ClusterControlOptions;
  #controller: Controller;
  #store: HostedStore | null = null;
  #problem: MetadataProblem | null = null;
  #vitals = STARTING;
  #clusterUpdate = new PendingUpdate();
  #hasState = false;
  #isOutgrown = false;
  #isStopped = false;
  #again: Timer | null = null;
  #ownerTimer: Timer | null = null;
  #telling: Timer | null = null;

  constructor(ports: HostedPorts, options: ClusterControlOptions, hosting: Hosting) {
    this.#ports = ports;
    this.#options = options;
    this.#hosting = hosting;
    this.#delays = new RestartDelays(ports.clock);
    this.#reports = new MetadataReports({
      reason: () => this.#problem?.reason ?? "this controller is starting",
      onNewest: () => this.#tell(),
    });
    this.#oldBrokers = new OldBrokerCheck({
      logger: ports.logger,
      foreignBrokers: () => this.#options.foreignBrokers,
      onChange: () => {
        // The store has been read, so it is no longer damaged.
        this.#problem = null;
        this.#tell();
      },
    });
    this.#controller = this.#start(false);
    this.#looking = every(ports.clock, LOOK_MS, () => this.#look());
    // The takeover has the API server first.
    this.#ownerTimer = ports.clock.after(OWNER_AGAIN_MS, () => this.#own());
  }

  update(options: ClusterControlOptions): void {
    const before = this.#options;
    this.#options = options;
    this.#oldBrokers.update();
    if (JSON.stringify(before.config) !== JSON.stringify(options.config)) {
      this.#controller.configure(options.config);
      this.#look(this.#controller.allowsPlaintext);
    }
    if (!isDeepStrictEqual(before.backup, options.backup)) {
      this.#controller.configureBackup(options.backup ?? NO_BACKUP_OPTIONS);
      this.#inspector.onOptions();
      this.#clusterUpdate.add(null);
      this.#tell();
    }
    if (!isDeepStrictEqual(before.tenancy, options.tenancy)) this.#controller.configureTenancy(options.tenancy ?? null);
    if (!isDeepStrictEqual(before.moves, options.moves)) {
      this.#controller.configureMoves(options.moves ?? DEFAULT_MOVE_OPTIONS);
    }
    if (before.isPaused === true || before.metadataOwner?.uid !== options.metadataOwner?.uid) this.#own();
  }

  overview(): ClusterOverview {
    return runAtOnce(this.overviewSteps());
  }

  *overviewSteps(): Generator<void, ClusterOverview> {
    this.#look();
    const overview = this.#withProblem(yield* this.#inspector.overviewSteps());
    const refusal = this.#refusal;
    return refusal === null ? overview : { ...overview, takeoverRefusal: refusal };
  }

  read(...[question, about]: Parameters<ControllerCalls["read"]>): unknown {
    return this.#look().condition === "active" ? this.#inspector.answer(question, about) : null;
  }

  readStatus(reader: number): string | null {
    const pieces = this.#statusReaders.get(reader) ?? jsonPieces(this.#withProblem(this.#controller.status()));
    this.#statusReaders.set(reader, pieces);
    return pieces.next().value ?? null;
  }

  closeStatus(reader: number): void {
    this.#statusReaders.delete(reader);
  }

  async admin(request: AdminRequest): Promise<AdminResponse> {
    return this.#problem === null ? this.#controller.admin(request) : notController(this.#problem.reason);
  }

  async finishRequests(): Promise<void> {
    await Promise.all(this.#deciding);
  }

  suspect(broker: BrokerId): void {
    this.#controller.suspect(broker);
  }

  noteSilence(silent: readonly SilentAddress[]): void {
    this.#controller.noteSilence(silent);
  }

  async recover(epoch: ControllerEpoch): Promise<RecoverOutcome> {
    const { problem } = this.overview();
    if (problem === null || this.#isStopped) return { kind: "notNeeded" };
    const reported = problem.newestReported?.controllerEpoch;
    if (reported !== epoch) {
      const says = reported === undefined ? "no broker has reported an epoch yet" : `brokers report epoch ${reported}`;
      return { kind: "wrongEpoch", reason: `epoch ${epoch} was requested, but ${says}` };
    }
    this.#ports.logger.warn("recovering the metadata, as requested by annotation", { epoch });
    await this.#end();
    if (this.#isStopped) return { kind: "failed", reason: "the controller has stopped" };
    this.#problem = null;
    this.#controller = this.#start(true);
    this.#onChange(null);
    return { kind: "recovered" };
  }

  onExchange(path: string, accept: () => ByteStream, refuse: (status: number, text: string) => void): void {
    if (this.#problem !== null && path === CONTROL_PATH) return this.#reports.accept(accept());
    this.#controller.exchangeServer.onExchange(path, accept, refuse);
  }

  post(path: string, body: unknown): Promise<{ status: number; body: unknown }> {
    return this.#controller.exchangeServer.onPost(path, body);
  }

  retire(): Promise<void> {
    this.#isStopped = true;
    return this.#controller.retire();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#looking.cancel();
    this.#telling?.cancel();
    this.#ownerTimer?.cancel();
    await this.#end();
  }

  /** Without usable metadata, the brokers' registrations show their release. */
  get #refusal(): string | null {
    return this.#problem === null ? this.#oldBrokers.refusal : this.#oldBrokers.refusalFor(this.#reports.oldBrokers);
  }

  async #end(): Promise<void> {
    this.#hasState = false;
    this.#again?.cancel();
    this.#reports.stop();
    await this.#controller.stop();
  }

  #start(isRecovering: boolean): Controller {
    const { clock, random, network, logger } = this.#ports;
    const owner = (): MetadataOwner | null => this.#options.metadataOwner;
    const mayRead = (sizeBytes: number): boolean =>
      isRecovering || this.#hasState || this.#fits(() => sizeBytes <= SHARED_STORE_BYTES_MAX);
    // A restore may create the Cluster before its MetadataShards. A new store would take their names.
    const mustExist = this.#options.clusterId !== "" && !this.#reports.areBrokersNew;
    const store = this.#ports.storeOf({ owner, isRecovering, mustExist, mayRead });
    this.#store = store;
    const controller: Controller = new Controller(
      { clock, random, network, logger, store },
      {
        clusterId: this.#options.clusterId,
        config: this.#options.config,
        backup: this.#options.backup ?? NO_BACKUP_OPTIONS,
        moves: this.#options.moves ?? DEFAULT_MOVE_OPTIONS,
        tenancy: this.#options.tenancy,
        address: () => this.#hosting.address,
        isRecovering,
        untilOldBrokersStop: (brokers) => this.#oldBrokers.untilStopped(brokers),
        usesTls: true,
        claimCheckMs: this.#ports.claimCheckMs,
        clientDnsCacheMs: this.#options.clientDnsCacheMs,
        onEnd: (end) => this.#onEnd(controller, end),
        onChange: (rows) => {
          this.#hasState = true;
          this.#onChange(rows);
        },
        aroundAdmin: (request, decide) => this.#aroundAdmin(request, decide),
      },
    );
    this.#delays.onStart();
    controller.start().then(
      () => {
        if (this.#controller === controller) this.#onStarted();
      },
      (error: unknown) => this.#onEnd(controller, { kind: "failed", error }),
    );
    return controller;
  }

  #onStarted(): void {
    this.#problem = null;
    this.#reports.stop();
    this.#look();
  }

  #onEnd(controller: Controller, end: ControllerEnd): void {
    if (this.#isStopped || this.#controller !== controller) return;
    const problem = end.kind === "failed" ? problemOf(end.error) : null;
    if (end.kind === "failed" && problem === null) {
      this.#ports.logger.error("controller stopped; restarting it", { error: reasonOf(end.error) });
    }
    if (problem !== null && this.#problem?.reason !== problem.reason) {
      this.#ports.logger.error("controller halted; no leader elections or metadata changes", {
        reason: problem.reason,
      });
    }
    this.#problem = problem;
    void controller.stop();
    this.#hasState = false;
    this.#inspector.onChange(null);
    this.#look();
    this.#tell();
    const againMs = this.#delays.nextMs();
    this.#again?.cancel();
    this.#again = this.#ports.clock.after(problem === null ? againMs : DAMAGED_AGAIN_MS, () => {
      if (!this.#isStopped) this.#controller = this.#start(false);
    });
  }

  #own(): void {
    this.#ownerTimer?.cancel();
    if (this.#options.isPaused === true) return;
    if (this.#refusal !== null) {
      this.#ownerTimer = this.#ports.clock.after(OWNER_AGAIN_MS, () => this.#own());
      return;
    }
    const wanted = this.#options.metadataOwner;
    void this.#ports.setOwner(wanted).then((isDone) => {
      const isOver =
        this.#isStopped || this.#options.isPaused === true || this.#options.metadataOwner?.uid !== wanted?.uid;
      if (isDone || isOver) return;
      this.#ownerTimer = this.#ports.clock.after(OWNER_AGAIN_MS, () => this.#own());
    });
  }

  #withProblem<Standing extends ControllerStanding>(standing: Standing): Standing {
    if (this.#problem === null) return { ...standing, reason: this.#oldBrokers.refusal ?? standing.reason };
    const problem = { ...this.#problem, newestReported: this.#reports.newest };
    return { ...standing, condition: "blocked", reason: problem.reason, problem };
  }

  async #aroundAdmin(request: AdminRequest, decide: () => Promise<AdminResponse>): Promise<AdminResponse> {
    if (!this.#fits(() => this.#isSmallWith(rowsAddedBy(request, this.#controller.view())))) return MOVING;
    const answer = decide();
    this.#deciding.add(answer);
    return answer.finally(() => this.#deciding.delete(answer));
  }

  /** Whether the cluster may go on in this thread. If not, it is moved to one of its own. */
  #fits(isSmall: () => boolean): boolean {
    if (this.#hosting.onOutgrown === null || (!this.#isOutgrown && isSmall())) return true;
    this.#isOutgrown = true;
    this.#hosting.onOutgrown();
    return false;
  }

  #isSmallWith(moreRows: number): boolean {
    const { brokers } = this.#controller.view().standing();
    return !isLarge({ rows: this.#inspector.rowCount() + moreRows, brokers: brokers.length });
  }

  #onChange(rows: MetadataRows | null): void {
    this.#inspector.onChange(rows);
    this.#clusterUpdate.add(rows);
    this.#look(this.#controller.allowsPlaintext);
    this.#tell();
  }

  /** Tells the main thread of changed vitals at once. Reconcilers that have seen one condition hear of the next. */
  #look(allowsPlaintext = this.#vitals.allowsPlaintext): Vitals {
    const before = this.#vitals;
    const condition = this.#problem === null ? this.#controller.condition : "blocked";
    const isOpen = this.#hasState || condition === "blocked" || condition === "recovering";
    const isDeclined = this.#oldBrokers.refusal !== null;
    const isSettled =
      before.isSettled || isDeclined || (isOpen && (!this.#hasState || this.#controller.areBrokersBack));
    const vitals = { condition, isOpen, isSettled, allowsPlaintext };
    if (isDeepStrictEqual(vitals, before)) return before;
    this.#vitals = vitals;
    this.#hosting.onVitals(this.#vitals);
    if ((condition === "active") !== (before.condition === "active")) this.#clusterUpdate.add(null);
    this.#tell();
    return this.#vitals;
  }

  #tell(): void {
    if (this.#telling !== null || this.#isStopped) return;
    this.#telling = this.#ports.clock.after(TELL_MS, () => {
      const clusterUpdate = this.#clusterUpdate.toUpdate(this.#controller.view());
      this.#clusterUpdate = new PendingUpdate();
      this.#telling = null;
      if (this.#vitals.condition === "active") this.#fits(() => this.#isSmallWith(0));
      this.#hosting.onClusterUpdate(clusterUpdate);
    });
  }
}

/** A store that a person has to see to; null for everything else. */
function problemOf(error: unknown): MetadataProblem | null {
  if (!isTidemarkError(error)) return null;
  const kind = ({ STORE_LOST: "lost", STORE_CORRUPT: "rolledBack" } as const)[error.code as "STORE_LOST"] ?? null;
  return kind === null ? null : { kind, reason: error.message, newestReported: null };
}
