import { NO_TOPIC_ID } from "#base/ids.ts";
import type { fetch } from "#protocol/apis/01-fetch.ts";
import type { RequestFields } from "../../client/messages.ts";
import type { CopiedTopic } from "./copied-topic.ts";
import type { PartitionCopy } from "./partition-copy.ts";

type Request = RequestFields<typeof fetch.request>;

const TOPIC_IDS_SINCE = 13;
const EPOCH_MAX = 0x7fff_ffff;

interface Entry {
  readonly copy: PartitionCopy;
  readonly fetchRound: number;
  fetchOffset: number;
  /** The number of the last request that wanted the partition. */
  wantedIn: number;
}

const byTopic = (copies: readonly PartitionCopy[]): [CopiedTopic, PartitionCopy[]][] => [
  ...Map.groupBy(copies, ({ topic }) => topic),
];

/**
 * The client's side of a fetch session (KIP-227): requests list only what has changed. If the broker creates no
 * session, every request lists all partitions.
 */
export class FetchSession {
  /** The partitions that the broker has in the session, by the topic's name or id in responses, and by number. */
  readonly #topics = new Map<string, Map<number, Entry>>();
  #id = 0;
  /** 0 opens a new session, and closes the previous one. */
  #epoch = 0;
  #version = 0;
  #requestCount = 0;

  /** The next request lists all partitions. */
  reset(): void {
    this.#epoch = 0;
  }

  /** @param limits.version  Version 13 and later require that all topics have an id. */
  request(
    wanted: readonly PartitionCopy[],
    limits: { version: number; maxWaitMs: number; maxBytes: number; partitionMaxBytes: number },
  ): Request {
    const { version, maxBytes, partitionMaxBytes } = limits;
    if (version !== this.#version) this.reset();
    if (this.#epoch === 0) this.#topics.clear();
    this.#version = version;
    this.#requestCount++;
    const changed: PartitionCopy[] = [];
    let deferredCount = 0;
    for (const copy of wanted) {
      const outcome = this.#want(copy);
      if (outcome === "changed") changed.push(copy);
      if (outcome === "deferred") deferredCount++;
    }
    return {
      maxWaitMs: deferredCount > 0 ? 0 : limits.maxWaitMs,
      minBytes: 1,
      maxBytes,
      sessionId: this.#id,
      sessionEpoch: this.#epoch,
      topics: byTopic(changed).map(([topic, copies]) => ({
        topic: topic.name,
        topicId: topic.sourceTopicId,
        partitions: copies.map(({ partition, sourceEpoch, fetchOffset }) => {
          return { partition, currentLeaderEpoch: sourceEpoch, fetchOffset, partitionMaxBytes };
        }),
      })),
      forgottenTopicsData: byTopic(this.#removeUnwanted()).map(([topic, copies]) => ({
        topic: topic.name,
        topicId: topic.sourceTopicId,
        partitions: copies.map(({ partition }) => partition),
      })),
    };
  }

  #want(copy: PartitionCopy): "same" | "changed" | "deferred" {
    const { topic, partition, fetchRound, fetchOffset } = copy;
    const key = this.#version >= TOPIC_IDS_SINCE ? topic.sourceTopicId : topic.name;
    const entries = this.#topics.get(key) ?? this.#topics.set(key, new Map()).get(key)!;
    const entry = entries.get(partition);
    if (entry === undefined) {
      entries.set(partition, { copy, fetchRound, fetchOffset, wantedIn: this.#requestCount });
      return "changed";
    }
    // A new round needs a response even if nothing has changed, so the broker has to forget the partition first.
    if (entry.copy !== copy || entry.fetchRound !== fetchRound) return "deferred";
    entry.wantedIn = this.#requestCount;
    if (entry.fetchOffset === fetchOffset) return "same";
    entry.fetchOffset = fetchOffset;
    return "changed";
  }

  #removeUnwanted(): PartitionCopy[] {
    const removed: PartitionCopy[] = [];
    for (const [key, entries] of this.#topics) {
      for (const { copy, wantedIn } of entries.values()) {
        if (wantedIn === this.#requestCount) continue;
        entries.delete(copy.partition);
        removed.push(copy);
      }
      if (entries.size === 0) this.#topics.delete(key);
    }
    return removed;
  }

  /** For a response without an error of the whole request. */
  onResponse(sessionId: number): void {
    this.#id = sessionId;
    this.#epoch = sessionId === 0 ? 0 : (this.#epoch % EPOCH_MAX) + 1;
  }

  /** The partition that a response names; null if the response is outdated for it. */
  copyOf({ topic, topicId }: { topic: string; topicId: string }, partition: number): PartitionCopy | null {
    const entry = this.#topics.get(topicId === NO_TOPIC_ID ? topic : topicId)?.get(partition);
    return entry !== undefined && entry.fetchRound === entry.copy.fetchRound ? entry.copy : null;
  }

  /** The partitions for which the last response is valid, whether or not it lists them. */
  *current(): Generator<PartitionCopy> {
    for (const entries of this.#topics.values()) {
      for (const { copy, fetchRound } of entries.values()) if (fetchRound === copy.fetchRound) yield copy;
    }
  }
}
