import { setTimeout as delay } from "node:timers/promises";
import { kafkaErrors } from "#base/error-codes.ts";
import { topicIdText } from "#base/topic-id-text.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  isControl,
  isTransactional,
  MAGIC_V2,
  magicOf,
} from "#protocol/records/record-batch.ts";
import { type PartitionFetch, type PartitionResponse, sendFetch } from "../../../client/consumer/fetch-request.ts";
import { batchesIn } from "../../../client/consumer/fetched-records.ts";
import { KafkaError, kafkaErrorIn, reasonOf, throwIfPermanent } from "../../../client/errors.ts";
import type { Address } from "../../../client/network/dial.ts";
import { LATEST, offsetsOnLeader, type TopicMetadata, topicMetadata } from "../../../client/topic-metadata.ts";
import { ProblemError } from "../../api/problem.ts";
import { denied } from "../authorization.ts";
import type { RequestContext } from "../route.ts";
import { FETCH_BYTES_MAX, FetchSizer } from "./fetch-sizer.ts";
import { consoleResources, viewerResources } from "./resources.ts";

/** How long a partition is retried before the user gets the others without it. A failover usually takes less. */
export const RETRY_BUDGET_MS = 4000;
export const RETRY_MS = 200;
/** Short, because the viewer's other fetches from that broker wait meanwhile. */
const DOWNLOAD_WAIT_MS = 250;

/** What a fetch gave for one partition. */
export type Fetched = { readonly partition: number } & (
  | { readonly kind: "response"; readonly response: PartitionResponse }
  | { readonly kind: "out-of-range" }
  | { readonly kind: "failed"; readonly reason: string }
);

interface SourceOptions {
  readonly topic: string;
  readonly isCommittedOnly: boolean;
  /** The operation to name when a broker denies a request. */
  readonly operation?: "READ" | "WRITE";
}

/** The special timestamp of ListOffsets for the local log start (KIP-405). */
const EARLIEST_LOCAL = -4n;
const NO_LEADER = "the partition has no leader";
const THROTTLED_TRIES_MAX = 20;

/**
 * One topic as one request reads it. It joins no group and creates no topic. Methods throw a ProblemError for what
 * affects the whole topic, and return the failures of single partitions.
 */
export class TopicSource {
  readonly #context: RequestContext;
  readonly #options: SourceOptions;
  #metadata: TopicMetadata | null = null;
  #fetchAtMs = 0;
  /** By leader, because each broker enforces the viewer's quota by itself. */
  readonly #throttledUntilMs = new Map<number, number>();
  readonly #leaderEpochs = new Map<number, number>();
  readonly #sizers = new Map<number, FetchSizer>();

  private constructor(context: RequestContext, options: SourceOptions) {
    this.#context = context;
    this.#options = options;
  }

  static async open(context: RequestContext, options: SourceOptions): Promise<TopicSource> {
    const source = new TopicSource(context, options);
    const untilMs = performance.now() + RETRY_BUDGET_MS;
    for (let failure = await source.refresh(); failure !== null; failure = await source.refresh()) {
      if (performance.now() > untilMs) {
        const message = `no broker of ${context.viewer.access.name} responds (${failure}); is the cluster running?`;
        throw new ProblemError({ kind: "unavailable", message });
      }
      await source.pause(RETRY_MS);
    }
    return source;
  }

  /** As Kafka prints it. */
  get topicId(): string {
    return topicIdText(this.#metadata!.id);
  }

  /** By partition; −1 without a leader. */
  get leaders(): readonly number[] {
    return this.#metadata!.leaders;
  }

  get #kafka() {
    return this.#context.viewer.instance(viewerResources).kafka;
  }

  leaderOf(partition: number): Address | null {
    return this.#metadata!.brokers.get(this.leaders[partition] ?? -1) ?? null;
  }

  /** The partition's leader epoch at the last lookup of `LATEST`. */
  leaderEpochOf(partition: number): number | undefined {
    return this.#leaderEpochs.get(partition);
  }

  /** The wanted partitions without duplicates, or all. @throws ProblemError if one does not exist. */
  partitions(wanted: readonly number[] | null): number[] {
    const { length } = this.leaders;
    const unknown = wanted?.find((partition) => partition >= length);
    if (unknown === undefined) return [...new Set(wanted ?? this.leaders.keys())];
    const message = `topic ${this.#options.topic} has partitions 0 to ${length - 1}, not ${unknown}`;
    throw new ProblemError({ kind: "not-found", message });
  }

