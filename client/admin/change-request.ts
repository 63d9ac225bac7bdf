import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { Shape } from "#protocol/schema.ts";
import { kafkaErrorIn } from "../errors.ts";
import type { RequestBody, RequestFields } from "../messages.ts";

/** Whether an earlier attempt explains a rejection, the cluster's state conflicts, or the client cannot tell. */
export type Verdict = "applied" | "conflict" | "unknown";

const IN_DOUBT = "an earlier attempt of this request may have succeeded, so check the result";

const withDoubt = (message: string): string => `${message.replace(/\.$/, "")} (${IN_DOUBT})`;

/** The error of a request that an earlier attempt may have applied. */
export const inDoubt = (error: TidemarkError): TidemarkError =>
  new TidemarkError(error.code, withDoubt(error.message), { cause: error });

/** Whether the error says that its change may have been applied. */
export const isInDoubt = (error: unknown): boolean => isTidemarkError(error) && error.message.includes(IN_DOUBT);

/**
 * A request that is not idempotent. If its response is lost, the broker may reject the retry because of the first
 * attempt. That rejection is a success only with evidence, because the lost response may have been a rejection too.
 */
export class ChangeRequest<Q extends Shape> {
  readonly #fields: RequestBody<Q>;
  #attempts = 0;

  constructor(fields: RequestBody<Q>) {
    this.#fields = fields;
  }

  /** The body to send. A connection calls it when it writes the request, so a failure to connect is not an attempt. */
  readonly body = (version: number): RequestFields<Q> => {
    this.#attempts++;
    return typeof this.#fields === "function" ? this.#fields(version) : this.#fields;
  };

  get isRetried(): boolean {
    return this.#attempts > 1;
  }

  /** The message for a rejection that an earlier attempt may have caused. */
  qualified(message: string): string {
    return this.isRetried ? withDoubt(message) : message;
  }

  /**
   * Waits for `sending`, which sends `body` with retries.
   * @param verdicts  Judges the rejection of a retry, by the name of Kafka's error. Other errors are conflicts.
   */
  async settle(
    sending: Promise<unknown>,
    verdicts: Readonly<Record<string, () => Verdict | Promise<Verdict>>>,
  ): Promise<void> {
    try {
      await sending;
    } catch (error) {
      if (!isTidemarkError(error) || this.#attempts === 0) throw error;
      const judge = this.isRetried ? verdicts[kafkaErrorIn(error)?.errorName ?? ""] : undefined;
      const verdict = isUnanswered(error) ? "unknown" : ((await judge?.()) ?? "conflict");
      if (verdict === "conflict") throw error;
      if (verdict === "unknown") throw inDoubt(error);
    }
  }
}

/** The brokers became unreachable, or a user who has changed its own password cannot authenticate for the retry. */
const isUnanswered = (error: TidemarkError): boolean => error.code !== "BAD_INPUT" && kafkaErrorIn(error) === null;
