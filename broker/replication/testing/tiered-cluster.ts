import { assert } from "#base/assert.ts";
import { type BrokerId, FIRST_OFFSET, type LeaderEpoch, type Offset, offset } from "#base/ids.ts";
import type { TopicTiering } from "#contract/tiering.ts";
import { defaultLogConfig, type LogConfig, type LogTiering } from "../../storage/log-config.ts";
import { encodeSnapshot } from "../../storage/producers/producer-snapshot.ts";
import type { EpochStart, RestartPoint } from "../../storage/remote/remote-state.ts";
import { type AppendOptions, batchOf, endOf, valuesOf } from "../../storage/testing/log-fixture.ts";
import type { RemoteTier } from "../remote-tier.ts";
import type { Replica } from "../replica.ts";
import { DiskStore } from "./disk-store.ts";
import { TestCluster } from "./test-cluster.ts";

export const TIERING: TopicTiering = {
  isEnabled: true,
  epoch: 0,
  location: "test",
  generation: "aa",
  inherits: [],
  purges: [],
};
const RECORD_BYTES = 100;
export const KEEPS_ALL: LogTiering = {
  localRetentionMs: -1,
  localRetentionBytes: -1,
  isCopyDisabled: false,
  copyLagMs: 0,
  copyLagBytes: 0,
};

/** Three replicas of a tiered partition with real logs. The test plays the uploader; a segment holds five records. */
export class TieredCluster {
  readonly cluster = new TestCluster([1, 2, 3], { minIsr: 1, newStore: (clock) => new DiskStore(clock) });
  store: "up" | "down" | "hung" = "up";
  storeRequests = 0;
  /** The end of the highest manifest. */
  point: RestartPoint | null = null;
  #sequence = 0;

  constructor(local: Partial<LogTiering> = {}, config: Partial<LogConfig> = {}) {
    const limits = { segmentBytes: 5 * RECORD_BYTES, retentionMs: -1, fileDeleteDelayMs: 0 };
    this.cluster.config = { ...defaultLogConfig, ...limits, ...config, tiering: { ...KEEPS_ALL, ...local } };
    for (const id of [1, 2, 3]) this.cluster.tierings.set(id, TIERING);
    const restartPoint = (): Promise<RestartPoint> => {
      this.storeRequests++;
      if (this.store === "hung") return new Promise(() => undefined);
      return this.store === "up" ? Promise.resolve(this.point!) : Promise.reject(new Error("the store is down"));
    };
    this.cluster.remoteTier = { restartPoint } as Partial<RemoteTier<Replica>> as RemoteTier<Replica>;
  }

  get leader(): Replica {
    return this.cluster.replica(this.cluster.row.leader);
  }

  async start(): Promise<this> {
    await this.cluster.start();
    await this.wait();
    return this;
  }

  /** Time passes, and the controller commits what the leader proposes. */
  async wait(ms = 300): Promise<void> {
    await this.cluster.clock.advance(ms);
    const { row } = this.cluster;
    const proposal = this.cluster.proposals().at(-1);
    if (proposal?.leaderEpoch !== row.leaderEpoch || proposal.partitionEpoch !== row.partitionEpoch) return;
    await this.cluster.commit({ isr: proposal.isr.map(({ broker }) => broker) });
  }

  /** Lets time pass until `work` has settled. */
  async settled<T>(work: Promise<T>): Promise<T> {
    await this.wait();
    return await work;
  }

  /** Appends records whose values are `tag` and their offset. */
  async produce(count: number, options: AppendOptions & { tag?: string } = {}): Promise<void> {
    for (let index = 0; index < count; index++) {
      const value = `${options.tag ?? "v"}${this.leader.log.logEnd}`.padEnd(RECORD_BYTES - 68);
      const batch = batchOf([value], { timestamp: this.cluster.clock.now(), ...options });
      const result = this.leader.writes.append(batch, { acks: -1, nowMs: this.cluster.clock.now() });
      assert(result.kind === "appended", "the leader appends the record");
    }
    await this.wait();
  }

