import { assert } from "#base/assert.ts";
import { type Offset, offset } from "#base/ids.ts";
import type { Random } from "#base/random.ts";
import { baseOffsetOf, batchPositions, lastOffsetOf } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { recordsOf } from "#protocol/records/record-batch-records.ts";
import { CompactedReplicas, REPLICAS } from "./compacted-replicas.ts";
import type { TestCluster } from "./test-cluster.ts";

const NOW_MS = 2000;

/**
 * Three replicas of a compacted partition, with real logs, that are killed, led by one after the other, and compacted
 * each by itself. What is promised: on every replica each record stands at the offset at which it was acknowledged, no
 * offset is without its place, and the newest acknowledged record of every key is there.
 */
export class CompactingCluster {
  readonly #replicas = new CompactedReplicas();
  readonly #below: (bound: number) => number;
  /** Acknowledged to everybody: value and key by offset. */
  readonly #acked = new Map<number, { key: string; value: string }>();
  #count = 0;

  constructor(random: Random) {
    this.#below = (bound) => Math.floor(random.next() * bound);
  }

  get cluster(): TestCluster {
    return this.#replicas.cluster;
  }

  /** Runs that made a log smaller. */
  get compactions(): number {
    return this.#replicas.compactions;
  }

  get #alive(): number[] {
    return this.#replicas.alive;
  }

  /** Lives through `deeds` of them, then checks. */
  async live(deeds: number): Promise<void> {
    await this.cluster.start();
    await this.#replicas.wait(50);
    for (let deed = 0; deed < deeds; deed++) await this.#doSomething();
    for (const id of REPLICAS) if (!this.#alive.includes(id)) await this.cluster.startBroker(id);
    for (let round = 0; round < 20 && !this.#isSettled(); round++) await this.#replicas.wait(500);
    assert(this.#isSettled(), "every replica comes back into the ISR");
    for (const id of REPLICAS) await this.#check(id);
  }

  async #doSomething(): Promise<void> {
    const dead = REPLICAS.filter((id) => !this.#alive.includes(id));
    switch (this.#below(10)) {
      case 0:
        return await this.#replicas.kill(this.#alive[this.#below(this.#alive.length)]!);
      case 1:
        return dead.length === 0 ? undefined : await this.cluster.startBroker(dead[0]!);
      case 2:
      case 3:
      case 4:
        return await this.#replicas.compact(this.#alive[this.#below(this.#alive.length)]!, NOW_MS);
      case 5:
        return await this.#replicas.wait(this.#below(600));
      default:
        return await this.#produce(1 + this.#below(8));
    }
  }

  async #produce(batches: number): Promise<void> {
    const leader = this.cluster.replica(this.cluster.row.leader);
    for (let batch = 0; batch < batches; batch++) {
      const records = Array.from({ length: 1 + this.#below(3) }, () => ({
        key: `key-${this.#below(5)}`,
        value: `value-${this.#count++}`,
        timestamp: 1000,
      }));
      const result = leader.writes.append(buildBatch(records), { acks: -1, nowMs: 0 });
      if (result.kind !== "appended") continue;
      const { baseOffset, lastOffset } = result;
      leader.writes.whenCommitted(lastOffset, { timeoutMs: 30_000 }, (errorCode) => {
        if (errorCode !== 0) return;
        for (const [index, { key, value }] of records.entries()) this.#acked.set(baseOffset + index, { key, value });
      });
    }
    await this.#replicas.wait(10);
  }

  #isSettled(): boolean {
    const ends = REPLICAS.map((id) => this.cluster.replica(id).log.logEnd);
    const { highWatermark } = this.cluster.replica(this.cluster.row.leader);
    return this.cluster.row.isr.length === REPLICAS.length && ends.every((end) => end === highWatermark);
  }

  async #check(id: number): Promise<void> {
    const held = await contentOf(this.cluster, id);
    const newest = new Map<string, number>();
    for (const [at, { key, value }] of [...this.#acked].sort(([one], [other]) => one - other)) {
      newest.set(key, at);
      const found = held.get(at);
      assert(found === undefined || found.value === value, `replica ${id} has another record at ${at}`);
    }
    for (const [key, at] of newest) {
      // One that was not acknowledged, or not in time, may have taken its place all the same.
      const isThere = held.has(at) || [...held].some(([place, record]) => place > at && record.key === key);
      assert(isThere, `replica ${id} has ${key}, last acknowledged at ${at}`);
    }
  }
}

/** Every record by its offset, read off the disk; every offset has its place. */
async function contentOf(cluster: TestCluster, id: number): Promise<Map<number, { key: string; value: string }>> {
  const { log } = cluster.replica(id);
  log.setTailBytesMax(0);
  const held = new Map<number, { key: string; value: string }>();
  let next: number = log.logStart;
  while (next < log.logEnd) {
    for (const view of await log.read(offset(next), { endOffset: log.logEnd, maxBytes: 10_000 })) {
      for (const at of batchPositions(view)) {
        assert(baseOffsetOf(view, at) === next, `a batch of replica ${id} begins at ${next}`);
        next = (lastOffsetOf(view, at) + 1) as Offset;
        for (const { offset: place, key, value } of recordsOf(view, at)) {
          held.set(place, { key: Buffer.from(key ?? []).toString(), value: Buffer.from(value ?? []).toString() });
        }
      }
    }
  }
  return held;
}
