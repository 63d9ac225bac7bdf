import { assert } from "#base/assert.ts";
import { backoffMs } from "#base/backoff.ts";
import { type Clock, every, type Timer } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError } from "#base/errors.ts";
import { type BrokerEpoch, brokerEpoch } from "#base/ids.ts";
import { encodeLine, LineDecoder } from "#base/json-lines.ts";
import { LimitedLogger } from "#base/limited-logger.ts";
import type { Logger } from "#base/logging.ts";
import { AdaptiveTimeout } from "#base/adaptive-timeout.ts";
import { TIERED_STORAGE } from "#contract/abilities.ts";
import type { BackupReport, FlushBackup } from "#contract/backup-control.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import {
  type AdminCall,
  CONTROL_LINE_BYTES_MAX,
  type ControllerAnnouncement,
  type Delta,
  HEARTBEAT_INTERVAL_MS,
  type IsrRefused,
  type MetadataReport,
  type QueryLogEnds,
  type Refused,
  type Registered,
  type Registration,
  type ShutdownReady,
  type Snapshot,
  type ToBroker,
  type ToController,
} from "#contract/control.ts";
import { LOSS_REPORT_FEATURE, NO_FEATURES } from "#contract/features.ts";
import { CONTROL_PATH } from "#contract/internal-routes.ts";
import type { HandOver, HandOverVoid } from "#contract/hand-over.ts";
import type { SkipDamaged } from "#contract/damage.ts";
import type { CheckConflict, TruncateLog } from "#contract/log-conflict.ts";
import { inRowPieces, PieceJoiner } from "#contract/row-pieces.ts";
import { type DiskShortage, isSameVersion, type MetadataVersion } from "#contract/rows.ts";
import type { BrokerStore } from "#contract/tiering.ts";
import type { SetAsideSummary } from "#contract/set-aside.ts";
import type { Address, ByteStream, Network } from "#ports/network.ts";
import type { QueryLoad } from "#contract/load.ts";
import { REPORTED_WAITS_MAX, type WaitingDeadLetters } from "#contract/dead-letters.ts";
import type { MirrorLagSummary } from "#contract/mirror-lag.ts";
import type { WaitReport } from "#contract/wait-report.ts";
import { ADMIN_TIMEOUT_MS, AdminCalls } from "./admin-calls.ts";
import { type ImageChange, type ImageUpdate, MetadataImage } from "./metadata-image.ts";
import { parseRedirect, parseToBroker } from "./parse.ts";
import { ReceivedEvents } from "./received-events.ts";
import { hasBackupRows, responseWithoutBackup } from "./without-backup.ts";
import { OPERATOR_REDIAL_MS_MAX, overloadDelayMs } from "./operator-redial.ts";

/** A controller's instruction to a broker's replicas, or to the broker itself. */
export type Directive =
  | IsrRefused
  | QueryLogEnds
  | QueryLoad
  | FlushBackup
  | HandOver
  | HandOverVoid
  | ShutdownReady
  | SkipDamaged
  | CheckConflict
  | TruncateLog;

export interface ControlHandlers {
  /** Called on each connection attempt, so that the registration is current. */
  registration(): Registration;
  /** The newest metadata that a controller ever sent this broker: the image, or that of an earlier process. */
  keptMetadata(): MetadataImage;
  /** The shortage of space on the broker's disk; null if it has enough space. */
  diskShortage(): DiskShortage | null;
  lacksInodes?(): boolean;
  lacksOauthKeys(): boolean;
  setAside?(): SetAsideSummary | null;
  mirrorLag?(): MirrorLagSummary | null;
  waitingDeadLetters?(): readonly WaitingDeadLetters[];
  /** Called once in every heartbeat interval, also without a session. */
  waits?(): WaitReport | undefined;
  /** For the registration and every heartbeat. Null or absent: the broker has no object store. */
  objectStore?(): BrokerStore | null;
  /** After every change of the image, in the same turn. */
  onChange(change: ImageChange, update: ImageUpdate): void;
  /**
   * The controller has registered this broker, and its snapshot is applied. Messages sent in earlier sessions may be
   * lost, so the handler must resend all state that the controller needs.
   */
  onRegistered(registered: Registered): void;
  onDirective(directive: Directive): void;
  /** Called at every heartbeat interval, also without a session. */
  onTick?(): void;
  /** This broker must not join the cluster; `refused.reason` is a one-line message for the user. */
  onRegistrationRejected(refused: Refused): void;
}

