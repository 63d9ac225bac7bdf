/** Buffers come in powers of two between these; a larger one is allocated for itself and not kept. */
const SIZE_BITS_MIN = 12;
const SIZE_BITS_MAX = 20;
/** What may lie idle. */
const IDLE_BYTES_MAX = 8 * 1024 * 1024;

/**
 * Memory for the records of data frames, reused once they are written: allocating hundreds of megabytes a second keeps
 * the garbage collector busy.
 */
export class FrameBuffers {
  readonly #idle: ArrayBufferLike[][] = Array.from({ length: SIZE_BITS_MAX + 1 }, () => []);
  #idleBytes = 0;

  get idleBytes(): number {
    return this.#idleBytes;
  }

  /** `sizeBytes` ≥ 1 of memory with any content, at least half of what it stands in. */
  take(sizeBytes: number): Uint8Array {
    const bits = bitsFor(sizeBytes);
    if (bits > SIZE_BITS_MAX) return new Uint8Array(allocate(sizeBytes));
    const whole = this.#idle[bits]?.pop();
    if (whole !== undefined) this.#idleBytes -= 1 << bits;
    return new Uint8Array(whole ?? allocate(1 << bits), 0, sizeBytes);
  }

  /** Takes back a buffer from `take`. The caller must not use it after that. */
  giveBack(buffer: Uint8Array): void {
    const bits = bitsFor(buffer.length);
    if (bits > SIZE_BITS_MAX || this.#idleBytes + (1 << bits) > IDLE_BYTES_MAX) return;
    this.#idle[bits]?.push(buffer.buffer);
    this.#idleBytes += 1 << bits;
  }
}

function bitsFor(sizeBytes: number): number {
  const bits = 32 - Math.clz32(sizeBytes - 1);
  return bits < SIZE_BITS_MIN ? SIZE_BITS_MIN : bits;
}

const allocate = (sizeBytes: number): ArrayBufferLike => Buffer.allocUnsafeSlow(sizeBytes).buffer;
