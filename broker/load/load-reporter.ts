import type { Clock } from "#base/clock.ts";
import type { TopicId } from "#base/ids.ts";
import {
  type CopySpaceSample,
  LOAD_REPORT_PARTITIONS_MAX,
  type LoadReport,
  type PartitionSample,
  type TenantThrottleSample,
} from "#contract/load.ts";
import type { Space } from "../quotas/disk-space.ts";
import type { TenantFlows } from "../quotas/tenant-traffic.ts";
import type { Replica } from "../replication/replica.ts";
import { bytesBetween } from "../storage/bytes-between.ts";

type Counters = Pick<Replica, "producedBytes" | "consumedBytes" | "replicatedBytes">;

export interface MeasuredReplica extends Counters, Pick<Replica, "topicId" | "partition" | "isLeading"> {
  readonly rowOrNull: { readonly isr: readonly number[] } | null;
  readonly log: Pick<Replica["log"], "sizeBytes" | "segments" | "logEnd" | "remote">;
}

export interface LoadSources {
  replicas(): Iterable<MeasuredReplica>;
  space(): Space | null;
  copySpace?(): CopySpaceSample | undefined;
  /** By namespace. */
  tenants?(): ReadonlyMap<string, TenantFlows>;
  /** See `BrokerPorts.eventLoopBusyMs`. */
  busyMs(): number;
  send(report: LoadReport): void;
}

/** A replica at the time of the previous report. */
interface Reported {
  producedBytes: number;
  consumedBytes: number;
  replicatedBytes: number;
  /** −1 unless this broker has reported the sizes as the leader. */
  sizeBytes: number;
  copyBytes: number;
}

const unreported = (): Reported => ({
  producedBytes: 0,
  consumedBytes: 0,
  replicatedBytes: 0,
  sizeBytes: -1,
  copyBytes: -1,
});

const copyBytesOf = ({ log }: MeasuredReplica): number =>
  log.remote === null || log.remote.isTemporary === true
    ? log.sizeBytes
    : bytesBetween(log.segments, { from: log.remote.endOffset, to: log.logEnd });

/** A sum that changes whenever clients use one of these replicas. */
export function clientBytesOf(replicas: Iterable<Counters>): number {
  let bytes = 0;
  for (const replica of replicas) bytes += replica.producedBytes + replica.consumedBytes + replica.replicatedBytes;
  return bytes;
}

/** Responds to the controller's load queries with what has changed since the previous report (docs/adr/0056). */
export class LoadReporter {
  readonly #clock: Clock;
  readonly #sources: LoadSources;
  #reported = new WeakMap<MeasuredReplica, Reported>();
  readonly #reportedThrottleMs = new WeakMap<TenantFlows, number>();
  #previous: { readonly atMs: number; readonly busyMs: number } | null = null;

  constructor(clock: Clock, sources: LoadSources) {
    this.#clock = clock;
    this.#sources = sources;
  }

  /** The controller of a new session may know nothing, so the next report is complete. */
  onSession(): void {
    this.#reported = new WeakMap();
    this.#previous = null;
  }

  report(): void {
    const now = { atMs: this.#clock.monotonic(), busyMs: this.#sources.busyMs() };
    const periodMs = this.#previous === null ? 0 : Math.max(1, Math.round(now.atMs - this.#previous.atMs));
    const busyMs = Math.max(0, Math.round(now.busyMs - (this.#previous ?? now).busyMs));
    this.#previous = now;
    const totals = { sizeBytes: 0, bytesIn: 0, bytesOut: 0 };
    const samples = new Map<TopicId, PartitionSample[]>();
    const message = (): LoadReport => {
      const topics = Array.from(samples, ([topicId, partitions]) => ({ topicId, partitions }));
      samples.clear();
      return { type: "loadReport", periodMs, topics };
    };
    let count = 0;
    let uploadedBytes = 0;
    for (const replica of this.#sources.replicas()) {
      const sample = this.#sample(replica, totals);
      uploadedBytes += replica.log.sizeBytes - this.#reported.get(replica)!.copyBytes;
      if (sample === null) continue;
      if (!samples.has(replica.topicId)) samples.set(replica.topicId, []);
      samples.get(replica.topicId)!.push(sample);
      if (++count % LOAD_REPORT_PARTITIONS_MAX === 0) this.#sources.send(message());
    }
    const space = this.#sources.space();
    const disk = space && { totalBytes: space.sizeBytes, usedBytes: Math.max(0, space.sizeBytes - space.freeBytes) };
    const free = this.#sources.copySpace?.();
    // A broker that is short of space deletes the local segments that are in the object store.
    const copySpace = free && { ...free, availableBytes: free.availableBytes + Math.max(0, uploadedBytes) };
    const tenantThrottles = this.#tenantThrottles();
    const optional = { ...(copySpace && { copySpace }), ...(tenantThrottles.length > 0 && { tenantThrottles }) };
    this.#sources.send({ ...message(), broker: { ...totals, busyMs, disk, ...optional } });
  }

  #tenantThrottles(): TenantThrottleSample[] {
    return [...(this.#sources.tenants?.() ?? [])].flatMap(([namespace, flows]) => {
      const totalMs = flows.producer_byte_rate.throttleMs + flows.consumer_byte_rate.throttleMs;
      const sinceMs = Math.round(totalMs - (this.#reportedThrottleMs.get(flows) ?? 0));
      this.#reportedThrottleMs.set(flows, totalMs);
      // The controller ends the session at an unsafe integer, which clients that ignore a tiny quota could cause.
      return sinceMs === 0 ? [] : [{ namespace, throttleMs: Math.min(sinceMs, Number.MAX_SAFE_INTEGER) }];
    });
  }

  /** Adds the replica to `totals`. Null if the report omits the partition. */
  #sample(
    replica: MeasuredReplica,
    totals: { sizeBytes: number; bytesIn: number; bytesOut: number },
  ): PartitionSample | null {
    if (!this.#reported.has(replica)) this.#reported.set(replica, unreported());
    const reported = this.#reported.get(replica)!;
    const { isLeading } = replica;
    const { sizeBytes } = replica.log;
    const copyBytes = copyBytesOf(replica);
    const bytesIn = replica.producedBytes - reported.producedBytes;
    const bytesOut = replica.consumedBytes - reported.consumedBytes;
    totals.sizeBytes += sizeBytes;
    totals.bytesIn += bytesIn + replica.replicatedBytes - reported.replicatedBytes;
    totals.bytesOut += bytesOut + bytesIn * Math.max(0, (replica.rowOrNull?.isr.length ?? 0) - 1);
    const hasChanged = bytesOut > 0 || sizeBytes !== reported.sizeBytes || copyBytes !== reported.copyBytes;
    reported.producedBytes = replica.producedBytes;
    reported.consumedBytes = replica.consumedBytes;
    reported.replicatedBytes = replica.replicatedBytes;
    reported.sizeBytes = isLeading ? sizeBytes : -1;
    reported.copyBytes = copyBytes;
    return bytesIn > 0 || (isLeading && hasChanged)
      ? [replica.partition, sizeBytes, copyBytes, bytesIn, bytesOut]
      : null;
  }
}
