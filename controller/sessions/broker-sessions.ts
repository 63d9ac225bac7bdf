import type { Clock } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import {
  keptVersionOf,
  type Delta,
  type Refused,
  type Heartbeat,
  type Registration,
  type ToBroker,
  type ToController,
} from "#contract/control.ts";
import type { CopyProgress } from "#contract/copy-progress.ts";
import type { WaitingDeadLetters } from "#contract/dead-letters.ts";
import type { MirrorLagSummary } from "#contract/mirror-lag.ts";
import type { DiskShortage, MetadataVersion } from "#contract/rows.ts";
import type { BrokerStore } from "#contract/tiering.ts";
import { totalQuotaRulesOf } from "#contract/total-quotas.ts";
import { isSameSummary, type SetAsideSummary } from "#contract/set-aside.ts";
import type { ByteStream } from "#ports/network.ts";
import type { BackupReports } from "../backup/backup-reports.ts";
import type { LoadQueries } from "../balancing/load-queries.ts";
import type { DecisionQueue } from "../commits/decision-queue.ts";
import type { DegradationMonitor } from "../demotion/degradation-monitor.ts";
import type { Change } from "../machine/changes.ts";
import type { EventResult } from "../machine/decision.ts";
import { judgeKeptVersion } from "../machine/kept-version.ts";
import { isOlderCopy } from "../machine/restart.ts";
import { movesAwayFrom } from "../machine/successors.ts";
import type { BrokerRecord } from "../machine/state.ts";
import { isStoreRecorded } from "../machine/tiering/broker-store.ts";
import type { HandOvers } from "../moves/hand-overs.ts";
import type { LogComparison } from "../recovery/log-comparison.ts";
import { type ConflictLinks, onConflictChecked, onConflictReported } from "../recovery/log-conflicts.ts";
import type { EventFeed } from "../timeline/event-feed.ts";
import type { FailureDetector } from "./failure-detector.ts";
import { IsrProposalQueue } from "./isr-proposal-queue.ts";
import type { MetadataFeed } from "./metadata-feed.ts";
import { Session, type SessionHolder } from "./session.ts";

export interface BrokerSessionsOptions {
  readonly queue: DecisionQueue;
  readonly feed: MetadataFeed;
  readonly events: EventFeed;
  readonly detector: FailureDetector;
  readonly degradation: DegradationMonitor;
  readonly handOvers: HandOvers;
  readonly comparison: LogComparison;
  readonly backupReports: BackupReports;
  readonly loadQueries: LoadQueries;
  readonly sessionTimeoutMs: number;
  /** Whether a process of this cluster can be where the registry says. */
  hasClusterAddress(broker: BrokerRecord): boolean;
  admin(request: AdminRequest): Promise<AdminResponse>;
  onCopyProgress(broker: BrokerId, message: CopyProgress): void;
  /** A broker was told more than the store knows. */
  onAhead(reason: string, reported: MetadataVersion): void;
}

/** A stream without a registration is closed after this. */
const REGISTER_TIMEOUT_MS = 5000;

/** The brokers' control streams: registration, what they report, and what they are told. */
export class BrokerSessions {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #options: BrokerSessionsOptions;
  readonly #open = new Set<Session>();
  /** Brokers that reported a version without a checksum that the store never had. */
  readonly #unverifiedAhead = new Set<BrokerId>();
  /** Registered ones, by broker. */
  readonly #sessions = new Map<BrokerId, Session>();
  readonly #leaving = new Set<Session>();
  readonly #conflicts: ConflictLinks;
  readonly #proposals: IsrProposalQueue;

