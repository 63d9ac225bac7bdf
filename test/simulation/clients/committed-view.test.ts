import { expect, test } from "@jest/globals";
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import { stampPosition } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { batchesHandedOn } from "./committed-view.ts";

const [ABORT, COMMIT] = [0, 1];

/** A log of batches of one record each, from offset 0 on. */
function logOf(...batches: readonly { readonly by: number; readonly marker?: number }[]): {
  bytes: Uint8Array;
  positions: readonly number[];
} {
  const chunks = batches.map(({ by, marker }, offset) => {
    const producer = { id: by, epoch: 0, baseSequence: marker === undefined ? 0 : -1 };
    const key = marker === undefined ? null : Uint8Array.of(0, 0, 0, marker);
    const options = { producer, isTransactional: true, isControl: marker !== undefined };
    const chunk = buildBatch([{ key, value: "x", timestamp: 1 }], options);
    stampPosition(chunk, 0, { baseOffset: offset as Offset, leaderEpoch: 0 as LeaderEpoch });
    return chunk;
  });
  const positions = chunks.map((_, at) => chunks.slice(0, at).reduce((sum, { length }) => sum + length, 0));
  return { bytes: Buffer.concat(chunks), positions };
}

test("hands on what stands outside of aborted transactions, and no marker", () => {
  const { bytes, positions } = logOf(
    { by: 7 },
    { by: 8 },
    { by: 7, marker: ABORT },
    { by: 7 },
    { by: 8, marker: ABORT },
    { by: 7, marker: COMMIT },
  );
  const aborted = [
    { producerId: 8, firstOffset: 1 },
    { producerId: 7, firstOffset: 0 },
  ];
  expect([...batchesHandedOn(bytes, aborted)]).toEqual([positions[3]]);
  // Whoever reads from the middle of a transaction on drops the rest of it all the same.
  const rest = bytes.subarray(positions[1]);
  expect([...batchesHandedOn(rest, aborted)]).toEqual([(positions[3] ?? 0) - (positions[1] ?? 0)]);
});
