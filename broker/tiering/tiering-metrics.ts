import type { Gauge, Metrics } from "#base/metrics.ts";

/** One replica of a tiered topic. */
export interface MeasuredPartition {
  readonly topic: string;
  readonly localBytes: number;
  readonly isCheckingStore: boolean;
  /** Undefined unless this broker leads the partition. */
  readonly leader:
    | { readonly remoteBytes: number; readonly lagBytes: number; readonly lagMs: number; readonly badSegments: number }
    | undefined;
}

export interface TieringFigures {
  readonly badObjects: number;
  readonly repairedObjects: number;
  readonly cachedBytes: number;
}

export interface MeasuredTiering {
  isAvailable(): boolean;
  partitions(): Iterable<MeasuredPartition>;
  figures(): TieringFigures;
}

type Read = (partition: MeasuredPartition) => number | undefined;

export function addTieringMetrics(metrics: Metrics, measured: MeasuredTiering): void {
  const single =
    (read: () => number): Gauge =>
    () => [{ labels: {}, value: read() }];
  const total = (read: Read): Gauge =>
    single(() => Iterator.from(measured.partitions()).reduce((sum, one) => sum + (read(one) ?? 0), 0));
  const byTopic =
    (read: Read, merge = (one: number, other: number): number => one + other): Gauge =>
    () => {
      const values = new Map<string, number>();
      for (const partition of measured.partitions()) {
        const value = read(partition);
        if (value !== undefined) values.set(partition.topic, merge(values.get(partition.topic) ?? 0, value));
      }
      return Array.from(values, ([topic, value]) => ({ labels: { topic }, value }));
    };
  metrics.gauge(
    "tidemark_object_store_available",
    "1 if the broker's probe of the object store succeeds. While it is 0, the broker uploads and deletes nothing.",
    single(() => Number(measured.isAvailable())),
  );
  metrics.gauge(
    "tidemark_tiering_upload_lag_bytes",
    "Estimated bytes that await upload in the partitions that the broker leads.",
    byTopic(({ leader }) => leader?.lagBytes),
  );
  metrics.gauge(
    "tidemark_tiering_upload_lag_seconds",
    "The longest time for which an upload has been due without progress.",
    byTopic(({ leader }) => leader && leader.lagMs / 1000, Math.max),
  );
  metrics.gauge(
    "tidemark_tiering_remote_bytes",
    "Bytes of records in the object store, of the partitions that the broker leads.",
    byTopic(({ leader }) => leader?.remoteBytes),
  );
  metrics.gauge(
    "tidemark_tiering_local_bytes",
    "Bytes on the broker's disk, of all its replicas of a tiered topic.",
    byTopic(({ localBytes }) => localBytes),
  );
  metrics.gauge(
    "tidemark_tiering_partitions_awaiting_store",
    "Partitions that are offline until this broker, their leader, has compared its log with the object store.",
    total(({ isCheckingStore }) => Number(isCheckingStore)),
  );
  metrics.gauge(
    "tidemark_tiering_bad_segments",
    "Remote segments that their leader knows to be missing or damaged, and has not uploaded again.",
    total(({ leader }) => leader?.badSegments),
  );
  metrics.gauge(
    "tidemark_tiering_cache_bytes",
    "Memory of records and indexes downloaded from the object store.",
    single(() => measured.figures().cachedBytes),
  );
  metrics.counterOf(
    "tidemark_tiering_bad_objects_total",
    "Objects that were found missing or damaged.",
    () => measured.figures().badObjects,
  );
  metrics.counterOf(
    "tidemark_tiering_repaired_objects_total",
    "Missing or damaged remote segments that were uploaded again.",
    () => measured.figures().repairedObjects,
  );
}