const SNAPSHOT_BYTES_MAX = 256 * 1024 * 1024;
const DIAL_TIMEOUT_MS = 1000;
const REDIAL_MS_MIN = 20;
const REDIAL_MS_MAX = 250;
/** An invalid message is likely to repeat, so it counts as this many failed connections. */
const INVALID_MESSAGE_FAILURES = 4;
/** Another controller may need this long to take over. After that, the broker logs a warning once a minute. */
const ABSENCE_MS = 10_000;
const ABSENCE_AGAIN_MS = 60_000;

type State =
  /** Recovering the data directory, which precedes registration. An announcement only sets the address to dial. */
  | { readonly kind: "recovering" }
  /** Waits before the next dial. */
  | { readonly kind: "idle" }
  | { readonly kind: "dialling" }
  /** Waiting for the controller's response to the registration. */
  | { readonly kind: "registering"; readonly stream: ByteStream; snapshot?: MetadataImage }
  | { readonly kind: "registered"; readonly stream: ByteStream }
  | { readonly kind: "stopped" };

/**
 * The broker's side of its control stream: it registers with the active controller, applies metadata in order, sends
 * heartbeats and proposals, and reconnects whenever the stream fails. While no controller is reachable, the broker
 * continues to serve the partitions that it leads.
 */
export class ControlSession {
  readonly events = new ReceivedEvents();
  readonly #clock: Clock;
  readonly #network: Network;
  readonly #logger: Logger;
  /** For a warning that a faulty controller causes again in every session. */
  readonly #limitedLogger: Logger;
  readonly #image: MetadataImage;
  readonly #handlers: ControlHandlers;
  readonly #calls: AdminCalls;
  readonly #timeout: AdaptiveTimeout;
  /** The configured controller address: the name of a Service, or the address of the only controller. */
  readonly #configured: Address;
  /** The address to dial: the configured address, or the one that a controller last reported. */
  #controller: Address;
  #state: State = { kind: "recovering" };
  #controllerEpoch = 0;
  #brokerEpoch: BrokerEpoch = brokerEpoch(-1);
  #clusterId = "";
  #sessionTimeoutMs = 0;
  #features = NO_FEATURES;
  #failures = 0;
  #redial: Timer | null = null;
  /** When to warn that there is no controller; null while there is one. */
  #warnAtMs: number | null = null;
  #heardAtMs = 0;
  #absenceMs = 0;
  #cannotCommit = false;
  #ticker: Timer | null = null;
  #waitingForSession: (() => void)[] = [];

  constructor(
    ports: { clock: Clock; network: Network; logger: Logger },
    options: { controller: Address; image: MetadataImage; handlers: ControlHandlers },
  ) {
    this.#clock = ports.clock;
    this.#network = ports.network;
    this.#logger = ports.logger;
    this.#limitedLogger = new LimitedLogger(ports);
    this.#calls = new AdminCalls(ports.clock);
    this.#timeout = new AdaptiveTimeout(ports.clock);
    this.#configured = options.controller;
    this.#controller = options.controller;
    this.#image = options.image;
    this.#handlers = options.handlers;
  }

  /** −1 until this broker has registered once. */
  get brokerEpoch(): BrokerEpoch {
    return this.#brokerEpoch;
  }

  /** "" until this broker has registered once. */
  get clusterId(): string {
    return this.#clusterId;
  }

  get isRegistered(): boolean {
    return this.#state.kind === "registered";
  }

  /** Stays true when the session is lost. */
  get hasRegistered(): boolean {
    return this.#brokerEpoch >= 0;
  }

  /** 0 until this broker has registered once. */
  get sessionTimeoutMs(): number {
    return this.#sessionTimeoutMs;
  }

