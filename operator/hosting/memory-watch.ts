import { type Clock, every, type Timer } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import { EMPTY_UPDATE } from "../ports/cluster-overview.ts";
import type { Heap } from "./controller-run.ts";
import type { SupervisedController } from "./supervised-controller.ts";

const MIB = 2 ** 20;
const LOOK_MS = 250;
/** The least of so many looks counts: what is collected in between is not in use. */
const LOOKS = 80;
/** Memory is short from the first share on, until less than the second is in use. */
const SHORT_SHARE = 0.8;
const ENOUGH_SHARE = 0.75;
/** V8 does not know the container's limit. Above this share, the garbage that it usually allows might not fit. */
const CONSERVE_SHARE = 0.72;
/** Conserving lowers the share, so it continues for this long. */
const CONSERVE_MS = 60_000;
const TRIM_MS = 1000;
/** Node's own code, young objects, buffers and sockets. The chart leaves as much beside the main thread's heap. */
const BESIDE_HEAPS_BYTES = 112 * MIB;
/**
 * A thread's heap gets this share of the free memory, and its buffers and TLS connections the rest. V8 lets garbage
 * approach the heap limit, so a limit that does not fit would have a controller restarted instead of collected.
 */
const THREAD_HEAP_SHARE = 0.8;
const THREAD_HEAP_BYTES_LEAST = 32 * MIB;
const THREAD_HEAP_BYTES_MAX = 4096 * MIB;
/** A thread that was ended needs a moment to give its memory back. */
const RELEASE_MS = 3000;

type Watched = Pick<SupervisedController, "heap" | "abandon" | "notify">;

export interface MemoryPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Of the container. */
  readonly limitBytes: number;
  /** What the kernel cannot take back. */
  residentBytes(): number;
  mainHeap(): Heap;
  /** Trades CPU time for memory. */
  conserveMemory(isOn: boolean): void;
  /** Returns freed memory to the kernel, such as that of sent buffers or of a thread that has ended. */
  trimAllocator(): void;
  controllers(): readonly Watched[];
}

const usedBy = ({ heap }: Watched): number => heap?.usedBytes ?? 0;
const shareOf = (heap: Heap | null): number => (heap === null ? 0 : heap.usedBytes / heap.limitBytes);

/**
 * Shares the container's memory out among threads, and says when it runs short. At the limit it ends the largest
 * controller: the kernel would end all of them.
 */
export class MemoryWatch {
  /** Of the container's limit, or of the fullest heap if that is more: the least of the last 20 seconds. */
  share = 0;
  isShort = false;
  readonly #ports: MemoryPorts;
  readonly #shares: number[] = [];
  #isConserving = false;
  #conserveUntilMs = Number.NEGATIVE_INFINITY;
  #trimmedAtMs = Number.NEGATIVE_INFINITY;
  #endedAtMs = Number.NEGATIVE_INFINITY;

  constructor(ports: MemoryPorts) {
    this.#ports = ports;
  }

  start(): Timer {
    return every(this.#ports.clock, LOOK_MS, () => this.#look());
  }

  /** The heap limit of a thread that starts now: most of what the other heaps leave. */
  roomForThread(): number {
    const ports = this.#ports;
    const usedBytes = ports.controllers().reduce((sum, one) => sum + usedBy(one), ports.mainHeap().usedBytes);
    const leftBytes = ports.limitBytes - BESIDE_HEAPS_BYTES - usedBytes;
    return Math.min(THREAD_HEAP_BYTES_MAX, Math.max(THREAD_HEAP_BYTES_LEAST, THREAD_HEAP_SHARE * leftBytes));
  }

  #look(): void {
    const ports = this.#ports;
    const controllers = ports.controllers();
    this.#conserve();
    const ofProcess = ports.residentBytes() / ports.limitBytes;
    if (ofProcess >= 1) this.#endLargest(controllers);
    const now = Math.max(ofProcess, shareOf(ports.mainHeap()), ...controllers.map(({ heap }) => shareOf(heap)));
    if (this.#shares.push(now) > LOOKS) this.#shares.shift();
    this.share = Math.min(...this.#shares);
    const isShort = this.share >= (this.isShort ? ENOUGH_SHARE : SHORT_SHARE);
    if (isShort === this.isShort) return;
    this.isShort = isShort;
    const percent = Math.round(this.share * 100);
    if (isShort) ports.logger.warn("memory is near the limit; raise capacity in the chart's values", { percent });
    for (const controller of controllers) controller.notify(EMPTY_UPDATE);
  }

  #conserve(): void {
    const ports = this.#ports;
    const nowMs = ports.clock.monotonic();
    if (ports.residentBytes() >= CONSERVE_SHARE * ports.limitBytes) this.#conserveUntilMs = nowMs + CONSERVE_MS;
    const isConserving = nowMs < this.#conserveUntilMs;
    if (isConserving !== this.#isConserving) ports.conserveMemory(isConserving);
    this.#isConserving = isConserving;
    if (!isConserving || nowMs - this.#trimmedAtMs < TRIM_MS) return;
    ports.trimAllocator();
    this.#trimmedAtMs = nowMs;
  }

  #endLargest(controllers: readonly Watched[]): void {
    const nowMs = this.#ports.clock.monotonic();
    const [largest] = controllers.filter(({ heap }) => heap !== null).sort((a, b) => usedBy(b) - usedBy(a));
    if (largest === undefined || nowMs - this.#endedAtMs < RELEASE_MS) return;
    this.#endedAtMs = nowMs;
    largest.abandon("outOfMemory", "the operator is at its memory limit, and this is its largest controller");
  }
}