  /** Puts a manifest with the leader's whole log into the store, and tells no replica. */
  writeManifest(): RestartPoint {
    const { log, leaderEpoch, tiering, start } = this.leader;
    const epochs: EpochStart[] = [];
    for (let at = log.logStart; at < log.logEnd; at++) {
      if (log.epochAt(at) !== epochs.at(-1)?.epoch) epochs.push({ epoch: log.epochAt(at), startOffset: at });
    }
    const remote = {
      tieringEpoch: tiering!.epoch,
      manifest: { generation: tiering!.generation, leaderEpoch, sequence: ++this.#sequence, writer: "bb" },
      startOffset: start.propagated,
      endOffset: log.logEnd,
      sizeBytes: (log.logEnd - start.propagated) * RECORD_BYTES,
      maxTimestampMs: this.cluster.clock.now(),
      cleanedEnd: FIRST_OFFSET,
      epochs,
    };
    const producerSnapshot = encodeSnapshot(log.producers);
    this.point = { offset: log.logEnd, logStart: start.propagated, remote, producerSnapshot };
    return this.point;
  }

  upload(change: { cleanedEnd?: Offset; maxTimestampMs?: number } = {}): Promise<boolean> {
    return this.settled(this.leader.publishRemote({ ...this.writeManifest().remote, ...change }));
  }

  /** Stops a follower, which leaves the ISR. */
  async stop(id: number): Promise<void> {
    await this.cluster.kill(id);
    await this.cluster.commit({ isr: this.cluster.row.isr.filter((one) => one !== id) });
  }

  async restart(id: number, { isEmpty = false } = {}): Promise<void> {
    if (isEmpty) this.cluster.stores.set(id, new DiskStore(this.cluster.clock));
    await this.cluster.startBroker(id);
    await this.wait();
    await this.wait();
  }

  /** Elects a replica from outside ISR and ELR. */
  async electUnclean(id: number): Promise<void> {
    const leaderEpoch = (this.cluster.row.leaderEpoch + 1) as LeaderEpoch;
    await this.cluster.commit({ leader: id as BrokerId, leaderEpoch, isr: [id as BrokerId], awaitsStore: true });
    await this.wait();
  }

  async clearMark(): Promise<void> {
    await this.cluster.commit({ awaitsStore: undefined });
    await this.wait();
  }

  /** The brokers in `ids` get a new row of the topic. */
  async setTiering(tiering: TopicTiering, ids: readonly number[]): Promise<void> {
    const { config, tierings } = this.cluster;
    for (const id of ids) tierings.set(id, tiering);
    const late = [1, 2, 3].filter((id) => !ids.includes(id));
    await this.cluster.configure(tiering.isEnabled ? config : { ...config, tiering: null }, { late });
    await this.wait();
  }

  applyRetention(id: number, afterMs = 0): Promise<void> {
    const nowMs = this.cluster.clock.now() + afterMs;
    return this.settled(this.cluster.applyRetention(id, { nowMs, producerIdExpirationMs: 86_400_000 }));
  }

  /** Log start, local log start, end of the remote segments (−1 if there are none), and log end. */
  bounds(id: number): number[] {
    const { logStart, localStart, remote, logEnd } = this.cluster.replica(id).log;
    return [logStart, localStart, remote?.endOffset ?? -1, logEnd];
  }

  allBounds(): number[][] {
    return [...this.cluster.managers.keys()].toSorted((one, other) => one - other).map((id) => this.bounds(id));
  }

  async localValues(id: number): Promise<string[]> {
    const { log } = this.cluster.replica(id);
    const values: string[] = [];
    for (let next = log.localStart; next < log.logEnd;) {
      const chunks = await log.read(offset(next), { endOffset: log.logEnd, maxBytes: 10_000 });
      values.push(...valuesOf(chunks).map((value) => value.trim()));
      next = endOf(chunks.at(-1)!);
    }
    return values;
  }
}