  /** The time since the last message of a session. It is counted in ticks, so pauses of this process do not count. */
  get absenceMs(): number {
    return this.#absenceMs;
  }

  /** Whether an ISR change of this broker could be committed now, as far as the broker knows. */
  get canControllerCommit(): boolean {
    return this.isRegistered && !this.#cannotCommit && this.#absenceMs <= 2 * HEARTBEAT_INTERVAL_MS;
  }

  /** Whether the latest controller of this broker has stated the feature. */
  controllerHas(feature: string): boolean {
    return this.#features.has(feature);
  }

  start(): void {
    if (this.#state.kind === "stopped") return;
    assert(this.#state.kind === "recovering", "a session starts once");
    this.#state = { kind: "idle" };
    this.#ticker = every(this.#clock, HEARTBEAT_INTERVAL_MS, () => this.#tick());
    void this.#dial();
  }

  /** Closes the session. The broker does not reconnect afterwards. */
  stop(): void {
    this.#ticker?.cancel();
    this.#redial?.cancel();
    this.#stream?.close();
    this.#state = { kind: "stopped" };
    this.#calls.fail(kafkaErrors.NOT_CONTROLLER, "this broker is stopping");
  }

  /** Sends to the controller. Without a session the message is dropped; callers send it again from `onRegistered`. */
  send(message: ToController): void {
    if (message.type === "committedRecordsLost" && !this.controllerHas(LOSS_REPORT_FEATURE)) return;
    if (this.#state.kind === "registered") this.#state.stream.write(encodeLine(message));
  }

  /** Like `send`. The report is also dropped if the cluster has neither a backup nor a restore. */
  sendBackup(report: BackupReport): void {
    if (hasBackupRows(this.#image)) this.send(report);
  }

  /** Sends an admin request to the controller. Never rejects: a call without a response resolves to `failed`. */
  async admin(request: AdminRequest): Promise<AdminResponse> {
    const response = await this.#ask(request);
    if (response.kind !== "failed" || response.isMoving !== true) return response;
    await this.#session();
    return this.#ask(request);
  }

  async #ask(request: AdminRequest): Promise<AdminResponse> {
    if (!this.isRegistered) await this.#session();
    if (!this.isRegistered) {
      const errorMessage = "no controller is reachable; retry the request";
      return { kind: "failed", errorCode: kafkaErrors.NOT_CONTROLLER, errorMessage };
    }
    const { stream } = this.#state as { readonly stream: ByteStream };
    const response = hasBackupRows(this.#image) ? null : responseWithoutBackup(request);
    if (response !== null) return response;
    return this.#calls.ask(request, (call) => this.#sendCall(stream, call));
  }

  /** A client's request may exceed the controller's message size limit. */
  #sendCall(stream: ByteStream, call: AdminCall): void {
    const line = encodeLine(call);
    if (line.length <= CONTROL_LINE_BYTES_MAX) return stream.write(line);
    const errorMessage = "the request is too large for the controller; split it into smaller requests";
    const response = { kind: "failed", errorCode: kafkaErrors.INVALID_REQUEST, errorMessage } as const;
    this.#calls.onAnswer({ type: "adminAnswer", call: call.call, response });
  }

  /**
   * Handles the announcement of a new controller's address.
   * @returns false if the controller belongs to another cluster, or a newer controller is already known.
   */
  onAnnouncement(announcement: ControllerAnnouncement): boolean {
    if (announcement.controllerEpoch < this.#controllerEpoch) return false;
    if (this.#clusterId !== "" && announcement.clusterId !== this.#clusterId) return false;
    // A Cluster restored into another namespace has the same metadata and token. Only the URL path, which contains the
    // namespace, tells the two controllers apart.
    if ((announcement.http.path ?? "") !== (this.#configured.path ?? "")) return false;
    const isSame = announcement.http.host === this.#controller.host && announcement.http.port === this.#controller.port;
    this.#controller = announcement.http;
    // The broker may have connected before the announcement arrived, for example through the operators' Service.
    const isThere = this.isRegistered ? announcement.controllerEpoch === this.#controllerEpoch : isSame;
    if (isThere && this.#stream !== null) return true;
    if (!isSame && this.#state.kind === "dialling") this.#state = { kind: "idle" };
    this.#break("another controller took over");
    this.#redialNow();
    return true;
  }

  get #stream(): ByteStream | null {
    const state = this.#state;
    return state.kind === "registering" || state.kind === "registered" ? state.stream : null;
  }

  /** Resolves at this broker's next registration, or after a timeout. */
  #session(): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#clock.after(ADMIN_TIMEOUT_MS / 3, resolve);
      this.#waitingForSession.push(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  async #dial(): Promise<void> {
    if (this.#state.kind !== "idle") return;
    const dialling: State = { kind: "dialling" };
    this.#state = dialling;
    const address = this.#controller;
    const startMs = this.#clock.monotonic();
    const result = await this.#timeout.attempt(DIAL_TIMEOUT_MS, (limit) =>
      this.#network.exchange(address, CONTROL_PATH, limit),
    );
    if (this.#state !== dialling) {
      if (result.kind === "accepted") result.stream.destroy();
      return;
    }
    if (result.kind === "accepted") return this.#open(result.stream);
    this.#state = { kind: "idle" };
    if (result.kind === "refused") this.#controller = parseRedirect(result.text) ?? this.#controller;
    // The controller that announced itself may be gone for good, and the next one may not know this broker.
    else if (this.#controller === address) this.#controller = this.#configured;
    const why = result.kind === "refused" ? `${result.status} ${result.text}` : result.reason;
    this.#logger.debug("cannot open a session with the controller", {
      controller: `${address.host}:${address.port}`,
      why,
    });
    this.#warnOfAbsence(address, why);
    // A redirect changes the address, and an announcement resets the count of failures. Neither must wait.
    const isRejectedAgain = result.kind === "refused" && this.#controller === address && this.#failures > 0;
    this.#redialLater(isRejectedAgain ? overloadDelayMs(this.#clock.monotonic() - startMs) : 0);
  }

  /** The broker cannot tell whether the controller is down or only unreachable, so the warning covers both. */
  #warnOfAbsence({ host, port }: Address, why: string): void {
    const nowMs = this.#clock.monotonic();
    this.#warnAtMs ??= nowMs + ABSENCE_MS;
    if (nowMs < this.#warnAtMs) return;
    this.#warnAtMs = nowMs + ABSENCE_AGAIN_MS;
    const cost =
      this.#clusterId === ""
        ? "this broker cannot serve clients until it has registered"
        : "if the controller is running, it moves this broker's leaderships; if it is down, do not restart any " +
          "broker, because acks=all writes to all of that broker's partitions would stall";
    this.#logger.warn(`no controller is reachable: ${cost}`, { controller: `${host}:${port}`, why });
  }

  #redialLater(operatorDelayMsMin: number = 0): void {
    if (this.#state.kind === "stopped") return;
    this.#redial?.cancel();
    const isKnownToOperator = this.#configured.path !== undefined && this.#clusterId !== "";
    const limits = { minMs: REDIAL_MS_MIN, maxMs: isKnownToOperator ? OPERATOR_REDIAL_MS_MAX : REDIAL_MS_MAX };
    const delayMs = Math.max(backoffMs(++this.#failures, limits), isKnownToOperator ? operatorDelayMsMin : 0);
    this.#redial = this.#clock.after(delayMs, () => void this.#dial());
  }

  #redialNow(): void {
    this.#failures = 0;
    this.#redial?.cancel();
    void this.#dial();
  }

  #open(stream: ByteStream): void {
    this.#state = { kind: "registering", stream };
    this.#heardAtMs = this.#clock.monotonic();
    const decoder = new LineDecoder(SNAPSHOT_BYTES_MAX);
    const joiner = new PieceJoiner();
    stream.onData = (chunk) => this.#receive(stream, () => joiner.push(decoder.push(chunk), parseToBroker));
    stream.onClose = () => {
      if (this.#stream !== stream) return;
      this.#lose("the control stream was disconnected");
      this.#redialLater();
    };
    stream.write(encodeLine(this.#registration()));
  }

  #registration(): Registration {
    const registration = this.#handlers.registration();
    const objectStore = this.#handlers.objectStore?.() ?? null;
    if (objectStore === null) return registration;
    return { ...registration, abilities: [...(registration.abilities ?? []), TIERED_STORAGE], objectStore };
  }

  #receive(stream: ByteStream, read: () => (ToBroker | null)[]): void {
    if (this.#stream !== stream) return;
    this.#heardAtMs = this.#clock.monotonic();
    if (this.isRegistered) this.#absenceMs = 0;
    let messages: (ToBroker | null)[];
    try {
      messages = read();
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      this.#limitedLogger.warn("received an invalid message from the controller; reconnecting", { why: error.message });
      this.#failures = INVALID_MESSAGE_FAILURES;
      this.#breakAndRedial("invalid message");
      return;
    }
    for (const message of messages) {
      if (this.#stream !== stream) return;
      if (message !== null) this.#act(message);
    }
  }

  #act(message: ToBroker): void {
    switch (message.type) {
      case "snapshot":
        return this.#onSnapshot(message);
      case "registered":
        return this.#onRegistered(message);
      case "refused":
        return this.#onRefused(message);
      case "delta":
        return this.#onDelta(message);
      case "clusterEvent":
        if (this.isRegistered) this.events.add(message.event);
        return;
      case "totalQuotasChanged":
        if (this.isRegistered) this.#image.applyTotalQuotas(message.rules);
        return;
      case "controllerHeartbeat":
        this.#cannotCommit = message.cannotCommit === true;
        if (!this.#isCurrent(message.version))
          this.#breakAndRedial("the controller has a newer metadata version than this broker received");
        return;
      case "adminAnswer":
        return this.#calls.onAnswer(message);
      case "queryMetadata":
        return this.#reportMetadata();
      default:
        if (this.isRegistered) this.#handlers.onDirective(message);
    }
  }

  #reportMetadata(): void {
    const kept = this.#handlers.keptMetadata();
    const stream = this.#stream;
    if (kept.version === null || stream === null) return;
    const report: MetadataReport = { type: "metadataReport", version: kept.version, rows: kept.snapshot() };
    for (const line of inRowPieces(report)) stream.write(encodeLine(line));
  }

  #onSnapshot({ version, rows }: Snapshot): void {
    if (this.#state.kind !== "registering") return;
    this.#state.snapshot = new MetadataImage();
    this.#state.snapshot.applySnapshot(rows, version);
  }

  /** Null when the controller's update is based on a version that this broker does not have. */
  #updateOf({ version, writer, since, snapshot: rows }: Registered): ImageUpdate | null {
    const base = (this.#state.kind === "registering" ? this.#state.snapshot : null) ?? this.#handlers.keptMetadata();
    if (base.version === null || !isSameVersion(base.version, since)) return null;
    const update: ImageUpdate = { kind: "catchUp", version, writer, rows };
    if (base === this.#image) return update;
    // Update the stored metadata before replicas see it: its old rows may still name this broker as a leader.
    base.apply(update);
    return base.asUpdate();
  }

  #apply(update: ImageUpdate): void {
    this.#handlers.onChange(this.#image.apply(update), update);
  }

  #isCurrent(version: MetadataVersion): boolean {
    const known = this.#image.version;
    return known !== null && known.controllerEpoch === version.controllerEpoch && known.sequence === version.sequence;
  }

  #onRegistered(message: Registered): void {
    const stream = this.#stream;
    assert(stream !== null, "a message is handled only while its stream is open");
    if (message.controllerEpoch < this.#controllerEpoch) {
      this.#breakAndRedial("a stale controller responded");
      return;
    }
    const update = this.#updateOf(message);
    if (update === null) return this.#breakAndRedial("a metadata update is missing");
    this.#controllerEpoch = message.controllerEpoch;
    this.#clusterId = message.clusterId;
    this.#brokerEpoch = message.brokerEpoch;
    this.#sessionTimeoutMs = message.sessionTimeoutMs;
    this.#features = stream.features;
    this.#state = { kind: "registered", stream };
    this.#warnAtMs = null;
    this.#absenceMs = 0;
    this.#failures = 0;
    this.#image.applyTotalQuotas(message.totalQuotas);
    this.#apply(update);
    this.#sendHeartbeat();
    this.#handlers.onRegistered(message);
    const waiting = this.#waitingForSession;
    this.#waitingForSession = [];
    for (const wake of waiting) wake();
  }

  #onRefused(message: Refused): void {
    if (message.controller !== null) this.#controller = message.controller;
    if (message.code === "WRONG_CLUSTER" || message.code === "WRONG_VERSION" || message.code === "DUPLICATE_BROKER") {
      this.#handlers.onRegistrationRejected(message);
    }
    this.#logger.warn("registration rejected by the controller", { code: message.code, reason: message.reason });
    this.#breakAndRedial(message.reason);
  }

  #onDelta(message: Delta): void {
    if (!this.isRegistered) return;
    const known = this.#image.version;
    const isNext =
      known !== null &&
      known.controllerEpoch === message.version.controllerEpoch &&
      known.sequence + 1 === message.version.sequence;
    if (!isNext) {
      this.#breakAndRedial("a metadata update is missing");
      return;
    }
    this.#cannotCommit = false;
    this.#apply({ kind: "delta", version: message.version, rows: message.rows });
  }

  #tick(): void {
    const waits = this.#handlers.waits?.();
    const silentMs = this.#clock.monotonic() - this.#heardAtMs;
    if (this.#state.kind === "registering") {
      if (silentMs > this.#timeout.stretch(2 * DIAL_TIMEOUT_MS)) this.#breakAndRedial("registration timed out");
    } else if (this.#state.kind === "registered") {
      if (silentMs > this.#sessionTimeoutMs) this.#breakAndRedial("the controller's heartbeat timed out");
      else this.#sendHeartbeat(waits);
    }
    this.#absenceMs += HEARTBEAT_INTERVAL_MS;
    this.#handlers.onTick?.();
  }

  /** Sends the contents of the next heartbeat to the controller immediately. */
  hurryHeartbeat(): void {
    if (this.isRegistered) this.#sendHeartbeat();
  }

  #sendHeartbeat(waits?: WaitReport): void {
    const diskShortage = this.#handlers.diskShortage();
    const setAside = this.#handlers.setAside?.() ?? null;
    const objectStore = this.#handlers.objectStore?.() ?? null;
    const mirrorLag = this.#handlers.mirrorLag?.() ?? null;
    const waitingDeadLetters = this.#handlers.waitingDeadLetters?.().slice(0, REPORTED_WAITS_MAX) ?? [];
    this.send({
      type: "heartbeat",
      brokerEpoch: this.#brokerEpoch,
      applied: this.#image.version,
      ...(diskShortage === null ? {} : { diskShortage }),
      ...(this.#handlers.lacksInodes?.() === true ? { lacksInodes: true } : {}),
      ...(setAside === null ? {} : { setAside }),
      ...(waits === undefined ? {} : { waits }),
      ...(mirrorLag === null ? {} : { mirrorLag }),
      ...(waitingDeadLetters.length === 0 ? {} : { waitingDeadLetters }),
      ...(this.#handlers.lacksOauthKeys() ? { lacksOauthKeys: true } : {}),
      ...(objectStore === null ? {} : { objectStore }),
    });
  }

  #breakAndRedial(reason: string): void {
    this.#break(reason);
    this.#redialLater();
  }

  #break(reason: string): void {
    const stream = this.#stream;
    if (stream === null) return;
    this.#lose(reason);
    stream.destroy();
  }

  #lose(reason: string): void {
    if (this.isRegistered) this.#logger.info("control session lost", { reason });
    this.#state = { kind: "idle" };
    this.#calls.fail(
      kafkaErrors.REQUEST_TIMED_OUT,
      "the session with the controller was lost; the change may still be applied",
    );
  }
}
