import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { BrokerContext } from "../context/context.ts";
import type { Handler } from "../handlers/handler.ts";
import type { SaslSession } from "../security/sasl-session.ts";
import type { AccountShared } from "./memory-account.ts";
import type { ServerMetrics } from "./server-metrics.ts";

/** The client of a connection. */
export interface ConnectionClient {
  readonly listener: string;
  /** Null if the listener does not require SASL authentication. */
  readonly session: SaslSession | null;
  /** The principal before SASL authentication, such as "User:CN=billing". */
  readonly principal: string;
}

/** What one connection may keep in memory. While it has more, the broker does not read from the client. */
export interface ConnectionLimits {
  /** `socket.request.max.bytes`. A client that announces a larger request loses its connection. */
  readonly requestBytesMax: number;
  /** Requests begun and not answered. */
  readonly inFlightMax: number;
  /** Bytes of those requests; one is always allowed. */
  readonly inFlightBytesMax: number;
  /** Bytes of answers that the client has not taken. */
  readonly outputBytesMax: number;
}

/** What all connections of a broker share. */
export interface ConnectionShared<Connection> extends AccountShared {
  readonly broker: BrokerContext;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits: ConnectionLimits;
  readonly metrics: ServerMetrics;
  /** What clients have sent that have not logged in yet. */
  readonly unauthenticated: { bytes: number };
  /** By API key. */
  readonly handlers: ReadonlyMap<number, Handler>;
  /** The answer, in version 0, to an ApiVersions request of a version that is not served. */
  readonly apiVersionsRefusal: unknown;
  /** The client sent a request before it had authenticated, and its connection is closed. */
  onMissingSasl(connection: Connection): void;
  onClosed(connection: Connection): void;
  /** A handler threw, and its connection is closed. The process decides whether it goes on. */
  onBug(error: unknown): void;
}
