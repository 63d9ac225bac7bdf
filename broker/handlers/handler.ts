import type { Operation, ResourceType } from "#contract/acls.ts";
import type { Api } from "../wire/api.ts";
import type { RequestHeader } from "../wire/frame.ts";
import type { Draft, Infer, Shape } from "../wire/schema.ts";
import type { RequestQuotaCharge } from "../quotas/request-quota-charge.ts";
import type { SaslSession } from "../security/sasl-session.ts";
import type { BrokerContext } from "../context/context.ts";

/** A range of versions, with both ends. */
export interface Versions {
  readonly min: number;
  readonly max: number;
}

/** The listener of requests by brokers: no addresses are advertised on it. */
export const NO_LISTENER = "";

/**
 * One request under way. The handler calls one of `answer`, `answerLast`, `answerNothing`, `close` and `fail`, once,
 * before it returns or later. Further calls do nothing, nor do calls after the client has gone. Answers leave in the
 * order of the requests.
 */
export interface Call<Response> {
  readonly header: RequestHeader;
  /** Name of the client's listener. Answers name the other brokers' addresses on the same listener. */
  readonly listener: string;
  /** The client's address, without its port. */
  readonly remoteHost: string;
  /** Who the client is; null on a listener where nobody logs in. */
  readonly session: SaslSession | null;
  /** What the request uses of the client's quotas; null when it has none. The answer gets its throttle time from it. */
  readonly quotaCharge: RequestQuotaCharge | null;
  /** The client has to wait so long: the answer says so, and nothing more is read from it meanwhile (KIP-219). */
  holdBack(ms: number): void;
  /** Whether the client may do what it asks for. A refusal is logged. Always true without authorization. */
  may(operation: Operation, type: ResourceType, name: string): boolean;
  /** Whether the client may do so to any resource of the type. A refusal is logged. */
  mayAny(operation: Operation, type: ResourceType): boolean;
  /** Whether the client has a right. Nothing is logged. */
  holds(operation: Operation, type: ResourceType, name: string): boolean;
  /** Whether an answer shows the client what it has not named. While authorization only reports, it shows all. */
  sees(operation: Operation, type: ResourceType, name: string): boolean;
  /** Each is called once when the client's connection ends: for what lasts longer than a request. */
  readonly atDisconnect: Set<() => void>;
  /** Whether the client still waits for an answer. */
  readonly isOpen: boolean;
  answer(response: Response): void;
  /** Answers, and then closes the connection. */
  answerLast(response: Response): void;
  /** Ends a request that wants no answer (acks=0). */
  answerNothing(): void;
  /** Ends a request that wants no answer and has failed. Earlier answers leave, then the connection closes. */
  close(): void;
  /** Reports a bug after the handler has returned. Has the same effect as an exception in the handler. */
  fail(error: unknown): void;
  /** Called once when the client goes before the answer, so that the handler can stop waiting. */
  onGone: () => void;
  /** Called when other clients wait for memory that this request holds: a handler that long-polls answers now. */
  onHurry: () => void;
  /** Charges the memory budget for a response of this size that is being read from disk, until the answer. */
  expectResponse(bytes: number): void;
}

/**
 * How one API key is served. When a handler returns a promise, the connection's next request waits until the promise
 * has settled. Otherwise the next request begins at once.
 */
export interface Handler {
  readonly api: Api;
  /** The versions in the answer to ApiVersions. Produce names more than it serves. */
  readonly advertised: Versions;
  /** Requests in other versions are refused. */
  readonly served: Versions;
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
