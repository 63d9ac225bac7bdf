import type { CompiledSchema } from "../compiled-schema.ts";

/** The JSON of the bytes that follow a schema id. */
export const decoded = (schema: CompiledSchema, ...parts: readonly (Uint8Array | readonly number[])[]): string =>
  schema({ id: 1, afterId: Buffer.concat(parts.map((part) => Uint8Array.from(part))), payload: null }).json;

export function varint(value: number | bigint): number[] {
  const rest = BigInt.asUintN(64, BigInt(value));
  return rest < 128n ? [Number(rest)] : [Number(rest & 127n) | 128, ...varint(rest >> 7n)];
}

export const zigzag = (value: number | bigint): number[] => varint((BigInt(value) << 1n) ^ (BigInt(value) >> 63n));
