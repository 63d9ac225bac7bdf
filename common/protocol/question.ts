import type { BrokerId } from "../base/ids.ts";
import type { Api } from "./api.ts";
import type { Draft, Infer, Shape } from "./schema.ts";

/** A request of an API to one broker of the cluster. */
export interface Question<Q extends Shape, S extends Shape> {
  readonly api: Api<Q, S>;
  readonly version: number;
  /** With every field, because a handler of this broker gets the object as it is. */
  readonly body: Infer<Q>;
  /** After so long without an answer, every request on this lane to that broker counts as lost. */
  readonly timeoutMs: number;
  /**
   * Names one of several connections to the same broker. Answers come in order on each connection, so requests that
   * wait for something take a lane of their own: others would wait behind them.
   */
  readonly lane?: string;
}

/** What became of a request to another broker. */
export type Asked<T> =
  | { readonly kind: "answered"; readonly body: T }
  /** It was never sent, so the other broker has done nothing. */
  | { readonly kind: "unsent" }
  /** It was sent, and no answer came: the other broker may have done it. */
  | { readonly kind: "lost" };

/** Asks one broker of the cluster, or this very one. */
export type AskBroker = <Q extends Shape, S extends Shape>(
  broker: BrokerId,
  question: Question<Q, S>,
) => Promise<Asked<Draft<S>>>;
