import { partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { partitionOf, type RejectedElection } from "../machine/state.ts";
import type { DecisionQueue } from "./decision-queue.ts";

/** A bug may affect every partition at once. */
const LOGGED_MAX = 100;

/** Counts and logs the leaders that were chosen without grounds (docs/adr/0089). */
export class RejectedElections {
  readonly #logger: Logger;
  /** By partition. The same choice is rejected again whenever its election is repeated. */
  readonly #latest = new Map<string, string>();
  #count = 0;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Since this controller became active. */
  get count(): number {
    return this.#count;
  }

  onRejected(rejection: RejectedElection, queue: Pick<DecisionQueue, "state" | "review">): void {
    const { topicId, partition, reason } = rejection;
    const key = partitionKey(rejection);
    const attempt = `${partitionOf(queue.state, rejection)?.leaderEpoch} ${reason}`;
    if (this.#latest.get(key) === attempt) return;
    this.#latest.set(key, attempt);
    if (++this.#count <= LOGGED_MAX) {
      const fields = { topic: queue.state.topics.get(topicId)?.name, partition, reason };
      this.#logger.error("rejected a leader that was not entitled to lead; report this bug", fields);
    }
    // Another replica may be entitled to lead.
    queue.review();
  }
}
