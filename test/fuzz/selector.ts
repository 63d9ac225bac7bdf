/* An input of the fuzzer starts with two bytes that select a target of its group. */

const SELECTOR_BYTES = 2;

export const withSelector = (index: number, input: Uint8Array): Buffer =>
  Buffer.concat([Buffer.of(index & 0xff, index >> 8), input]);

export function selected<T>(targets: readonly T[], data: Buffer): { target: T; input: Buffer } {
  const index = data.length < SELECTOR_BYTES ? 0 : data.readUint16LE(0) % targets.length;
  return { target: targets[index]!, input: data.subarray(SELECTOR_BYTES) };
}
