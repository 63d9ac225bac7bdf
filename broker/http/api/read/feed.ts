import { sleep } from "#base/clock.ts";
import type { TopicId } from "#base/ids.ts";
import { releaseBlock } from "#base/memory-pool.ts";
import type { BrokerContext } from "../../../context/context.ts";
import { joined } from "#protocol/frame.ts";
import { isMalformed } from "#protocol/malformed.ts";
import type { Format } from "../media-types.ts";
import { type EncodedRecords, encodeRecords } from "./encoded-records.ts";
import type { Fetched, Fetches } from "./fetches.ts";

/** What a feed delivers to a reader for the offset at which the reader waits. */
export type FeedEvent =
  | { readonly kind: "records"; readonly records: EncodedRecords }
  | { readonly kind: "outOfRange" }
  | { readonly kind: "gone" }
  | { readonly kind: "unreadable"; readonly why: string };

export type FeedListener = (event: FeedEvent) => void;

const PAUSE_MS = 50;
/** The most recently encoded records are cached for readers that lag slightly. */
const KEPT_MAX = 8;
const KEPT_BYTES_MAX = 512 * 1024;

/**
 * Serves one partition in one format to all its readers on this broker. Readers that wait at the same offset share one
 * fetch and its encoded records.
 */
export class PartitionFeed {
  readonly #broker: BrokerContext;
  readonly #fetches: Fetches;
  readonly #of: { readonly topic: TopicId; readonly partition: number; readonly format: Format };
  /** The readers that wait at each offset. */
  readonly #waits = new Map<number, Set<FeedListener>>();
  #kept: EncodedRecords[] = [];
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

  /** Calls `notify` once, asynchronously, with the records from `offset` on, unless `cancel` is called first. */
  listen(offset: number, notify: FeedListener): void {
    const listeners = this.#waits.get(offset);
    if (listeners !== undefined) {
      listeners.add(notify);
      return;
    }
    this.#waits.set(offset, new Set([notify]));
    const kept = this.#kept.find(({ from }) => from === offset);
    if (kept !== undefined) queueMicrotask(() => this.#notify(offset, { kind: "records", records: kept }));
    else void this.#run(offset);
  }

  cancel(offset: number, notify: FeedListener): void {
    this.#waits.get(offset)?.delete(notify);
  }

  /** Fetches until there is a result to deliver, or no reader waits at `offset`. */
  async #run(offset: number): Promise<void> {
    const { topic, partition } = this.#of;
    for (;;) {
      const fetched = await this.#fetches.fetch(topic, partition, offset);
      if (this.#waits.get(offset)?.size === 0) return void this.#waits.delete(offset);
      const event = await this.#eventOf(fetched, offset);
      if (event !== null) return this.#notify(offset, event);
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
      default:
        return { kind: fetched.kind };
    }
  }

  async #encode({ chunks, aborted }: Extract<Fetched, { kind: "records" }>, from: number): Promise<FeedEvent | null> {
    const { partition, format } = this.#of;
    try {
      const records = await encodeRecords(joined(chunks), { partition, from, format, aborted }, this.#broker.slices);
      if (records.next === from) return null;
      this.#keep(records);
      return { kind: "records", records };
    } catch (error) {
      if (!isMalformed(error)) throw error;
      return { kind: "unreadable", why: `cannot decompress or parse a batch: ${(error as Error).message}` };
    } finally {
      for (const chunk of chunks) releaseBlock(chunk);
    }
  }

  #keep(records: EncodedRecords): void {
    if (this.readerCount < 2) return;
    this.#kept.push(records);
    let bytes = this.#kept.reduce((sum, { lines }) => sum + lines.length, 0);
    while (this.#kept.length > KEPT_MAX || (bytes > KEPT_BYTES_MAX && this.#kept.length > 0)) {
      bytes -= this.#kept.shift()!.lines.length;
    }
  }

  #notify(offset: number, event: FeedEvent): void {
    const listeners = this.#waits.get(offset) ?? [];
    this.#waits.delete(offset);
    for (const notify of listeners) notify(event);
  }
}
