import type { LeaderEpoch } from "./ids.ts";
import type { AttemptStamp } from "./attempt-fence.ts";

/**
 * Stamps the consecutive requests of one sender. The number rises only when an attempt is given up, so the receiver's
 * `AttemptFence` remembers nothing while all requests get their responses.
 */
export class AttemptSeries {
  readonly #name: string;
  #attempt = 0;

  /** @param name  is unique in the cluster. */
  constructor(name: string) {
    this.#name = name;
  }

  stampFor(leaderEpoch: LeaderEpoch): AttemptStamp {
    return { leaderEpoch, series: this.#name, senderEpoch: 0, attempt: this.#attempt };
  }

  /** The last attempt has no response, and may still arrive. */
  giveUp(): void {
    this.#attempt++;
  }
}
