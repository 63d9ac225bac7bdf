import type { Operation, ResourceType } from "#contract/acls.ts";
import type { Api } from "#protocol/api.ts";
import type { RequestHeader } from "#protocol/frame.ts";
import type { Draft, Infer, Shape } from "#protocol/schema.ts";
import type { RequestQuotaCharge } from "../quotas/request-quota-charge.ts";
import type { ByteCounter } from "../replication/rack-traffic.ts";
import type { ClientIdentity } from "../security/authorizer.ts";
import type { SaslSession } from "../security/sasl-session.ts";
import type { BrokerContext } from "../context/context.ts";
import type { FetchingConnection } from "../fetch-sessions/last-fetch.ts";
import type { PartitionName } from "../fetch-sessions/fetched-partition.ts";
import type { ProducerConnection } from "../transactions/stalled-producers.ts";

/** An inclusive range of versions. */
export interface Versions {
  readonly min: number;
  readonly max: number;
}

/** The listener name of inter-broker requests: no addresses are advertised on it. */
export const NO_LISTENER = "";

/** The state that handlers keep for a connection. */
export interface ConnectionState extends FetchingConnection, ProducerConnection {
  /** The partition that the next fetch without a session reads first; null for the request's order. */
  firstPartition: PartitionName | null;
  /** Whether the client's ApiVersions request named librdkafka or one of its bindings. */
  isLibrdkafka: boolean;
  /** By the monotonic clock. */
  readonly openedAtMs: number;
}

/**
 * One request in flight. The handler calls one of `answer`, `answerLast`, `answerNothing`, `close` and `fail`, once,
 * before it returns or later. Further calls do nothing, nor do calls after the client has disconnected. Responses are
 * sent in request order.
 */
export interface Call<Response> {
  readonly header: RequestHeader;
  /** Name of the client's listener. Responses list the other brokers' addresses on the same listener. */
  readonly listener: string;
  /** The client's address, without its port. */
  readonly remoteHost: string;
  /** The identity that ACLs apply to, for a request that another broker authorizes; null where no ACLs apply. */
  readonly client?: ClientIdentity | null;
  /** The client's SASL session; null on a listener without SASL authentication. */
  readonly session: SaslSession | null;
  /** The request's charge against the client's quotas, which sets the throttle time; null without quotas. */
  readonly quotaCharge: RequestQuotaCharge | null;
  /** Throttles the client: the response has this throttle time, and nothing is read meanwhile (KIP-219). */
  throttleFor(ms: number): void;
  /** Whether the client is authorized for the operation. A denial is logged. Always true without authorization. */
  may(operation: Operation, type: ResourceType, name: string): boolean;
  /** Whether the client is authorized for the operation on any resource of the type. A denial is logged. */
  mayAny(operation: Operation, type: ResourceType): boolean;
  /** Whether the client has a permission. Nothing is logged. */
  holds(operation: Operation, type: ResourceType, name: string): boolean;
  /** Whether a response may list a resource that the client did not name. True while denials are only reported. */
  sees(operation: Operation, type: ResourceType, name: string): boolean;
  /** Callbacks that run once when the client's connection closes, for state that outlives a request. */
  readonly atDisconnect: Set<() => void>;
  /** Absent if the request did not arrive on a connection. */
  readonly connection?: ConnectionState;
  /** Whether the response may contain file ranges. */
  readonly acceptsRanges: boolean;
  /** The response may have views on slabs: `answer` leases or copies them before it returns. */
  readonly acceptsSlabs?: true;
  /** The client waits for the response to each Produce request, and then promptly sends the next one. */
  readonly isSynchronous?: boolean;
  /** The connection has sent a Produce request, so delaying this response could delay a producer. */
  readonly sharesWithProducer?: boolean;
  /** Adds the encoded size of the request to `counter` now, and that of the response when it is ready. */
  countBytes?(counter: ByteCounter): void;
  /** Whether the client is still waiting for a response. */
  readonly isOpen: boolean;
  /** @param isErrorFree  true spares the search of the response for an error code, which metrics count. */
  answer(response: Response, isErrorFree?: boolean): void;
  /** Responds, and then closes the connection. */
  answerLast(response: Response): void;
  /** Completes a request that expects no response (acks=0). */
  answerNothing(): void;
  /** Fails a request that expects no response. Earlier responses are sent, then the connection closes. */
  close(): void;
  /** Reports a bug after the handler has returned. Has the same effect as an exception in the handler. */
  fail(error: unknown): void;
  /** Called once if the client disconnects before the response, so that the handler can stop waiting. */
  onGone: () => void;
  /** Called when other clients wait for memory that this request holds: a handler that long-polls responds now. */
  onHurry: () => void;
  /** Charges the memory budget for a response of this size that is being read from disk, until the handler responds. */
  expectResponse(bytes: number): void;
  /** The current limit for a response's records, from the free memory and the client's speed. Undefined: no limit. */
  recordBytesMax?(minBytes: number): number | undefined;
  /**
   * Reserves memory for sending `bytes` in total, until the handler responds. After false, the handler must
   * drop the records. It may respond without them, or read them again when `waiter` is called.
   */
  reserveResponse?(bytes: number, waiter: ResponseWaiter): boolean;
}

/** After a wait for memory, records may have to be downloaded again. A fetch keeps its reservation for this long. */
export const REREAD_MS = 2000;

export interface ResponseWaiter {
  onMemoryGranted(): void;
}

/**
 * The handler of one API key. When a handler returns a promise, the connection's next request waits until the promise
 * has settled. Otherwise the next request starts immediately.
 */
export interface Handler {
  readonly api: Api;
  /** The versions in the ApiVersions response. Produce advertises more versions than it supports. */
  readonly advertised: Versions;
  /** Requests in other versions are rejected. */
  readonly served: Versions;
  /** Whether this broker's ApiVersions response has the API. Absent: always. */
  readonly isListed?: (broker: BrokerContext) => boolean;
  handle(request: unknown, call: Call<unknown>, broker: BrokerContext): void | Promise<void>;
}

export function handler<Q extends Shape, S extends Shape>(
  api: Api<Q, S>,
  versions: { readonly served: Versions; readonly advertised?: Versions },
  handle: (request: Infer<Q>, call: Call<Draft<S>>, broker: BrokerContext) => void | Promise<void>,
): Handler {
  return {
    api: api as unknown as Api,
    served: versions.served,
    advertised: versions.advertised ?? versions.served,
    handle: handle as Handler["handle"],
  };
}
