import { sleep } from "#base/clock.ts";
import type { TopicId } from "#base/ids.ts";
import { releaseBlock } from "#base/memory-pool.ts";
import type { BrokerContext } from "../../../context/context.ts";
import { joined } from "#protocol/frame.ts";
import { isMalformed } from "#protocol/malformed.ts";
import type { Format } from "../media-types.ts";
import { type EncodedRecords, encodeRecords } from "./encoded-records.ts";
import type { Fetched, Fetches, FetchPosition } from "./fetches.ts";

/** What a feed delivers to a reader for the offset at which the reader waits. */
export type FeedEvent =
  | { readonly kind: "records"; readonly records: EncodedRecords }
  | Extract<Fetched, { kind: "diverged" }>
  | { readonly kind: "outOfRange" }
  | { readonly kind: "gone" }
  | { readonly kind: "unreadable"; readonly why: string };

export type FeedListener = (event: FeedEvent) => void;

const PAUSE_MS = 50;
/** The most recently encoded records are cached for readers that lag slightly. */
const KEPT_MAX = 8;
const KEPT_BYTES_MAX = 512 * 1024;

const keyOf = ({ offset, leaderEpoch }: FetchPosition): string => `${offset} ${leaderEpoch}`;

/**
 * Serves one partition in one format to all its readers on this broker. Readers that wait at the same position share
 * one fetch and its encoded records.
 */
export class PartitionFeed {
  readonly #broker: BrokerContext;
  readonly #fetches: Fetches;
  readonly #of: { readonly topic: TopicId; readonly partition: number; readonly format: Format };
  /** The readers that wait at each position, by `keyOf`. */
  readonly #waits = new Map<string, Set<FeedListener>>();
  #kept: { readonly key: string; readonly records: EncodedRecords }[] = [];
  /** Open readers of this feed, whether they wait here now or not. */
  readerCount = 0;

  constructor(
    { broker, fetches }: { broker: BrokerContext; fetches: Fetches },
    of: { topic: TopicId; partition: number; format: Format },
  ) {
    this.#broker = broker;
    this.#fetches = fetches;
    this.#of = of;
  }

  /** Calls `notify` once, asynchronously, with the records from `position` on, unless `cancel` is called first. */
  listen(position: FetchPosition, notify: FeedListener): void {
    const key = keyOf(position);
    const listeners = this.#waits.get(key);
    if (listeners !== undefined) {
      listeners.add(notify);
      return;
    }
    this.#waits.set(key, new Set([notify]));
    const kept = this.#kept.find((one) => one.key === key)?.records;
    if (kept !== undefined) queueMicrotask(() => this.#notify(key, { kind: "records", records: kept }));
    else void this.#run(position);
  }

  cancel(position: FetchPosition, notify: FeedListener): void {
    this.#waits.get(keyOf(position))?.delete(notify);
  }

  /** Fetches until there is a result to deliver, or no reader waits at `position`. */
  async #run(position: FetchPosition): Promise<void> {
    const key = keyOf(position);
    const { topic, partition } = this.#of;
    for (;;) {
      const fetched = await this.#fetches.fetch(topic, partition, position);
      if (this.#waits.get(key)?.size === 0) return void this.#waits.delete(key);
      const event = await this.#eventOf(fetched, position.offset);
      if (event?.kind === "records") this.#keep(key, event.records);
      if (event !== null) return this.#notify(key, event);
      if (fetched.kind === "again") await sleep(this.#broker.clock, PAUSE_MS);
    }
  }

  /** Null when there is nothing to deliver yet. */
  #eventOf(fetched: Fetched, offset: number): FeedEvent | null | Promise<FeedEvent | null> {
    switch (fetched.kind) {
      case "again":
        return null;
      case "refused":
        return { kind: "unreadable", why: fetched.why };
      case "records":
        return this.#encode(fetched, offset);
      case "diverged":
        // The cache may have records that the log has lost.
        this.#kept = [];
        return fetched;
      default:
        return { kind: fetched.kind };
    }
  }

  async #encode({ chunks, aborted }: Extract<Fetched, { kind: "records" }>, from: number): Promise<FeedEvent | null> {
    const { partition, format } = this.#of;
    try {
      const records = await encodeRecords(joined(chunks), { partition, from, format, aborted }, this.#broker.slices);
      if (records.next === from) return null;
      return { kind: "records", records };
    } catch (error) {
      if (!isMalformed(error)) throw error;
      return { kind: "unreadable", why: `cannot decompress or parse a batch: ${(error as Error).message}` };
    } finally {
      for (const chunk of chunks) releaseBlock(chunk);
    }
  }

  #keep(key: string, records: EncodedRecords): void {
    if (this.readerCount < 2) return;
    this.#kept.push({ key, records });
    let bytes = this.#kept.reduce((sum, one) => sum + one.records.lines.length, 0);
    while (this.#kept.length > KEPT_MAX || (bytes > KEPT_BYTES_MAX && this.#kept.length > 0)) {
      bytes -= this.#kept.shift()!.records.lines.length;
    }
  }

  #notify(key: string, event: FeedEvent): void {
    const listeners = this.#waits.get(key) ?? [];
    this.#waits.delete(key);
    for (const notify of listeners) notify(event);
  }
}
