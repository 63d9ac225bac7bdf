/*
 * One SIMD loop in WebAssembly, which JavaScript cannot express. It is assembled here, so it needs no compiler.
 * Source: WebAssembly Core Specification 2.0, chapter 5, "Binary Format".
 */

const VECTOR_BYTES = 16;
/** The loop is unrolled to handle this many bytes in each iteration. */
export const STRIDE_BYTES = 8 * VECTOR_BYTES;
const PAGE_BYTES = 65_536;

export interface XorKernel {
  readonly memory: Uint8Array;
  /**
   * For each vector in `memory[target, target + sizeBytes)`, in order: XORs into it the vectors at the kernel's offsets
   * from the corresponding position in `source`. `sizeBytes` is a positive multiple of STRIDE_BYTES.
   */
  readonly run: (target: number, source: number, sizeBytes: number) => void;
}

interface WebAssemblyApi {
  Module: new (code: Uint8Array) => object;
  Instance: new (module: object) => { exports: { run: XorKernel["run"]; memory: { buffer: ArrayBuffer } } };
}

const unsigned = (value: number): number[] => (value < 128 ? [value] : [(value & 127) | 128, ...unsigned(value >>> 7)]);
const sized = (bytes: readonly number[]): number[] => [...unsigned(bytes.length), ...bytes];
const listOf = (...items: number[][]): number[] => [items.length, ...items.flat()];
const nameOf = (text: string): number[] => sized([...new TextEncoder().encode(text)]);

const [TARGET, SOURCE, SIZE] = [0, 1, 2];
const UNALIGNED = 0;
const I32 = 0x7f;
const op = {
  loop: [0x03, 0x40],
  end: [0x0b],
  repeatIfNotZero: [0x0d, 0],
  get: (local: number): number[] => [0x20, local],
  set: (local: number): number[] => [0x21, local],
  /** Of a value from −8,192 to 8,191. */
  addConstant: (value: number): number[] => [0x41, (value & 127) | 128, (value >> 7) & 127, 0x6a],
  loadVector: (offset: number): number[] => [0xfd, 0x00, UNALIGNED, ...unsigned(offset)],
  storeVector: (offset: number): number[] => [0xfd, 0x0b, UNALIGNED, ...unsigned(offset)],
  xorVectors: [0xfd, 0x51],
};

const advance = (local: number, bytes: number): number[] =>
  [op.get(local), op.addConstant(bytes), op.set(local)].flat();

const xorInto = (at: number, offsets: readonly number[]): number[] =>
  [
    op.get(TARGET),
    op.get(TARGET),
    op.loadVector(at),
    ...offsets.flatMap((offset) => [op.get(SOURCE), op.loadVector(at + offset), op.xorVectors]),
    op.storeVector(at),
  ].flat();

const loopOver = (offsets: readonly number[]): number[] =>
  [
    op.loop,
    ...Array.from({ length: STRIDE_BYTES / VECTOR_BYTES }, (_, index) => xorInto(index * VECTOR_BYTES, offsets)),
    advance(TARGET, STRIDE_BYTES),
    advance(SOURCE, STRIDE_BYTES),
    advance(SIZE, -STRIDE_BYTES),
    op.get(SIZE),
    op.repeatIfNotZero,
    op.end,
  ].flat();

function moduleOf(offsets: readonly number[], pages: number): Uint8Array {
  const header = [0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0];
  const types = [1, ...sized(listOf([0x60, ...listOf([I32], [I32], [I32]), ...listOf()]))];
  const functions = [3, ...sized(listOf([0]))];
  const memories = [5, ...sized(listOf([1, pages, pages]))];
  const exported = [7, ...sized(listOf([...nameOf("run"), 0, 0], [...nameOf("memory"), 2, 0]))];
  const code = [10, ...sized(listOf(sized([...listOf(), ...loopOver(offsets), ...op.end])))];
  return Uint8Array.from([header, types, functions, memories, exported, code].flat());
}

/** Null if this process cannot run WebAssembly with SIMD, for example under a limit on its address space. */
export function xorKernel(offsets: readonly number[], memoryBytes: number): XorKernel | null {
  try {
    const { Module, Instance } = (globalThis as unknown as { WebAssembly: WebAssemblyApi }).WebAssembly;
    const { exports } = new Instance(new Module(moduleOf(offsets, Math.ceil(memoryBytes / PAGE_BYTES))));
    return { run: exports.run, memory: new Uint8Array(exports.memory.buffer) };
  } catch {
    return null;
  }
}
