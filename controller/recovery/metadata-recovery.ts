import type { Clock, Timer } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import {
  CONTRACT_VERSION,
  keptVersionOf,
  type KeptMetadata,
  type Refused,
  type Registration,
  type ToController,
} from "#contract/control.ts";
import { isNewer, type MetadataVersion } from "#contract/rows.ts";
import type { ByteStream } from "#ports/network.ts";
import { isForeign } from "../machine/history.ts";
import type { State } from "../machine/state.ts";
import { Session } from "../sessions/session.ts";

/** Brokers that are still missing are given up once no new one has reported for this long. */
const MISSING_BROKER_WAIT_MS = 60_000;
/** The same when neither the store nor a broker names any broker: the cluster seems to be new. */
const NEW_CLUSTER_WAIT_MS = 5000;

/** A broker that has not sent its metadata by then is disconnected, and the next one is asked. */
const REPORT_MS = 10_000;

/** What the brokers kept of the metadata. */
export interface Recovery {
  /** "" when no broker belongs to a cluster yet. */
  readonly clusterId: string;
  /** The newest that a broker was told and the store never had; null when the store had everything. */
  readonly kept: KeptMetadata | null;
  /** Highest controller epoch that any broker was told; 0 when none was. */
  readonly toldEpochMax: number;
}

/**
 * Collects lost metadata from the brokers before the controller decides anything. Every broker says which version it
 * was told last; the newest that the store lacks is fetched. It ends once all brokers in that metadata have reported,
 * or no new one has for a minute.
 */
export class MetadataRecovery {
  readonly #ports: { readonly clock: Clock; readonly logger: Logger };
  readonly #state: State;
  /** The brokers to wait for until a broker has reported metadata. */
  readonly #known: readonly BrokerId[];
  readonly #sessions = new Set<Session>();
  /** Brokers that may have newer metadata than the newest so far. */
  readonly #waiting = new Map<Session, Registration>();
  /** One at a time: most have the same, and each copy may have a hundred thousand rows. */
  #asked: { readonly session: Session; readonly timer: Timer } | null = null;
  readonly #heard = new Set<BrokerId>();
  readonly #over = Promise.withResolvers<Recovery | null>();
  #clusterId: string;
  #kept: KeptMetadata | null = null;
  #toldEpochMax = 0;
  #waitTimer: Timer | null = null;
  #isOver = false;

  constructor(
    ports: { clock: Clock; logger: Logger },
    options: { clusterId: string; state: State; expected: readonly BrokerId[] },
  ) {
    this.#ports = ports;
    this.#clusterId = options.clusterId;
    this.#state = options.state;
    this.#known = options.state.brokers.size > 0 ? [...options.state.brokers.keys()] : options.expected;
    if (options.state.brokers.size > 0) this.#restartWait();
  }

  /** Resolves once enough brokers were heard; to null when it was stopped before. */
  result(): Promise<Recovery | null> {
    return this.#over.promise;
  }

  /** Brokers that are waited for. */
  missing(): BrokerId[] {
    const known = this.#kept === null ? this.#known : this.#kept.rows.brokers.map(({ id }) => id);
    return known.filter((broker) => !this.#heard.has(broker));
  }

  accept(stream: ByteStream): void {
    const session = new Session(stream, {
      onMessage: (from, message) => this.#onMessage(from, message),
      onClose: (from) => {
        this.#sessions.delete(from);
        this.#waiting.delete(from);
        this.#goOn(from);
      },
    });
    this.#sessions.add(session);
  }

  stop(): void {
    this.#end(null);
  }

  #onMessage(session: Session, message: ToController): void {
    if (message.type === "register") return this.#onRegistration(session, message);
    const registration = this.#asked?.session === session ? this.#waiting.get(session) : undefined;
    if (message.type !== "metadataReport" || registration === undefined)
      return session.break("the broker sent an unexpected message");
    this.#waiting.delete(session);
    const { version, rows } = message;
    if (this.#isNewReport(version)) this.#kept = { version, rows };
    this.#onHeard(registration);
    this.#goOn(session);
  }

  #onRegistration(session: Session, registration: Registration): void {
    const refusal = this.#refusalOf(registration);
    if (refusal !== null) {
      session.send({ type: "refused", ...refusal, controller: null });
      return session.close();
    }
    if (this.#clusterId === "") this.#clusterId = registration.clusterId;
    const told = keptVersionOf(registration);
    if (told !== null) this.#toldEpochMax = Math.max(this.#toldEpochMax, told.controllerEpoch);
    this.#waiting.set(session, registration);
    this.#goOn(null);
  }

  #isNewReport(version: MetadataVersion | null): boolean {
    return version !== null && isForeign(version, this.#state) && isNewer(version, this.#kept?.version ?? null);
  }

  /** Asks the next broker that has news. @param finished  has reported, or has gone. */
  #goOn(finished: Session | null): void {
    if (this.#asked?.session === finished) {
      this.#asked.timer.cancel();
      this.#asked = null;
    }
    for (const [session, registration] of this.#waiting) {
      if (this.#isOver) return;
      if (!this.#isNewReport(keptVersionOf(registration))) {
        this.#waiting.delete(session);
        this.#onHeard(registration);
      } else if (this.#asked === null) {
        this.#asked = {
          session,
          timer: this.#ports.clock.after(REPORT_MS, () =>
            session.break("the broker did not send its metadata in time"),
          ),
        };
        session.send({ type: "queryMetadata" });
      }
    }
  }

  #refusalOf({ contractVersion, clusterId, brokerId }: Registration): Pick<Refused, "code" | "reason"> | null {
    if (contractVersion !== CONTRACT_VERSION) {
      return { code: "WRONG_VERSION", reason: `this controller uses contract version ${CONTRACT_VERSION}` };
    }
    if (clusterId === "" || this.#clusterId === "" || clusterId === this.#clusterId) return null;
    const reason = `broker ${brokerId} belongs to cluster ${clusterId}, but this is cluster ${this.#clusterId}`;
    return { code: "WRONG_CLUSTER", reason };
  }

  #onHeard({ brokerId }: Registration): void {
    const isNewReport = !this.#heard.has(brokerId);
    this.#heard.add(brokerId);
    const isNew = this.#kept === null && this.#known.length === 0;
    if (!isNew && this.#waiting.size === 0 && this.missing().length === 0) return this.#end(this.#found());
    // Waiting brokers reconnect again and again. Only a broker's first report restarts the wait.
    if (isNewReport) this.#restartWait();
  }

  #restartWait(): void {
    this.#waitTimer?.cancel();
    const isNew = this.#kept === null && this.#known.length === 0;
    this.#waitTimer = this.#ports.clock.after(isNew ? NEW_CLUSTER_WAIT_MS : MISSING_BROKER_WAIT_MS, () => {
      const missing = this.missing();
      if (missing.length > 0)
        this.#ports.logger.warn("recovering without the metadata copies of brokers that did not connect", { missing });
      this.#end(this.#found());
    });
  }

  #found(): Recovery {
    return { clusterId: this.#clusterId, kept: this.#kept, toldEpochMax: this.#toldEpochMax };
  }

  #end(found: Recovery | null): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#waitTimer?.cancel();
    this.#asked?.timer.cancel();
    this.#over.resolve(found);
    // The brokers reconnect, and then register.
    for (const session of [...this.#sessions]) session.break("metadata recovered");
    this.#sessions.clear();
  }
}
