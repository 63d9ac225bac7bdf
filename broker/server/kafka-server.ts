import { type Clock, every, type Timer } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { Metrics } from "#base/metrics.ts";
import type { ByteStream } from "#ports/network.ts";
import type { BrokerContext } from "../context/context.ts";
import { type Handler, NO_LISTENER } from "../handlers/handler.ts";
import { handlers, interBrokerHandlers, versionRefusal } from "../handlers/table.ts";
import { ConnectionLimits } from "../quotas/connection-limits.ts";
import { ANONYMOUS } from "../security/access-control.ts";
import type { Authentication } from "../security/authentication.ts";
import { MissingSecurityLog } from "../security/missing-security.ts";
import type { EndedLogin } from "../security/sasl-session.ts";
import { hostOf } from "./connection-identity.ts";
import { Connection } from "./connection.ts";
import type { ConnectionShared, ConnectionLimits as Limits } from "./connection-shared.ts";
import { ServerMetrics } from "./server-metrics.ts";

const IN_FLIGHT_MAX = 256;
const IN_FLIGHT_BYTES_MAX = 32 * 1024 * 1024;
const OUTPUT_BYTES_MAX = 1024 * 1024;
/** While connections wait for memory, those that hold it are checked this often. */
const RECLAIM_MS = 500;

export interface KafkaServerOptions {
  readonly broker: BrokerContext;
  readonly metrics: Metrics;
  /** Tests give their own; left out, it is the table of all handlers. */
  readonly handlers?: readonly Handler[];
  readonly limits?: Partial<Limits>;
  /** How clients authenticate on each listener. If omitted, no listener requires authentication. */
  readonly authentication?: Authentication;
  /** Called when a handler threw, after its connection was closed. */
  readonly onBug?: (error: unknown) => void;
}

/** All client connections of one broker, over sockets or, in the simulator, over simulated streams. */
export class KafkaServer {
  readonly #broker: BrokerContext;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #connections = new Set<Connection>();
  readonly #shared: ConnectionShared<Connection>;
  readonly #sweeper: Timer | null;
  readonly #authentication: Authentication | null;
  readonly #limits: ConnectionLimits;
  #reclaim: Timer | null = null;
  #isStopped = false;

  constructor(ports: { clock: Clock; logger: Logger }, options: KafkaServerOptions) {
    this.#broker = options.broker;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#authentication = options.authentication ?? null;
    this.#limits = new ConnectionLimits(options.broker.quotas, () => options.broker.config());
    const served = new Map((options.handlers ?? handlers).map((handler) => [handler.api.key, handler]));
    const { socketRequestMaxBytes, connectionsMaxIdleMs } = options.broker.config();
    const missing = new MissingSecurityLog(ports);
    this.#shared = {
      broker: options.broker,
      clock: ports.clock,
      logger: ports.logger,
      limits: {
        requestBytesMax: socketRequestMaxBytes,
        inFlightMax: IN_FLIGHT_MAX,
        inFlightBytesMax: IN_FLIGHT_BYTES_MAX,
        outputBytesMax: OUTPUT_BYTES_MAX,
        ...options.limits,
      },
      metrics: new ServerMetrics(options.metrics, {
        apis: [...served.values()].map(({ api }) => api),
        connections: () => this.#connections.size,
      }),
      unauthenticated: { bytes: 0 },
      memory: options.broker.memory,
      onMemoryWait: () => this.#reclaimSoon(),
      handlers: new Map([...served, ...interBrokerHandlers.map((handler) => [handler.api.key, handler] as const)]),
      apiVersionsRefusal: versionRefusal,
      onMissingSasl: ({ listener, host }) =>
        missing.report("sasl", { listener, host, needs: this.#authentication?.clientSettingsOn(listener) ?? "" }),
      onClosed: (connection) => {
        this.#connections.delete(connection);
        if (connection.listener !== NO_LISTENER) this.#limits.release(connection.host);
      },
      onBug: options.onBug ?? (() => {}),
    };
    this.#sweeper = connectionsMaxIdleMs < 0 ? null : this.#sweepEvery(connectionsMaxIdleMs / 2);
  }

  get connectionCount(): number {
    return this.#connections.size;
  }

  /** Writes the results of a connection's SASL authentications to the log and the audit log. */
  #loginReporter(remote: string): (login: EndedLogin) => void {
    return ({ mechanism, principal, refusal, isRetriable }) => {
      const who = { principal: principal ?? "unknown", host: hostOf(remote) };
      if (isRetriable !== true) this.#broker.audit.login(who, { by: mechanism, refusal });
      if (refusal === null) return;
      this.#shared.metrics.refusals.add(1);
      const fields = { remote, mechanism, ...(principal !== null && { principal }), why: refusal };
      this.#logger.warn("authentication failed; closing the connection", fields);
    };
  }

