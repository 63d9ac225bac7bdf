import { tokensOf } from "#adapters/token-match.ts";
import { type Clock, sleep, type Timer, within } from "#base/clock.ts";
import type { BrokerId, ControllerEpoch } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import type { ControllerCondition } from "#contract/controller-status.ts";
import {
  DECLARATION_TIMEOUT_MS,
  DECLARE_SCHEMA_PATH,
  type DeclarationResult,
  declarationResultOf,
  registryUnavailable,
  type SchemaDeclaration,
} from "#contract/schema-declaration.ts";
import type { Address, ByteStream, Network } from "#ports/network.ts";
import type { Tokens } from "#ports/tokens.ts";
import type { SilentAddress } from "../../controller/sessions/failure-detector.ts";
import { blankOverview } from "../inspection/inspector.ts";
import type {
  Breakdown,
  ClusterControl,
  ClusterControlOptions,
  ClusterName,
  RecoverOutcome,
} from "../ports/cluster-control.ts";
import {
  type ClusterUpdate,
  type ClusterOverview,
  type ClusterQuestions,
  EMPTY_UPDATE,
} from "../ports/cluster-overview.ts";
import type { TenantOverview } from "../ports/tenant-overview.ts";
import { isLarge } from "./cluster-size.ts";
import {
  type AnswerTo,
  type ControllerCalls,
  type ControllerRun,
  type Heap,
  MOVING,
  notController,
  type RunSetup,
  STARTING,
  type Vitals,
} from "./controller-run.ts";
import { RestartDelays } from "./restart-delays.ts";
import type { StartTurns } from "./start-turns.ts";

export interface SupervisorPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  /** The network between this cluster's processes. */
  networkOf(cluster: ClusterName, options: { tokens: Tokens; allowsPlaintext: () => boolean }): Network;
  /** The brokers of all clusters that were silent just before this process took over. */
  silentBrokers?(): readonly SilentAddress[];
  runIn(thread: "shared" | "own", ports: { logger: Logger; network: Network }, setup: RunSetup): ControllerRun;
}

export interface Supervision {
  readonly cluster: ClusterName;
  readonly address: Address;
  readonly onBreakdown: () => void;
}

/** Before a controller leaves the shared thread, requests that it has begun get so long to finish. */
const FINISH_MS = 1000;
/** Further requests wait so long for the controller in its own thread. */
const MOVE_MS = 10_000;
/** A breakdown is told for so long, also when the next controller works. */
const REMEMBERED_MS = 600_000;
const NOT_RUNNING = notController("this controller is not active; try again");

/**
 * One cluster's controller as the main thread sees it. Chooses its thread, and starts it anew when it has broken down.
 * To brokers either is a takeover: they serve on, and register again.
 */
export class SupervisedController implements ClusterControl {
  readonly cluster: ClusterName;
  readonly tokens: Tokens;
  readonly restarts: Record<Breakdown["kind"] | "requested", number> = {
    outOfMemory: 0,
    standstill: 0,
    bug: 0,
    requested: 0,
  };
  hasStarted = false;
  /** What the controller said last. */
  lastOverview = blankOverview("starting");
  /** As of the last `measure`. */
  lastTenants: readonly TenantOverview[] = [];
  readonly #ports: SupervisorPorts;
  readonly #supervision: Supervision;
  readonly #logger: Logger;
  readonly #network: Network;
  readonly #delays: RestartDelays;
  readonly #listeners = new Set<(clusterUpdate: ClusterUpdate) => void>();
  #options: ClusterControlOptions;
  #isLarge: boolean;
  #run: ControllerRun | null = null;
  /** The thread that loads its code while the controller in the shared one still decides. */
  #next: ControllerRun | null = null;
  #move: Promise<void> | null = null;
  #vitals: Vitals = { ...STARTING, condition: "ended" };
  #opened = Promise.withResolvers<void>();
  readonly #settled = Promise.withResolvers<void>();
  #onDial: () => void = () => {};
  #breakdown: (Breakdown & { readonly atMs: number }) | null = null;
  #again: Timer | null = null;
  #readers = 0;

