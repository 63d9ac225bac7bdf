// A controller's thread with its metadata in memory. It breaks down when a topic is named after a fault.
import { parentPort, workerData } from "node:worker_threads";
import { nodeClock as clock } from "#adapters/node-clock.ts";
import { nodeRandom as random } from "#adapters/node-random.ts";
import { MemoryMetadata, MemoryStore } from "../../../controller/testing/memory-store.ts";
import type { ThreadData } from "../thread-calls.ts";
import { ThreadLink } from "../thread-link.ts";
import { serveController } from "../thread-service.ts";
import { storesWith } from "./host.ts";

const faults: Readonly<Record<string, () => void>> = {
  outOfMemory() {
    for (const kept: number[][] = []; ;) kept.push(new Array<number>(100_000).fill(0));
  },
  standstill: () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0),
  bug() {
    throw new Error("a planted bug");
  },
};

class FaultyStore extends MemoryStore {
  override commit(write: Parameters<MemoryStore["commit"]>[0]): ReturnType<MemoryStore["commit"]> {
    const [fault] = write.changes.flatMap((change) => (change.kind === "topic" ? (faults[change.row.name] ?? []) : []));
    return fault === undefined ? super.commit(write) : new Promise(() => clock.soon(fault));
  }
}

const stores = storesWith(() => new FaultyStore({ clock }, { metadata: new MemoryMetadata() }));
const { address } = workerData as ThreadData;
serveController(new ThreadLink(clock, parentPort!), { ...stores, clock, random, address });