  /**
   * Serves a client of `listener`, unless there are too many connections already, or they come too fast.
   * @param subject  of its certificate; null without one.
   */
  accept(stream: ByteStream, listener: string, subject: string | null = null): void {
    if (this.#isStopped) {
      this.#shared.metrics.refusals.add(1);
      return stream.destroy();
    }
    const onEnded = this.#loginReporter(stream.remote);
    const session = this.#authentication?.sessionOn(listener, { host: hostOf(stream.remote), onEnded }) ?? null;
    const knowsUsers = session === null || this.#authentication?.isReady === true;
    if (!knowsUsers || this.#broker.access?.isReady === false) {
      this.#shared.metrics.refusals.add(1);
      this.#logger.warn("users and ACLs not received from the controller yet; closing a client connection", {
        listener,
      });
      return stream.destroy();
    }
    const principal = this.#authentication?.principalOf(subject, listener) ?? (subject === null ? ANONYMOUS : null);
    if (principal !== ANONYMOUS) {
      const refusal = principal === null ? "no mapping rule matches the certificate's subject" : null;
      const who = { principal: principal ?? `${subject}`, host: hostOf(stream.remote) };
      this.#broker.audit.login(who, { by: "certificate", refusal });
    }
    if (principal === null) {
      this.#shared.metrics.refusals.add(1);
      this.#logger.warn("no mapping rule matches the client certificate's subject; closing the connection", {
        remote: stream.remote,
        subject,
      });
      return stream.destroy();
    }
    const admission = this.#limits.admit(hostOf(stream.remote), this.#connections.size);
    if (admission.kind === "refused") return this.#refuse(stream, admission);
    const connection = new Connection(stream, { listener, session, principal }, this.#shared);
    this.#connections.add(connection);
    connection.throttleFor(admission.afterMs);
  }

  #refuse(stream: ByteStream, { why, afterMs }: { why: string; afterMs: number }): void {
    this.#shared.metrics.refusals.add(1);
    this.#logger.warn(`${why}; rejecting a new connection`, { remote: stream.remote });
    if (afterMs === 0) return stream.destroy();
    stream.onData = () => {};
    stream.pause();
    const end = this.#broker.deadlines.after(afterMs, () => stream.destroy());
    stream.onClose = () => end.cancel();
  }

  /** Serves another broker, which passes on requests of its HTTP clients. It does not count for `max.connections`. */
  acceptPeer(stream: ByteStream): void {
    if (this.#isStopped) stream.destroy();
    else
      this.#connections.add(
        new Connection(stream, { listener: NO_LISTENER, session: null, principal: ANONYMOUS }, this.#shared),
      );
  }

  /** Sends the responses that are ready, and closes the clients' connections. Clients may connect again. */
  disconnectClients(): void {
    for (const connection of this.#connections) if (connection.listener !== NO_LISTENER) connection.close();
  }

  /** Accepts no more connections. Sends the answers that are ready, and closes every connection. */
  stop(): void {
    this.#isStopped = true;
    this.#sweeper?.cancel();
    this.#reclaim?.cancel();
    for (const connection of this.#connections) connection.close();
  }

  #reclaimSoon(): void {
    if (this.#isStopped) return;
    this.#reclaim ??= this.#clock.after(RECLAIM_MS, () => {
      this.#reclaim = null;
      const { memory } = this.#broker;
      if (memory.pools.every((pool) => memory.waiterCountOf(pool) === 0)) return;
      for (const connection of this.#connections) connection.reclaimMemory();
      this.#reclaimSoon();
    });
  }

  #sweepEvery(periodMs: number): Timer {
    return every(this.#clock, Math.max(1, periodMs), () => {
      for (const connection of this.#connections) connection.sweep();
    });
  }
}
