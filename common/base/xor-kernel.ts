/*
 * SIMD loops in WebAssembly, which JavaScript cannot express. They are assembled here, so they need no compiler.
 * Source: WebAssembly Core Specification 2.0, chapter 5, "Binary Format".
 */

const VECTOR_BYTES = 16;
/** The loop is unrolled to handle this many bytes in each iteration. */
export const STRIDE_BYTES = 8 * VECTOR_BYTES;
const PAGE_BYTES = 65_536;

type XorLoop = (target: number, input: number, source: number, sizeBytes: number) => void;
type Offsets = readonly number[];

export interface XorKernel {
  readonly memory: Uint8Array;
  /**
   * One loop for each list of offsets. It sets each vector in `memory[target, target + sizeBytes)`, in order, to the
   * XOR of the corresponding vector of `input` and the vectors at those offsets from the corresponding position in
   * `source`. `sizeBytes` is a positive multiple of STRIDE_BYTES.
   */
  readonly loops: readonly XorLoop[];
}

interface WebAssemblyApi {
  Module: new (code: Uint8Array) => object;
  Instance: new (module: object) => { exports: { [index: number]: XorLoop; memory: { buffer: ArrayBuffer } } };
}

const unsigned = (value: number): number[] => (value < 128 ? [value] : [(value & 127) | 128, ...unsigned(value >>> 7)]);
const sized = (bytes: readonly number[]): number[] => [...unsigned(bytes.length), ...bytes];
const listOf = (...items: number[][]): number[] => [items.length, ...items.flat()];
const nameOf = (text: string): number[] => sized([...new TextEncoder().encode(text)]);

const [TARGET, INPUT, SOURCE, SIZE] = [0, 1, 2, 3];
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
    op.get(INPUT),
    op.loadVector(at),
    ...offsets.flatMap((offset) => [op.get(SOURCE), op.loadVector(at + offset), op.xorVectors]),
    op.storeVector(at),
  ].flat();

const loopOver = (offsets: readonly number[]): number[] =>
  [
    op.loop,
    ...Array.from({ length: STRIDE_BYTES / VECTOR_BYTES }, (_, index) => xorInto(index * VECTOR_BYTES, offsets)),
    advance(TARGET, STRIDE_BYTES),
    advance(INPUT, STRIDE_BYTES),
    advance(SOURCE, STRIDE_BYTES),
    advance(SIZE, -STRIDE_BYTES),
    op.get(SIZE),
    op.repeatIfNotZero,
    op.end,
  ].flat();

function moduleOf(loops: readonly Offsets[], pages: number): Uint8Array {
  const header = [0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0];
  const types = [1, ...sized(listOf([0x60, ...listOf([I32], [I32], [I32], [I32]), ...listOf()]))];
  const functions = [3, ...sized(listOf(...loops.map(() => [0])))];
  const memories = [5, ...sized(listOf([1, ...unsigned(pages), ...unsigned(pages)]))];
  const names = loops.map((_, index) => [...nameOf(`${index}`), 0, index]);
  const bodies = loops.map((offsets) => sized([...listOf(), ...loopOver(offsets), ...op.end]));
  const exported = [7, ...sized(listOf(...names, [...nameOf("memory"), 2, 0]))];
  const code = [10, ...sized(listOf(...bodies))];
  return Uint8Array.from([header, types, functions, memories, exported, code].flat());
}

/** Compiling takes milliseconds, and instances of one module share its optimized code. */
const modules = new Map<string, object>();

/** Null if this process cannot run WebAssembly with SIMD, for example under a limit on its address space. */
export function xorKernel(loops: readonly Offsets[], memoryBytes: number): XorKernel | null {
  try {
    const { Module, Instance } = (globalThis as unknown as { WebAssembly: WebAssemblyApi }).WebAssembly;
    const key = JSON.stringify([loops, memoryBytes]);
    if (!modules.has(key)) modules.set(key, new Module(moduleOf(loops, Math.ceil(memoryBytes / PAGE_BYTES))));
    const { exports } = new Instance(modules.get(key)!);
    return { loops: loops.map((_, index) => exports[index]!), memory: new Uint8Array(exports.memory.buffer) };
  } catch {
    return null;
  }
}
