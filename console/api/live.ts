import type { NoInput } from "./no-input.ts";
import type { ClusterUpdate } from "./cluster-update.ts";

export interface LiveEvent {
  /** Grows with every state of one stream. */
  readonly revision: number;
  /** The first update of a stream applies to `EMPTY_CLUSTER`, and each later one to the result of the previous one. */
  readonly update: ClusterUpdate;
}

export interface LiveApi {
  /** The console polls the brokers while at least one of these streams is open. */
  "live.follow": { input: NoInput; event: LiveEvent };
  /** Polls now, and returns the revision that has the result. */
  "live.refresh": { input: NoInput; output: { revision: number } };
}
