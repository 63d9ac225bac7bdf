import { kafkaErrors } from "#base/error-codes.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { refused } from "../shared/decide-each.ts";
import type { Call } from "../handler.ts";

/**
 * What one administrative request uses of its client's `controller_mutation_rate` (KIP-599). Clients that know the
 * error THROTTLING_QUOTA_EXCEEDED are refused what is too much; those of older versions are slowed down.
 */
export class MutationQuota {
  readonly #quotaCharge: Call<unknown>["quotaCharge"];
  readonly #isStrict: boolean;
  /** Partitions by topic. */
  readonly #counted = new Map<string, number>();

  /** @param strictSince  the first version of the request whose clients know the error. */
  constructor({ quotaCharge, header }: Call<unknown>, strictSince: number) {
    this.#quotaCharge = quotaCharge;
    this.#isStrict = header.apiVersion >= strictSince;
  }

  /** Counts the partitions that a topic gets or loses. Null when it may. */
  refusal(topic: string, partitions: () => number): Outcome | null {
    if (this.#quotaCharge === null) return null;
    const count = partitions();
    if (!this.#quotaCharge.mutates(count, { isStrict: this.#isStrict })) return EXCEEDED;
    this.#counted.set(topic, count);
    return null;
  }

  /** Gives back what was counted for topics that were not changed. */
  settle(outcomes: ReadonlyMap<string, Outcome>): void {
    for (const [topic, count] of this.#counted) {
      if (outcomes.get(topic)?.errorCode !== kafkaErrors.NONE) this.#quotaCharge?.refundMutations(count);
    }
  }
}

const EXCEEDED = refused(kafkaErrors.THROTTLING_QUOTA_EXCEEDED, "The throttling quota has been exceeded.");
