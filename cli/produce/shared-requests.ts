/** What a leader is asked to write for one partition. */
export interface Part {
  readonly partition: number;
  readonly batch: Uint8Array;
}

/** Writes all parts by one request. Rejects with what the client library makes of an answer, or of none. */
export type SendParts = (parts: readonly Part[]) => Promise<void>;

interface Waiting {
  readonly part: Part;
  readonly outcome: PromiseWithResolvers<void>;
}

interface Request {
  readonly send: SendParts;
  readonly waiting: Waiting[];
}

/** Puts what one leader is to write at the same time into one request, and tells each partition its own outcome. */
export class SharedRequests {
  readonly #requests = new Map<string, Request>();

  /**
   * @param receiver  Parts with the same one travel together.
   * @param send  Taken from the first part of a request.
   */
  write(receiver: string, part: Part, send: SendParts): Promise<void> {
    let request = this.#requests.get(receiver);
    if (request === undefined) {
      request = { send, waiting: [] };
      this.#requests.set(receiver, request);
      // Partitions look for their leaders side by side: all that know theirs by then are in.
      setImmediate(() => void this.#send(receiver));
    }
    const outcome = Promise.withResolvers<void>();
    request.waiting.push({ part, outcome });
    return outcome.promise;
  }

  async #send(receiver: string): Promise<void> {
    const { send, waiting } = this.#requests.get(receiver)!;
    this.#requests.delete(receiver);
    try {
      await send(waiting.map(({ part }) => part));
      for (const { outcome } of waiting) outcome.resolve();
    } catch (error) {
      const errors = errorsByPartition(error);
      for (const { part, outcome } of waiting) {
        const own = errors === null ? error : errors.get(part.partition);
        if (own === null) outcome.resolve();
        else outcome.reject(own ?? error);
      }
    }
  }
}

/** The client library's error of an answer that refused at least one partition. */
interface Answered {
  readonly response?: {
    readonly responses?: readonly { readonly partitionResponses: readonly PartitionAnswer[] }[];
  };
  readonly errors?: readonly { readonly path?: string }[];
}

interface PartitionAnswer {
  readonly index: number;
  readonly errorCode: number;
}

/** By partition what its part of the answer says, null where it was written. Null when there was no answer. */
function errorsByPartition(error: unknown): Map<number, Error | null> | null {
  const { response, errors = [] } = error as Answered;
  const answers = response?.responses?.[0]?.partitionResponses;
  if (answers === undefined) return null;
  const byPlace = Map.groupBy(errors, ({ path = "" }) =>
    Number(/^\/responses\/0\/partition_responses\/(\d+)/.exec(path)?.[1]),
  );
  return new Map(
    answers.map(({ index, errorCode }, place) => [
      index,
      errorCode === 0 ? null : new AggregateError(byPlace.get(place) ?? [error], (error as Error).message),
    ]),
  );
}