  constructor(ports: { clock: Clock; logger: Logger }, options: BrokerSessionsOptions) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#options = options;
    this.#proposals = new IsrProposalQueue(options.queue);
    this.#conflicts = {
      logger: ports.logger,
      state: () => options.queue.state,
      send: (broker, message) => void this.send(broker, message),
      submit: (event, done) => options.queue.submit(event, done),
    };
  }

  /** The process that has a session under this id; null without one. */
  holder(broker: BrokerId): SessionHolder | null {
    return this.#sessions.get(broker)?.holder ?? null;
  }

  lacksOauthKeys(broker: BrokerId): boolean {
    return this.#sessions.get(broker)?.lacksOauthKeys === true;
  }

  waitingDeadLetters(broker: BrokerId): readonly WaitingDeadLetters[] | undefined {
    return this.#sessions.get(broker)?.waitingDeadLetters;
  }

  mirrorLag(broker: BrokerId): MirrorLagSummary | undefined {
    return this.#sessions.get(broker)?.mirrorLag;
  }

  /** @returns false when the broker has no session. */
  send(broker: BrokerId, message: ToBroker): boolean {
    const session = this.#sessions.get(broker);
    session?.send(message);
    return session !== undefined;
  }

  broadcast(line: Uint8Array): void {
    for (const session of this.#sessions.values()) session.sendLine(line);
  }

  /** Tells every broker of a commit. */
  publish(delta: Delta, changes: readonly Change[]): void {
    this.#options.feed.publish(delta, changes, this.#sessions.values());
  }

  /** Sends the tenants' total quotas to every broker, after a change of the tenancy. */
  publishTotalQuotas(): void {
    const rules = totalQuotaRulesOf(this.#options.queue.state.tenancy);
    for (const session of this.#sessions.values()) session.send({ type: "totalQuotasChanged", rules });
  }

  registered(): Iterable<Session> {
    return this.#sessions.values();
  }

  /** Brokers that have a session, or wait for the answer to their registration. */
  present(): Set<BrokerId> {
    return new Set([...this.#open].flatMap(({ registration }) => registration?.brokerId ?? []));
  }

  /** Ends a broker's session: it may register again. */
  end(broker: BrokerId, reason: string): void {
    const session = this.#sessions.get(broker);
    if (session === undefined) return;
    this.#drop(session);
    session.break(reason);
  }

  stop(): void {
    this.#options.feed.stop();
    this.#sessions.clear();
    for (const session of this.#open) session.break("the controller is stopping");
    this.#open.clear();
  }

  accept(stream: ByteStream): void {
    const session = new Session(stream, {
      onMessage: (from, message) => this.#onMessage(from, message),
      onClose: (from, reason) => this.#onClose(from, reason),
      // A broker sends no heartbeats before it has its whole snapshot.
      onProgress: ({ holder }) => {
        if (holder !== null) this.#options.detector.heard(holder);
      },
    });
    this.#open.add(session);
    this.#clock.after(REGISTER_TIMEOUT_MS, () => {
      if (session.registration === null) session.break("the broker did not register in time");
    });
  }

  #onClose(session: Session, reason: string): void {
    this.#open.delete(session);
    this.#leaving.delete(session);
    const { holder } = session;
    if (holder === null || this.#sessions.get(holder.broker) !== session) return;
    this.#drop(session);
    this.#logger.info("control stream closed", { broker: holder.broker, reason });
    this.#options.detector.disconnected(holder.broker, holder.incarnation);
  }

  #drop(session: Session): void {
    const { holder } = session;
    if (holder === null) return;
    this.#sessions.delete(holder.broker);
    session.holder = null;
    this.#options.handOvers.onSessionLost(holder.broker);
    this.#options.loadQueries.onSessionLost(holder.broker);
  }

  #onMessage(session: Session, message: ToController): void {
    if (message.type === "register") {
      if (session.registration !== null) return session.break("the broker registered twice");
      session.registration = message;
      session.lacksOauthKeys = message.lacksOauthKeys === true;
      this.#options.detector.heard({ broker: message.brokerId, incarnation: message.incarnation });
      void this.#register(session, message);
      return;
    }
    if (session.holder === null) return session.break("the broker is not registered");
    this.#options.detector.heard(session.holder);
    this.#act(session, session.holder, message);
  }

  #act(session: Session, holder: SessionHolder, message: Exclude<ToController, Registration>): void {
    const { queue, handOvers, comparison } = this.#options;
    const { broker } = holder;
    switch (message.type) {
      case "heartbeat":
        return this.#onHeartbeat(session, holder, message);
      case "isrProposal":
        return this.#proposals.add({ session, broker: holder.broker, proposal: message });
      case "logEnds":
        return comparison.onLogEnds(holder, message);
      case "handOverReady":
        return handOvers.onReady(broker, message);
      case "handOverProgress":
        return handOvers.onProgress(broker, message);
      case "topicRemoved":
        return queue.submit({ kind: "topicRemoved", broker, topicId: message.topicId });
      case "replicaRemoved": {
        const { topicId, partition, leaderEpoch } = message;
        return queue.submit({ kind: "replicaRemoved", broker, partition: { topicId, partition }, leaderEpoch });
      }
      case "copyProgress":
        return this.#options.onCopyProgress(broker, message);
      case "loadReport":
        return this.#options.loadQueries.onReport(broker, message);
      case "synced": {
        const { topicId, partition, leaderEpoch, partitionEpoch, synced } = message;
        const name = { topicId, partition };
        return queue.submit({ kind: "syncedReported", broker, partition: name, leaderEpoch, partitionEpoch, synced });
      }
      case "shutdownWish":
        return void this.#shutDown(session, holder);
      case "storageFailed":
        // Its leaders must move at once: it appends nothing more.
        this.#logger.error("broker has a failed disk", { broker });
        return queue.submit({ kind: "brokersLost", brokers: [holder], cause: "disk-failed" });
      case "replicaDamage":
        return queue.submit({ kind: "damageReported", broker, brokerEpoch: holder.epoch, report: message });
      case "logConflict":
        return onConflictReported(this.#conflicts, holder, message.conflict);
      case "committedRecordsLost":
        return queue.submit({ kind: "lossChecksDisproved", broker, partition: message });
      case "conflictChecked":
        return onConflictChecked(this.#conflicts, broker, message);
      case "storeChecked":
      case "storeConflict":
      case "storePurged":
        return queue.submit({ kind: "tieringReported", broker, report: message });
      case "backupProgress":
      case "backupConflict":
      case "backupFlushed":
      case "restoreLoaded":
      case "historyCopied":
      case "restoreProgress":
      case "nothingToRestore":
      case "restoreUnpinned":
        return this.#options.backupReports.onReport(holder, message);
      case "metadataReport":
        return session.break("the broker sent an unrequested metadata report");
      case "admin":
        void this.#options.admin(message.request).then((response) => {
          session.send({ type: "adminAnswer", call: message.call, response });
        });
    }
  }

  #onHeartbeat(session: Session, holder: SessionHolder, message: Heartbeat): void {
    if (message.brokerEpoch !== holder.epoch)
      return session.break("the broker sent a message with another broker epoch");
    session.lacksOauthKeys = message.lacksOauthKeys === true;
    session.mirrorLag = message.mirrorLag;
    session.waitingDeadLetters = message.waitingDeadLetters;
    if (message.waits !== undefined) this.#options.degradation.onReport(holder.broker, message.waits);
    if (message.objectStore !== undefined) this.#onStore(holder, message.objectStore);
    this.#onSetAside(holder, message.setAside);
    this.#onSpace(holder, message.diskShortage ?? null, message.lacksInodes === true);
  }

  /** Heartbeats say it again and again; only news is decided on. */
  #onSpace({ broker, epoch }: SessionHolder, shortage: DiskShortage | null, lacksInodes: boolean): void {
    const { queue } = this.#options;
    const record = queue.state.brokers.get(broker);
    if ((record?.diskShortage ?? null) === shortage && (record?.lacksInodes ?? false) === lacksInodes) return;
    queue.submit({ kind: "diskShortageReported", broker, epoch, shortage, lacksInodes });
  }

  #onSetAside({ broker, epoch }: SessionHolder, reported: SetAsideSummary | undefined): void {
    const { queue } = this.#options;
    if (isSameSummary(queue.state.brokers.get(broker)?.setAside, reported)) return;
    const summary = reported && { copies: reported.copies, sizeBytes: reported.sizeBytes };
    queue.submit({ kind: "setAsideReported", broker, epoch, summary });
  }

  #onStore({ broker, epoch }: SessionHolder, store: BrokerStore): void {
    const { queue } = this.#options;
    if (isStoreRecorded(queue.state.brokers.get(broker)?.objectStore, store)) return;
    queue.submit({ kind: "storeReported", broker, epoch, store }, () => queue.reviewStoreUse());
  }

  async #register(session: Session, registration: Registration): Promise<void> {
    const refusal = this.#aheadRefusal(registration) ?? (await this.#duplicateRefusal(registration));
    if (!session.isOpen) return;
    if (refusal !== null) return this.#refuse(session, refusal);
    // Hand-overs of its last session are void: the broker gave them up when that session ended.
    this.#options.handOvers.onSessionLost(registration.brokerId);
    const { queue } = this.#options;
    const before = queue.state.brokers.get(registration.brokerId);
    const isRestart = before?.storageId === registration.storageId && before.incarnation !== registration.incarnation;
    if (isRestart && !registration.hasIoErrorMark && isOlderCopy(before, registration)) {
      const fields = { broker: registration.brokerId };
      this.#logger.warn("a broker's data directory is a copy or is outdated; its replicas leave the ISR", fields);
    }
    queue.submit({ kind: "brokerRegistered", registration }, (answer) => {
      this.#onRegistered(session, registration, answer);
      // After a takeover all brokers register as they were, and nothing follows from that.
      if (queue.state.brokers.get(registration.brokerId) !== before) queue.review();
    });
  }

  #onRegistered(session: Session, registration: Registration, answer: EventResult | null): void {
    if (!session.isOpen) return this.#onClosedWhileRegistering(registration);
    if (answer === null) {
      return this.#refuse(session, { code: "NOT_CONTROLLER", reason: "this controller is no longer active" });
    }
    if (answer.kind === "notStored") {
      return this.#refuse(session, {
        code: "NOT_READY",
        reason: `the metadata store rejected the write: ${answer.reason}`,
      });
    }
    if (answer.kind === "registrationRefused") return this.#refuse(session, answer);
    if (answer.kind !== "registered") return;
    const { queue, feed, detector, comparison, sessionTimeoutMs } = this.#options;
    const { brokerId: broker, incarnation, http } = registration;
    const record = queue.state.brokers.get(broker);
    if (record?.incarnation !== incarnation || record.isFenced) {
      return this.#refuse(session, { code: "NOT_READY", reason: "the session was closed during registration" });
    }
    this.end(broker, "the broker registered on another stream");
    const holder = { broker, incarnation, epoch: answer.brokerEpoch };
    session.holder = holder;
    this.#sessions.set(broker, session);
    detector.connected({ broker, incarnation, http });
    const { state } = queue;
    const registered = {
      type: "registered",
      clusterId: state.clusterId,
      controllerEpoch: state.version.controllerEpoch,
      brokerEpoch: answer.brokerEpoch,
      sessionTimeoutMs,
      version: state.version,
      totalQuotas: totalQuotaRulesOf(state.tenancy),
    } as const;
    feed.welcome(session, registered, { state, told: registration });
    this.#logger.info("broker registered", { broker, incarnation, brokerEpoch: answer.brokerEpoch });
    comparison.onRegistered(broker);
    this.#options.events.welcome(session);
    this.#options.loadQueries.onRegistered(broker);
  }

  /** The registration may have been committed nevertheless. Probes detect a dead broker before its session expires. */
  #onClosedWhileRegistering({ brokerId, incarnation }: Registration): void {
    const hasOtherStream = this.holder(brokerId)?.incarnation === incarnation;
    if (!hasOtherStream) this.#options.detector.disconnected(brokerId, incarnation);
  }

  #refuse(session: Session, { code, reason }: { code: Refused["code"]; reason: string }): void {
    session.send({ type: "refused", code, reason, controller: null });
    session.close();
  }

  /** A broker that was told more than this controller's store knows: deciding now could undo what was committed. */
  #aheadRefusal(registration: Registration): { code: Refused["code"]; reason: string } | null {
    const { state } = this.#options.queue;
    const { brokerId } = registration;
    const metadataVersion = keptVersionOf(registration);
    const verdict = judgeKeptVersion(registration, state);
    if (metadataVersion === null || verdict === "known" || verdict === "damaged") return null;
    if (verdict === "doubtful" && this.#unverifiedAhead.add(brokerId).size === 1) {
      // A registered broker agrees with the store. Until there is one, a snapshot would overwrite the only evidence.
      if ([...this.#sessions.keys()].some((other) => other !== brokerId)) return null;
      const reason = `broker ${brokerId} reports an unverified metadata version that is ahead of the metadata store`;
      return { code: "NOT_READY", reason: `${reason}; waiting for another broker to register` };
    }
    const { version } = state;
    const { controllerEpoch, sequence } = metadataVersion;
    const told = `broker ${brokerId} has metadata version ${controllerEpoch}.${sequence}`;
    const reason = `${told}, which the store never had: the store is missing or was rolled back`;
    this.#options.onAhead(reason, metadataVersion);
    return { code: controllerEpoch > version.controllerEpoch ? "STALE_CONTROLLER" : "NOT_READY", reason };
  }

  /** Another process is registered under this id. It must be dead before a new one may take its place. */
  async #duplicateRefusal(registration: Registration): Promise<{ code: Refused["code"]; reason: string } | null> {
    const known: BrokerRecord | undefined = this.#options.queue.state.brokers.get(registration.brokerId);
    if (known === undefined || known.isFenced || known.incarnation === registration.incarnation) return null;
    // That it is gone is decided already, and comes first.
    if (!this.#options.hasClusterAddress(known)) return null;
    const verdict = await this.#options.detector.standing(known);
    const where = `${known.http.host}:${known.http.port}`;
    const isStillKnown = this.#options.queue.state.brokers.get(known.id)?.incarnation === known.incarnation;
    if (!isStillKnown)
      return { code: "NOT_READY", reason: `another process registered as broker ${known.id} just now` };
    if (verdict === "alive") {
      const reason = `broker ${known.id} is already running (its HTTP address is ${where}); use another broker id`;
      return { code: "DUPLICATE_BROKER", reason };
    }
    if (verdict === "unknown") {
      const reason = `still checking whether the previous process of broker ${known.id} is running`;
      return { code: "NOT_READY", reason };
    }
    return null;
  }

  /** Moves the leaderships of a stopping broker away where that is possible, then lets it stop. */
  async #shutDown(session: Session, { broker }: SessionHolder): Promise<void> {
    if (this.#leaving.has(session)) return;
    this.#leaving.add(session);
    const { queue, handOvers } = this.#options;
    const answer = await new Promise<EventResult | null>((done) =>
      queue.submit({ kind: "shutdownStarted", broker }, done),
    );
    if (answer?.kind !== "moves" || !session.isOpen) return;
    const moved = await handOvers.run(answer.moves, "shutdown");
    // Once more for those that failed: the ISR may have changed under them.
    if (moved.includes(false) && session.isOpen) await handOvers.run(movesAwayFrom(queue.state, broker), "shutdown");
    if (!session.isOpen) return;
    queue.submit({ kind: "shutdownPrepared", broker }, (prepared) => {
      if (prepared !== null) session.send({ type: "shutdownReady" });
    });
  }
}
