import type { Check } from "#base/shape.ts";
import type { BrokerAccess } from "../../client/access.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import type { CallName, EventOf, InputOf, OutputOf, StreamName } from "../api/api.ts";
import type { ChangeName } from "../api/changes.ts";
import type { ConsoleOptions } from "./options.ts";

interface Closable {
  close(): void;
}

/** Holds state that is created on first use, and closed with its holder. */
export interface Scope {
  /** Returns the one instance for `create`, which therefore has to be a module-level function. */
  instance<T extends Closable>(create: (scope: this) => T): T;
}

/** The state of one console process. */
export interface ConsoleScope extends Scope {
  readonly options: ConsoleOptions;
}

/** One set of Kafka credentials. Sessions with the same credentials share it; it is closed with the last of them. */
export interface Viewer extends Scope {
  readonly console: ConsoleScope;
  readonly principal: string;
  /** The group principals of the current token; undefined for other credentials. */
  readonly groups?: (() => readonly string[]) | undefined;
  /** For further Kafka clients of this principal. Their owner closes them, but not the access. */
  readonly access: BrokerAccess;
  readonly admin: AdminClient;
}

export interface RequestContext {
  readonly viewer: Viewer;
  /** Aborted when the session ends, or the browser closes a request that is not a change. */
  readonly signal: AbortSignal;
}

export interface StreamContext<Event> extends RequestContext {
  /** Resolves when the connection can take more, so that a slow browser slows the sender. Rejects once aborted. */
  readonly send: (event: Event) => Promise<void>;
}

/** Handlers throw a ProblemError or a TidemarkError for the user. Any other error is logged as a bug. */
export type Route = { readonly name: string; readonly accepts: Check } & (
  | { readonly kind: "query" | "change"; handle(input: never, context: RequestContext): Promise<unknown> }
  | { readonly kind: "stream"; handle(input: never, context: StreamContext<unknown>): Promise<void> }
);

type CallHandler<N extends CallName> = (input: InputOf<N>, context: RequestContext) => Promise<OutputOf<N>>;

/** A request that changes nothing in the cluster. */
export const query = <N extends Exclude<CallName, ChangeName>>(
  name: N,
  accepts: Check,
  handle: CallHandler<N>,
): Route => ({
  kind: "query",
  name,
  accepts,
  handle,
});

/**
 * A request that changes the cluster. A read-only console rejects it. A ProblemError of the handler reaches the
 * browser unchanged, so it has to say if the outcome is unknown.
 */
export const change = <N extends ChangeName>(name: N, accepts: Check, handle: CallHandler<N>): Route => ({
  kind: "change",
  name,
  accepts,
  handle,
});

/** A request that changes nothing, and sends events until `handle` returns. */
export const stream = <N extends StreamName>(
  name: N,
  accepts: Check,
  handle: (input: InputOf<N>, context: StreamContext<EventOf<N>>) => Promise<void>,
): Route => ({ kind: "stream", name, accepts, handle });
