import { expect, test } from "@jest/globals";
import type { StoreOperation } from "#ports/testing/memory-object-store.ts";
import { sampleCount } from "#testing/sample.ts";
import { MemoryDisk } from "../../storage/testing/memory-disk.ts";
import { seededRandom } from "../../storage/testing/log-fixture.ts";
import { DELETE_DELAY_MS, NO_LOCAL_RETENTION, SWEEP_MS } from "../testing/tiered-scene.ts";
import { CompactedScene, newProducer, TOMBSTONE_MS } from "./testing/compacted-scene.ts";

const SEEDS = sampleCount(12);
const STEPS = 100;
const KEYS = 8;
const OPERATIONS: readonly StoreOperation[] = ["put", "get", "list", "delete"];

interface Written {
  readonly record: string;
  /** The producer whose transaction is open. */
  state: "committed" | "aborted" | number;
}

/** The value of each key that is not deleted. */
function tableOf(records: readonly string[]): Record<string, string> {
  const table = new Map(records.map((record) => record.split("=") as [string, string]));
  return Object.fromEntries([...table].filter(([key, value]) => key !== "" && value !== ""));
}

/** Random writes, transactions, store failures, crashes and elections on two brokers, and what they must leave. */
class Model {
  readonly #scene: CompactedScene;
  readonly #below: (bound: number) => number;
  readonly #producers = [1, 2, 3].map(newProducer);
  readonly #written: Written[] = [];
  #rules: { end(): void }[] = [];

  constructor(scene: CompactedScene, below: (bound: number) => number) {
    this.#scene = scene;
    this.#below = below;
  }

  async step(): Promise<void> {
    const choice = this.#below(20);
    if (choice < 4) this.#write(null);
    else if (choice < 8) this.#write(this.#below(this.#producers.length));
    else if (choice < 12) this.#end(this.#below(this.#producers.length));
    else if (choice < 14) this.#disturbStore();
    else if (choice < 15) await this.#changeLeader();
    else if (choice < 16) await this.#scene.run(this.#below(2 * TOMBSTONE_MS));
    else if (choice < 17) await this.check();
    await this.#scene.run(this.#below(300));
  }

  /** Ends all failures and transactions, and reads from both replicas. */
  async check(): Promise<void> {
    for (const rule of this.#rules) rule.end();
    this.#rules = [];
    for (const index of this.#producers.keys()) this.#end(index);
    await this.#scene.run(600);
    const committed = this.#written.filter(({ state }) => state === "committed").map(({ record }) => record);
    for (const id of [1, 2]) {
      const replica = this.#scene.replica(id);
      expect(replica.lastStableOffset).toBe(this.#scene.replica().log.logEnd);
      const records = (await this.#scene.read({ id, maxBytes: 1 + this.#below(2000) })).split(" ");
      expect(records.filter((record) => record !== "" && !committed.includes(record))).toEqual([]);
      expect(tableOf(records)).toEqual(tableOf(committed));
    }
  }

  #write(index: number | null): void {
    for (let batches = 1 + this.#below(3); batches > 0; batches--) {
      const records = Array.from({ length: 1 + this.#below(2) }, () => {
        const record = `k${this.#below(KEYS)}=${this.#below(4) === 0 ? "" : this.#written.length}`;
        this.#written.push({ record, state: index ?? "committed" });
        return record;
      });
      this.#scene.write(records.join(","), index === null ? undefined : this.#producers[index]);
    }
  }

  #end(index: number): void {
    const open = this.#written.filter(({ state }) => state === index);
    if (open.length === 0) return;
    const isCommit = this.#below(2) === 0;
    this.#scene.end(this.#producers[index]!, isCommit ? "commit" : "abort");
    for (const one of open) one.state = isCommit ? "committed" : "aborted";
  }

  #disturbStore(): void {
    if (this.#below(2) === 0) this.#rules.shift()?.end();
    const store = this.#scene.store(this.#scene.rows[0]!.leader);
    const operation = OPERATIONS[this.#below(OPERATIONS.length)]!;
    const filter = { operation, key: "/topics/", times: 1 + this.#below(3), afterEffect: this.#below(2) === 0 };
    this.#rules.push(this.#below(2) === 0 ? store.fail(filter) : store.hold(filter));
  }

  /** The old leader follows, crashes, or loses its disk. The follower has all records by then. */
  async #changeLeader(): Promise<void> {
    const scene = this.#scene;
    const { leader } = scene.rows[0]!;
    const next = 3 - leader;
    await scene.run(20);
    if (scene.replica(next).log.logEnd < scene.replica().log.logEnd) return;
    const fate = this.#below(3);
    if (fate === 0) return await scene.elect(next, [1, 2]);
    scene.kill(leader);
    await scene.elect(next, [next]);
    if (fate === 2) scene.disks.set(leader, new MemoryDisk());
    await scene.start(leader);
    for (let waits = 0; scene.replica(leader).log.logEnd < scene.replica().log.logEnd; waits++) {
      expect(waits).toBeLessThan(1000);
      await scene.run(100);
    }
  }
}

test.each(Array.from({ length: SEEDS }, (_, index) => index + 1))(
  "after any sequence of writes and failures, a consumer gets the newest committed value of each key (seed %i)",
  async (seed) => {
    const random = seededRandom(seed);
    const below = (bound: number): number => Math.floor(random.next() * bound);
    const scene = await CompactedScene.start({
      brokers: [1, 2],
      topic: {
        ...(below(2) === 0 ? NO_LOCAL_RETENTION : {}),
        "min.cleanable.dirty.ratio": ["0", "0.5"][below(2)]!,
        "min.compaction.lag.ms": ["0", "1500"][below(2)]!,
      },
      config: { "remote.log.segment.bytes": ["1024", "4096"][below(2)]! },
    });
    const model = new Model(scene, below);
    for (let step = 0; step < STEPS; step++) await model.step();
    await model.check();
    await scene.run(2 * (SWEEP_MS + DELETE_DELAY_MS));
    await model.check();
    expect(scene.manifest().cleanedEnd).toBeGreaterThan(0);
    expect(scene.orphans()).toEqual([]);
  },
);