  /** Rejects when the request is aborted. */
  pause(delayMs: number): Promise<void> {
    return delay(delayMs, undefined, { signal: this.#context.signal });
  }

  async #pauseUntil(atMs: number): Promise<void> {
    if (atMs > performance.now()) await this.pause(atMs - performance.now());
  }

  /** Waits until the console's rate allows the next fetch. */
  awaitTurn(): Promise<void> {
    return this.#pauseUntil(this.#fetchAtMs);
  }

  /** The size that a search's next fetch from the partition's leader should have. */
  fetchBytesFor(partition: number): number {
    return this.#sizerOf(partition).maxBytes;
  }

  #sizerOf(partition: number): FetchSizer {
    const leaderId = this.leaders[partition] ?? -1;
    const { pacer } = this.#context.viewer.console.instance(consoleResources);
    if (!this.#sizers.has(leaderId)) this.#sizers.set(leaderId, new FetchSizer(pacer.bytesPerSecond));
    return this.#sizers.get(leaderId)!;
  }

  /** Looks up the leaders. If no broker responds, keeps the previous ones and returns the reason. */
  async refresh(): Promise<string | null> {
    const { topic } = this.#options;
    let metadata: TopicMetadata;
    try {
      metadata = await topicMetadata(this.#kafka, topic, { createsTopics: false });
    } catch (error) {
      if (!["UNKNOWN_TOPIC_OR_PARTITION", "INVALID_TOPIC_EXCEPTION"].includes(reasonOf(error))) {
        return this.retriableReason(error);
      }
      throw new ProblemError({ kind: "not-found", message: `topic ${topic} does not exist` });
    }
    if (this.#metadata !== null && metadata.id !== this.#metadata.id) {
      throw new ProblemError({ kind: "not-found", message: `topic ${topic} was deleted and created again; reload` });
    }
    this.#metadata = metadata;
    return null;
  }

  /** Describes an error that a retry may fix, and throws any other. */
  retriableReason(error: unknown): string {
    this.#context.signal.throwIfAborted();
    throwIfPermanent(error);
    const { topic: name, operation = "READ" } = this.#options;
    const kafkaError = kafkaErrorIn(error);
    if (kafkaError?.errorName !== "TOPIC_AUTHORIZATION_FAILED") return kafkaError?.description ?? reasonOf(error);
    throw denied(this.#context.viewer, { operation, resource: "topic", name });
  }

  /**
   * For each partition, the offset at each timestamp (a time, `EARLIEST` or `LATEST`), which is −1 if no record is that
   * new. A partition that fails for `budgetMs` has the reason instead.
   */
  async offsets(
    partitions: readonly number[],
    timestamps: readonly bigint[],
    budgetMs = RETRY_BUDGET_MS,
  ): Promise<Map<number, number[] | string>> {
    const found = new Map<number, number[] | string>();
    const untilMs = performance.now() + budgetMs;
    for (let missing = partitions; ;) {
      const byLeader = Map.groupBy(missing, (partition) => this.leaderOf(partition));
      const lookups = [...byLeader].map(async ([leader, own]) => {
        const offsets = leader === null ? NO_LEADER : await this.#offsetsOn(leader, own, timestamps);
        for (const partition of own) {
          found.set(partition, typeof offsets === "string" ? offsets : offsets.map((at) => at.get(partition) ?? -1));
        }
      });
      await Promise.all(lookups);
      missing = missing.filter((partition) => typeof found.get(partition) === "string");
      if (missing.length === 0 || performance.now() >= untilMs) return found;
      await this.pause(RETRY_MS);
      await this.refresh();
    }
  }

  /** Whether the leader has the offset only in its object store. An empty fetch response then means "not yet". */
  async isRemoteOnly({ partition, offset }: { partition: number; offset: number }): Promise<boolean> {
    const found = (await this.offsets([partition], [EARLIEST_LOCAL], 0)).get(partition);
    return typeof found === "object" && offset < found[0]!;
  }

  async #offsetsOn(leader: Address, own: readonly number[], timestamps: readonly bigint[]) {
    const { topic, isCommittedOnly } = this.#options;
    const partitions = own.map((partition) => ({ topic, partition }));
    const lookups = timestamps.map(async (timestamp) => {
      const offsets = await offsetsOnLeader(this.#kafka, leader, { partitions, timestamp, isCommittedOnly });
      if (timestamp === LATEST) for (const one of offsets) this.#leaderEpochs.set(one.partition, one.leaderEpoch);
      return new Map(offsets.map(({ partition, offset }) => [partition, Number(offset)]));
    });
    return Promise.all(lookups).catch((error: unknown) => this.retriableReason(error));
  }

  /**
   * Sends one fetch. All partitions of `from` must have the same leader. `awaitsDownload`: the records are known to
   * exist, so the leader may wait briefly for its object store. Otherwise the fetch does not wait.
   */
  async fetch(
    from: readonly PartitionFetch[],
    { isCommittedOnly = this.#options.isCommittedOnly, awaitsDownload = false } = {},
  ): Promise<Fetched[]> {
    const { viewer, signal } = this.#context;
    const failed = (reason: string): Fetched[] => from.map(({ partition }) => ({ kind: "failed", partition, reason }));
    const leader = this.leaderOf(from[0]!.partition);
    if (leader === null) return failed(NO_LEADER);
    const leaderId = this.leaders[from[0]!.partition]!;
    const gate = viewer.instance(viewerResources).gateOf(leaderId);
    const { pacer } = viewer.console.instance(consoleResources);
    const sizer = this.#sizerOf(from[0]!.partition);
    await this.#pauseUntil(Math.max(this.#fetchAtMs, this.#throttledUntilMs.get(leaderId) ?? 0));
    const topic = { topic: this.#options.topic, topicId: this.#metadata!.id, isCommittedOnly };
    let response: Awaited<ReturnType<typeof sendFetch>>;
    let sentAtMs = 0;
    try {
      response = await gate.pass(async () => {
        await this.#pauseUntil(performance.now() + pacer.waitMs);
        signal.throwIfAborted();
        const connection = await this.#kafka.connection(leader, "fetch");
        const maxWaitMs = awaitsDownload ? DOWNLOAD_WAIT_MS : 0;
        sentAtMs = performance.now();
        return sendFetch(connection, topic, { from, maxBytes: FETCH_BYTES_MAX, maxWaitMs });
      });
    } catch (error) {
      sizer.onFailure();
      return failed(this.retriableReason(error));
    }
    const { partitions, throttleTimeMs } = response;
    const nowMs = performance.now();
    const sizeBytes = partitions.reduce((sum, { batches }) => sum + batches.length, 0);
    sizer.onResponse({ sizeBytes, durationMs: nowMs - sentAtMs });
    this.#fetchAtMs = Math.max(this.#fetchAtMs, nowMs + pacer.charge(sizeBytes));
    this.#throttledUntilMs.set(leaderId, nowMs + throttleTimeMs);
    // A broker that throttles a fetch may respond without its records (KIP-219).
    if (throttleTimeMs > 0 && sizeBytes === 0) return [];
    return partitions.map((one) => this.#outcomeOf(one));
  }

  /**
   * Like `fetch`, but each response lists its aborted transactions. Only a fetch with read_committed does that, so
   * a source with read_uncommitted fetches the records of ended transactions a second time.
   */
  async fetchWithOutcomes(from: readonly PartitionFetch[], { awaitsDownload = false } = {}): Promise<Fetched[]> {
    const fetched = await this.fetch(from, { awaitsDownload });
    if (this.#options.isCommittedOnly) return fetched;
    const ended = new Set(fetched.filter(hasEndedTransaction).map(({ partition }) => partition));
    if (ended.size === 0) return fetched;
    const again = from.filter(({ partition }) => ended.has(partition));
    let second: Fetched[] = [];
    // A throttled fetch has no records. Starting over would spend the viewer's quota on the first fetch each time.
    for (let tries = 0; second.length === 0 && tries < THROTTLED_TRIES_MAX; tries++) {
      second = await this.fetch(again, { isCommittedOnly: true, awaitsDownload });
    }
    const committed = second.map((one) =>
      one.kind === "response" ? { ...one, response: { ...one.response, visibleEnd: one.response.highWatermark } } : one,
    );
    return [...fetched.filter(({ partition }) => !ended.has(partition)), ...committed];
  }

  #outcomeOf(response: PartitionResponse): Fetched {
    const { partition, errorCode } = response;
    if (errorCode === 0) return { kind: "response", partition, response };
    if (errorCode === kafkaErrors.OFFSET_OUT_OF_RANGE) return { kind: "out-of-range", partition };
    return { kind: "failed", partition, reason: this.retriableReason(new KafkaError(errorCode)) };
  }
}

function hasEndedTransaction(fetched: Fetched): boolean {
  if (fetched.kind !== "response") return false;
  const { batches, lastStableOffset } = fetched.response;
  return batchesIn(batches).some(
    (batch) =>
      batch.length >= BATCH_HEADER_BYTES &&
      magicOf(batch, 0) === MAGIC_V2 &&
      isTransactional(batch, 0) &&
      !isControl(batch, 0) &&
      baseOffsetOf(batch, 0) < lastStableOffset,
  );
}

/** One sentence for each reason, such as "partitions 1, 4 could not be read: the partition has no leader". */
export function failureTexts(failures: Iterable<readonly [partition: number, reason: string]>): string[] {
  return Array.from(
    Map.groupBy(failures, ([, reason]) => reason),
    ([reason, group]) => {
      const numbers = group.map(([partition]) => partition).sort((a, b) => a - b);
      const named = numbers.slice(0, 10).join(", ") + (numbers.length > 10 ? ` and ${numbers.length - 10} more` : "");
      return `${numbers.length === 1 ? "partition" : "partitions"} ${named} could not be read: ${reason}`;
    },
  );
}
