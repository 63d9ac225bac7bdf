import { getHeapSpaceStatistics } from "node:v8";
import { type Clock, every, type Timer } from "../base/clock.ts";

const LOOK_MS = 10_000;
/** A process is idle while it uses less of a core than this. */
const IDLE_SHARE = 0.02;
/** After so many idle looks in a row, logs have let go of their tails. */
const IDLE_LOOKS = 3;
/** Growth that is worth a collection: after the process was busy, and while it stays idle. */
const WORTH_BYTES = { afterWork: 8 * 1024 * 1024, whileIdle: 32 * 1024 * 1024 } as const;

export interface CollectedProcess {
  /** Processor time that it has used. */
  usedMs(): number;
  /** Memory of its old objects and its buffers, garbage and gaps included. */
  heldBytes(): number;
  /** Stops the process, collects everything, and gives free memory to the system. */
  collect(): void;
}

/** glibc keeps the memory of freed buffers, unless it lies at the end of its heap. */
export function trimAllocator(): void {
  try {
    const trim = { arguments: ["u64"], return: "i32" } as const;
    const { lib, functions } = process.getBuiltinModule("node:ffi").dlopen(null, { malloc_trim: trim });
    functions.malloc_trim(0n);
    lib.close();
  } catch {
    // This Node has no `node:ffi`, or the system has another C library: the memory serves later buffers.
  }
}

const thisProcess: CollectedProcess = {
  usedMs() {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1000;
  },
  heldBytes: () =>
    getHeapSpaceStatistics()
      .filter(({ space_name: name }) => !name.startsWith("new_"))
      .reduce((sum, space) => sum + space.space_size, process.memoryUsage().arrayBuffers),
  collect() {
    globalThis.gc?.({ type: "major", execution: "sync", flavor: "last-resort" });
    trimAllocator();
  },
};

/** This process with its WebAssembly memory, which Node's statistics omit. */
export const processWith = (memory: { readonly sizeBytes: number }): CollectedProcess => ({
  ...thisProcess,
  heldBytes: () => thisProcess.heldBytes() + memory.sizeBytes,
});

/**
 * Gives back the memory that work has left behind, once the process is idle. V8 would wait until the heap has grown
 * fourfold, which that of an idle process never does (docs/adr/0009).
 */
export function collectWhenIdle(clock: Clock, collected = thisProcess): Timer {
  let usedMs = collected.usedMs();
  let leastBytes = collected.heldBytes();
  let idleLooks = 0;
  let hasCollected = false;
  return every(clock, LOOK_MS, () => {
    // Finalizers report some of the freed memory only after the collection.
    if (hasCollected) leastBytes = Math.min(leastBytes, collected.heldBytes());
    idleLooks = collected.usedMs() - usedMs < IDLE_SHARE * LOOK_MS ? idleLooks + 1 : 0;
    const worthBytes = idleLooks === IDLE_LOOKS ? WORTH_BYTES.afterWork : WORTH_BYTES.whileIdle;
    hasCollected = idleLooks >= IDLE_LOOKS && collected.heldBytes() - leastBytes >= worthBytes;
    if (hasCollected) {
      collected.collect();
      leastBytes = collected.heldBytes();
    }
    usedMs = collected.usedMs();
  });
}

const START_LOOK_MS = 1000;
/** Over so short a time, one heartbeat or health check is a larger share. */
const START_IDLE_SHARE = 0.05;

/** Gives back the memory that loading the program has left behind: once, in the first idle second. */
export function collectAfterStart(clock: Clock, collected = thisProcess): void {
  const usedMs = collected.usedMs();
  clock.after(START_LOOK_MS, () => {
    if (collected.usedMs() - usedMs < START_IDLE_SHARE * START_LOOK_MS) collected.collect();
    else collectAfterStart(clock, collected);
  });
}
