import { expect, test } from "@jest/globals";
import { offset, partitionIndex } from "#base/ids.ts";
import { TOPIC_ID } from "../testing/log-fixture.ts";
import { BLOCK_BYTES, CommitBuilder, commitsIn, encodeLogName, entriesOf, writeOf } from "./commit-format.ts";

const FILE_ID = "a".repeat(32);
const encodedName = encodeLogName({ topicId: TOPIC_ID, partition: partitionIndex(3) });

const writeWith = (bytes: Uint8Array) => ({
  segment: { baseOffset: offset(2 ** 40) },
  position: 77,
  chunks: [bytes],
  sizeBytes: bytes.length,
  endOffset: offset(2 ** 40 + 1),
});

/** The entry at each index belongs to the member with that id. */
function commitOf(entries: readonly Uint8Array[], { fileId = FILE_ID, sequence = 1 } = {}): Buffer {
  const builder = new CommitBuilder(fileId, 4 * BLOCK_BYTES);
  for (const [id, bytes] of entries.entries()) expect(builder.add({ id, encodedName }, writeWith(bytes))).toBe(true);
  return Buffer.concat(builder.finish({ sequence, checkpointGeneration: 5 }));
}

const entriesIn = (bytes: Buffer) => commitsIn(bytes, FILE_ID).flatMap((commit) => [...entriesOf(commit, () => true)]);

test.each([1, 3927, 3928, 3929, 9000])("a commit with an entry of %d bytes fills whole blocks", (sizeBytes) => {
  const bytes = Buffer.alloc(sizeBytes, 7);
  const commit = commitOf([bytes]);
  expect(commit.length % BLOCK_BYTES).toBe(0);
  expect(entriesIn(commit).map(({ content }) => writeOf(content!))).toEqual([writeWith(bytes)]);
});

test("a commit refuses an entry that would exceed its size", () => {
  const builder = new CommitBuilder(FILE_ID, BLOCK_BYTES);
  expect(builder.add({ id: 1, encodedName }, writeWith(new Uint8Array(BLOCK_BYTES)))).toBe(false);
  expect(builder.isEmpty).toBe(true);
});

test("a record that contains a commit does not pass for one, wherever it lies in a block", () => {
  const forged = commitOf([Buffer.from("forged")], { fileId: "b".repeat(32), sequence: 2 });
  const recordAt = commitOf([forged]).indexOf(forged);
  const bytes = commitOf([Buffer.concat([Buffer.alloc(BLOCK_BYTES - recordAt), forged])]);
  expect(bytes.indexOf(forged)).toBe(BLOCK_BYTES);
  expect(commitsIn(bytes, FILE_ID).map(({ sequence }) => sequence)).toEqual([1]);
});

test("after any flipped bit, a commit still names its logs, and at most one entry is lost", () => {
  const records = [Buffer.from("first"), Buffer.from("second")];
  const bytes = commitOf(records);
  for (let at = 0; at < bytes.length; at = at === 250 ? bytes.length - 100 : at + 1) {
    const damaged = Buffer.from(bytes);
    damaged[at]! ^= 1;
    const entries = entriesIn(damaged);
    const intact = entries.filter(({ content }) => content !== null);
    expect(entries.map(({ memberId }) => memberId)).toEqual([0, 1]);
    expect(intact.length).toBeGreaterThan(0);
    for (const { memberId, content } of intact) expect(writeOf(content!)).toEqual(writeWith(records[memberId]!));
  }
});
