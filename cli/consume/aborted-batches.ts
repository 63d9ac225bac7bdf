import { type API, type Callback, kGetApi } from "@platformatic/kafka";
import type { ReadingClient } from "./topic-reader.ts";

/** A batch as far as it tells whose it is. */
export interface Batch {
  readonly attributes: number;
  readonly firstOffset: bigint;
  readonly lastOffsetDelta: number;
  readonly producerId: bigint;
  readonly records: readonly { readonly key: Buffer | null }[];
}

/** A transaction that was aborted, by its first record in a partition. */
export interface Aborted {
  readonly producerId: bigint;
  readonly firstOffset: bigint;
}

const IS_TRANSACTIONAL = 0b1_0000;
const IS_CONTROL = 0b10_0000;
const ABORT = 0;

const isAbort = ({ records: [marker] }: Batch): boolean => marker?.key?.readInt16BE(2) === ABORT;

/**
 * Batches without the records of aborted transactions. An answer names those of which it has records: each lasts from
 * its first offset to the producer's next abort marker, or beyond the answer's end. The batches stay, empty, so that
 * readers get past them.
 */
export function withoutAborted<B extends Batch>(batches: readonly B[], aborted: readonly Aborted[]): B[] {
  const waiting = aborted.toSorted((a, b) => Number(a.firstOffset - b.firstOffset));
  const open = new Set<bigint>();
  return batches.map((batch) => {
    const last = batch.firstOffset + BigInt(batch.lastOffsetDelta);
    while (waiting[0] !== undefined && waiting[0].firstOffset <= last) open.add(waiting.shift()!.producerId);
    if ((batch.attributes & IS_CONTROL) !== 0) {
      if (isAbort(batch)) open.delete(batch.producerId);
      return batch;
    }
    const isAborted = (batch.attributes & IS_TRANSACTIONAL) !== 0 && open.has(batch.producerId);
    return isAborted ? { ...batch, records: [] } : batch;
  });
}

interface Answer {
  readonly responses: readonly {
    readonly partitions: readonly { abortedTransactions: readonly Aborted[] | null; records: Batch[] | null }[];
  }[];
}
type Fetch = (...args: unknown[]) => void;
type GetApi = (name: string, callback: Callback<API<unknown[], unknown>>) => void;

/**
 * Has a client leave out what aborted transactions have written. The library lets records through whose marker comes
 * with a later answer, so it is told that there are none to leave out.
 */
export function leaveOutAborted(client: ReadingClient): void {
  const getApi = client[kGetApi].bind(client) as GetApi;
  const get: GetApi = (name, callback) =>
    getApi(name, (error, api) => callback(error, name === "Fetch" && api ? filtering(api) : api));
  Object.assign(client, { [kGetApi]: get });
}

function filtering(api: API<unknown[], unknown>): API<unknown[], unknown> {
  const fetch: Fetch = (...args) => {
    const done = args.pop() as Callback<Answer>;
    const filtered: Callback<Answer> = (error, answer) => {
      for (const partition of answer?.responses.flatMap(({ partitions }) => partitions) ?? []) {
        const { abortedTransactions: aborted, records } = partition;
        if (aborted === null || aborted.length === 0 || records === null) continue;
        partition.records = withoutAborted(records, aborted);
        partition.abortedTransactions = null;
      }
      done(error, answer);
    };
    (api as unknown as Fetch)(...args, filtered);
  };
  return Object.assign(fetch, { key: api.key, version: api.version }) as unknown as API<unknown[], unknown>;
}
