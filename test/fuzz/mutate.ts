import type { SeededRandom } from "../harness/random.ts";

/** Limits of integers and varints, which is where lengths and counts go wrong. */
const EDGE_BYTES = [
  ...["00", "01", "7f", "80", "ff", "7fff", "8000", "ffff", "00000000", "00ffffff", "7fffffff", "80000000", "ffffffff"],
  ...["ffffffff07", "ffffffff0f", "0020000000000000", "7fffffffffffffff", "ffffffffffffffff", "ffffffffffffffffff01"],
].map((hex) => Buffer.from(hex, "hex"));
const EDGE_TEXTS = [
  "-1",
  "1e999",
  "99999999999999999999",
  "\n",
  " ",
  '"',
  "\\",
  ",",
  "=",
  "[".repeat(20_000),
  "\ufeff",
];
const EDGE_VALUES: readonly unknown[] = [
  ...[null, true, 0, -1, 0.5, 2 ** 31, 2 ** 53, 1e308, "", "0", "__proto__", "constructor", "\ud800"],
  ...[[], [null], [[]], [0, 0], {}, { toString: null }, undefined],
];

type Mutation = (bytes: Buffer, at: number, random: SeededRandom) => Buffer;

const spliced = (bytes: Buffer, range: { at: number; length: number }, put: Uint8Array): Buffer =>
  Buffer.concat([bytes.subarray(0, range.at), put, bytes.subarray(range.at + range.length)]);
const overwritten = (bytes: Buffer, at: number, put: Uint8Array): Buffer =>
  spliced(bytes, { at, length: put.length }, put);
const pieceOf = (bytes: Buffer, random: SeededRandom): Buffer =>
  bytes.subarray(random.below(bytes.length)).subarray(0, random.between(1, 100));

const flipBit: Mutation = (bytes, at, random) => overwritten(bytes, at, Buffer.of(bytes[at]! ^ (1 << random.below(8))));
const putEdge: Mutation = (bytes, at, random) => overwritten(bytes, at, random.pick(EDGE_BYTES));

const MUTATIONS: readonly Mutation[] = [
  flipBit,
  flipBit,
  flipBit,
  putEdge,
  putEdge,
  (bytes, at, random) => overwritten(bytes, at, Buffer.of(random.below(256))),
  (bytes, at) => bytes.subarray(0, at),
  (bytes, at, random) => Buffer.from(bytes).fill(0, at, Math.min(bytes.length, at + random.between(1, 512))),
  (bytes, at, random) => spliced(bytes, { at, length: random.between(1, 16) }, Buffer.alloc(0)),
  (bytes, at, random) => spliced(bytes, { at, length: 0 }, pieceOf(bytes, random)),
  (bytes, at, random) => overwritten(bytes, at, pieceOf(bytes, random)),
  (bytes, at, random) => spliced(bytes, { at, length: 0 }, Buffer.from(random.pick(EDGE_TEXTS))),
];

/** Replaces or removes one value in lines of JSON, so that they still parse. Null if they are not JSON. */
function mutateJson(bytes: Buffer, random: SeededRandom): Buffer | null {
  let lines: unknown[];
  try {
    const texts = bytes.toString().trimEnd().split("\n");
    lines = texts.map((line): unknown => JSON.parse(line));
  } catch {
    return null;
  }
  const places: [parent: Record<string, unknown>, key: string][] = [];
  const visit = (value: unknown): void => {
    if (typeof value !== "object" || value === null) return;
    for (const [key, child] of Object.entries(value)) {
      places.push([value as Record<string, unknown>, key]);
      visit(child);
    }
  };
  visit(lines);
  const [parent, key] = random.pick(places);
  const [otherParent, otherKey] = random.pick(places);
  parent[key] = structuredClone(
    random.chance(0.2) ? otherParent[otherKey] : EDGE_VALUES[random.below(EDGE_VALUES.length)],
  );
  return Buffer.from(lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
}

/** A copy of `sample` with one mutation, or a few. */
export function mutate(sample: Uint8Array, random: SeededRandom): Buffer {
  let bytes: Buffer = Buffer.from(sample);
  const isJson = /^[[{]/.test(bytes.toString("latin1", 0, 1)) && random.chance(0.7);
  do {
    const mutated = isJson ? mutateJson(bytes, random) : null;
    bytes = mutated ?? random.pick(MUTATIONS)(bytes, random.below(bytes.length), random);
  } while (random.chance(0.3));
  return bytes;
}
