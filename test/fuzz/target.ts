import { getHeapStatistics } from "node:v8";
import { type ErrorCode, isTidemarkError } from "#base/errors.ts";

/** Valid input from one of our encoders, and what the decoder must return for it. */
export interface Sample {
  readonly bytes: Uint8Array;
  readonly value: unknown;
}

/** A decoder or a file reader. The property tests and the coverage-guided fuzzer run the same targets. */
export interface Target {
  readonly name: string;
  readonly samples: readonly Sample[];
  /** May return a promise. Throws if the result breaks a property of its own. May change `input`. */
  decode(input: Buffer): unknown;
  /** The errors that the decoder declares for bad input. Default: none. */
  readonly errors?: readonly ErrorCode[];
  /** Multiplies the number of mutated inputs in the property tests: below 1 for slow targets. Default: 1. */
  readonly weight?: number;
}

/** A little more than the largest frame, and the largest decompressed batch. */
const ALLOCATED_BYTES_MAX = 160 * 1024 * 1024;

/** Throws unless the target returns a value or a declared error, and allocates a bounded amount of buffers. */
export async function tryInput(target: Target, input: Uint8Array): Promise<void> {
  const before = getHeapStatistics().external_memory;
  try {
    await target.decode(Buffer.from(input));
  } catch (error) {
    if (!isTidemarkError(error) || target.errors?.includes(error.code) !== true) throw error;
  }
  const allocatedBytes = getHeapStatistics().external_memory - before;
  if (allocatedBytes > ALLOCATED_BYTES_MAX) throw new Error(`${input.length} bytes allocated ${allocatedBytes} bytes`);
}

/** A form of `value` in which buffers, maps and sets compare by content, and undefined fields are absent. */
export function comparable(value: unknown): unknown {
  if (value instanceof Uint8Array) return `0x${Buffer.from(value).toString("hex")}`;
  if (typeof value !== "object" || value === null) return value;
  if (Symbol.iterator in value) return Array.from(value as Iterable<unknown>, comparable);
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return Object.fromEntries(fields.map(([name, field]) => [name, comparable(field)]));
}

/** Runs a generator of steps to its end. */
export function finished<Result>(steps: Iterator<unknown, Result>): Result {
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}