  constructor(ports: SupervisorPorts, options: ClusterControlOptions, supervision: Supervision) {
    this.#ports = ports;
    this.#options = options;
    this.#supervision = supervision;
    this.cluster = supervision.cluster;
    this.tokens = tokensOf(() => this.#options.tokens);
    this.#logger = loggerOf(ports.logger, this.cluster);
    this.#network = ports.networkOf(this.cluster, { tokens: this.tokens, allowsPlaintext: () => this.allowsPlaintext });
    this.#delays = new RestartDelays(ports.clock);
    this.#isLarge = isLarge({ rows: options.size?.partitions ?? 0, brokers: options.size?.brokers ?? 0 });
  }

  get condition(): ControllerCondition {
    return this.#vitals.condition;
  }

  /** See `Controller.allowsPlaintext`. Between two controllers it is what the last one knew. */
  get allowsPlaintext(): boolean {
    return this.#vitals.allowsPlaintext && this.#options.isTlsOnly !== true;
  }

  get breakdown(): Breakdown | null {
    const last = this.#breakdown;
    return last !== null && this.#ports.clock.monotonic() - last.atMs < REMEMBERED_MS ? last : null;
  }

  /** Null without a thread of its own. */
  get heap(): Heap | null {
    return this.#run?.heap ?? null;
  }

  /** Resolves when the controller answers brokers, or has ended. */
  get opened(): Promise<void> {
    return this.#opened.promise;
  }

  /** Resolves when the first controller is settled (see `Vitals`), in whichever thread, or has ended. */
  get settled(): Promise<void> {
    return this.#settled.promise;
  }

  /** Starts the first controller. That of a small cluster with brokers takes a turn, until one of them has dialled. */
  start(turns: StartTurns): void {
    this.#onVitals(STARTING);
    if (this.#isLarge || this.#options.clusterId === "") return this.#start();
    turns.take(async () => {
      if (this.condition === "ended" || this.#again !== null) return;
      this.#start();
      await new Promise<void>((resolve) => (this.#onDial = resolve));
    });
  }

  /** What the reconciler says now. */
  update(options: ClusterControlOptions): void {
    const isRestartAsked = options.restart !== undefined && options.restart !== this.#options.restart;
    this.#options = options;
    if (!isRestartAsked) return void this.#run?.call("update", options);
    this.#logger.warn("restarting the controller on request");
    this.restarts.requested++;
    this.#restartAfter(0);
  }

  /** Ends this controller alone, and starts another after a while. */
  abandon(kind: Breakdown["kind"], detail: string): void {
    this.#logger.error("controller failed; restarting it", { why: kind, detail });
    this.restarts[kind]++;
    this.#breakdown = { kind, isRepeated: this.breakdown?.kind === kind, atMs: this.#ports.clock.monotonic() };
    this.#restartAfter(this.#delays.nextMs());
    this.#supervision.onBreakdown();
  }

  /** See `Controller.retire`. A controller that changes its thread does that first. */
  async retire(): Promise<void> {
    await this.#call("retire");
  }

  async stop(): Promise<void> {
    this.#listeners.clear();
    this.#settled.resolve();
    await this.#end("ended");
  }

  async overview(): Promise<ClusterOverview> {
    this.lastOverview =
      (await this.#call("overview")) ?? blankOverview(this.condition === "ended" ? "ended" : "starting");
    return this.lastOverview;
  }

  /** Refreshes what the metrics read. */
  async measure(): Promise<void> {
    const [, answer] = await Promise.all([this.overview(), this.read("tenants")]);
    this.lastTenants = answer?.tenants ?? [];
  }

  read<Name extends keyof ClusterQuestions>(question: Name, ...about: Parameters<ClusterQuestions[Name]>) {
    return this.#call("read", question, about) as Promise<ReturnType<ClusterQuestions[Name]> | null>;
  }

  async admin(request: AdminRequest): Promise<AdminResponse> {
    const first = await this.#call("admin", request);
    return (first === MOVING ? await this.#call("admin", request) : first) ?? NOT_RUNNING;
  }

  async declareSchema(declaration: SchemaDeclaration): Promise<DeclarationResult> {
    const address = await this.read("registryBroker");
    if (address === null) return registryUnavailable("no broker is registered");
    const limit = { timeoutMs: DECLARATION_TIMEOUT_MS };
    return declarationResultOf(await this.#network.post(address, DECLARE_SCHEMA_PATH, declaration, limit));
  }

  async onPost(path: string, body: unknown): Promise<{ status: number; body: unknown }> {
    const first = await this.#call("post", path, body);
    const answer = first?.body === MOVING ? await this.#call("post", path, body) : first;
    return answer ?? { status: 200, body: NOT_RUNNING };
  }

  onExchange(path: string, accept: () => ByteStream, refuse: (status: number, text: string) => void): void {
    if (this.#vitals.isOpen) this.#onDial();
    if (this.#run === null) refuse(503, "this controller is starting");
    else this.#run.onExchange(path, accept, refuse);
  }

  suspect(broker: BrokerId): void {
    void this.#run?.call("suspect", broker);
  }

  async recover(epoch: ControllerEpoch): Promise<RecoverOutcome> {
    return (await this.#call("recover", epoch)) ?? { kind: "failed", reason: "the controller is restarting" };
  }

  /** The whole status as JSON; null between two controllers. */
  statusPieces(): AsyncIterable<string> | null {
    return this.#run === null ? null : statusPiecesOf(this.#run, ++this.#readers);
  }

  subscribe(listener: (clusterUpdate: ClusterUpdate) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  notify(clusterUpdate: ClusterUpdate): void {
    for (const listener of this.#listeners) listener(clusterUpdate);
  }

  async #call<Name extends keyof ControllerCalls>(
    name: Name,
    ...given: Parameters<ControllerCalls[Name]>
  ): AnswerTo<Name> {
    if (this.#move !== null) await this.#move;
    return this.#run === null ? null : this.#run.call(name, ...given);
  }

  #start(run = this.#newRun()): void {
    this.#run = run;
    this.#delays.onStart();
    run.start(this.#options);
  }

  #newRun(): ControllerRun {
    const { cluster, address } = this.#supervision;
    const whileInUse =
      <Given extends unknown[]>(handle: (...given: Given) => void) =>
      (...given: Given): void => {
        if (run === this.#run || run === this.#next) handle(...given);
      };
    const events: RunSetup["events"] = {
      onClusterUpdate: whileInUse((clusterUpdate) => this.notify(clusterUpdate)),
      onVitals: whileInUse((vitals) => this.#onVitals(vitals)),
      onOutgrown: this.#isLarge ? null : whileInUse(() => this.#onOutgrown()),
      onBreakdown: whileInUse((kind, detail) => this.abandon(kind, detail)),
    };
    const ports = { logger: this.#logger, network: this.#network };
    const setup = { cluster, address, events, isSuspect: this.breakdown !== null };
    const run: ControllerRun = this.#ports.runIn(this.#isLarge ? "own" : "shared", ports, setup);
    return run;
  }

  #onVitals(vitals: Vitals): void {
    const silent = vitals.isOpen && !this.#vitals.isOpen ? (this.#ports.silentBrokers?.() ?? []) : [];
    if (silent.length > 0) void this.#run?.call("noteSilence", silent);
    this.#vitals = vitals.isOpen ? vitals : { ...vitals, allowsPlaintext: this.#vitals.allowsPlaintext };
    this.hasStarted ||= vitals.isOpen;
    if (vitals.isOpen) this.#opened.resolve();
    if (vitals.isSettled) this.#settled.resolve();
  }

  #onOutgrown(): void {
    if (this.#isLarge) return;
    this.#isLarge = true;
    this.#logger.info("moving the controller of a large cluster to its own thread");
    this.#move = this.#moveOut().finally(() => (this.#move = null));
  }

  async #moveOut(): Promise<void> {
    const { clock } = this.#ports;
    const next = this.#newRun();
    this.#next = next;
    await Promise.all([next.loaded, this.#run && within(clock, FINISH_MS, this.#run.call("finishRequests"))]);
    // The last answers leave before their streams end.
    await sleep(clock, 0);
    if (this.#next !== next) return;
    this.#next = null;
    void this.#end("starting");
    this.#start(next);
    await within(clock, MOVE_MS, this.opened);
  }

  #restartAfter(delayMs: number): void {
    this.#settled.resolve();
    void this.#end("starting");
    this.#again = this.#ports.clock.after(delayMs, () => this.#start());
    this.notify({ ...EMPTY_UPDATE, isEverything: true });
  }

  /** A write that is still on its way cannot harm the next controller: the store refuses it. */
  async #end(condition: ControllerCondition): Promise<void> {
    const [run, next] = [this.#run, this.#next];
    [this.#run, this.#next] = [null, null];
    this.#again?.cancel();
    this.#onVitals({ ...STARTING, condition });
    this.#opened.resolve();
    if (condition === "starting") this.#opened = Promise.withResolvers();
    await Promise.all([run?.stop(), next?.stop()]);
  }
}

async function* statusPiecesOf(run: ControllerRun, reader: number): AsyncGenerator<string> {
  try {
    for (;;) {
      const piece = await run.call("readStatus", reader);
      if (piece === null) return;
      yield piece;
    }
  } finally {
    void run.call("closeStatus", reader);
  }
}

/** Each line names its cluster. */
function loggerOf(logger: Logger, { namespace, name }: ClusterName): Logger {
  const who = { cluster: name, namespace };
  return {
    debug: (message, fields) => logger.debug(message, { ...who, ...fields }),
    info: (message, fields) => logger.info(message, { ...who, ...fields }),
    warn: (message, fields) => logger.warn(message, { ...who, ...fields }),
    error: (message, fields) => logger.error(message, { ...who, ...fields }),
  };
}
