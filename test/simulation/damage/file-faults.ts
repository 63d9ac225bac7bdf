import type { MirroredBatch } from "../oracle/mirrored-batch.ts";
import { type FileNode, PAGE_BYTES, SECTOR_BYTES } from "../world/disk-nodes.ts";
import type { SeededRandom } from "../../harness/random.ts";

/** What one fault does to one file. */
export interface FileFault {
  readonly description: string;
  /** Null: the file is missing. */
  readonly content: Uint8Array | null;
  /** Reads of this page fail until it is written. */
  readonly unreadablePage?: number;
}

export interface FileFaultInput {
  readonly random: SeededRandom;
  readonly file: FileNode;
  /** The intact batches of a segment file; empty for other files. */
  readonly batches: readonly MirroredBatch[];
  /** Another file, or the same: the source of a misdirected write. */
  readonly other: FileNode;
  /** Null if no older copy of the file is known. */
  readonly olderCopy: Uint8Array | null;
}

/** The low bytes of base offset, length and leader epoch, and the magic byte: no CRC covers them. */
const UNCHECKED_BYTES = [7, 7, 6, 0, 11, 10, 15, 15, 15, 14, 16];
const EPOCH_LOW_BYTE = 15;

function flipBit({ random, file, batches }: FileFaultInput): FileFault {
  const isHeader = batches.length > 0 && random.chance(0.5);
  // The last batch has no successor that contradicts its header.
  const batch = isHeader ? random.pick(random.chance(0.2) ? batches.slice(-1) : batches) : null;
  const position = batch === null ? random.below(file.sizeBytes) : batch.at + random.pick(UNCHECKED_BYTES);
  const bit = random.chance(0.5) ? random.below(2) : random.below(8);
  const content = file.content.slice();
  content[position] = (content[position] as number) ^ (1 << bit);
  return { description: `bit ${bit} of byte ${position} flips`, content };
}

/** Only the log's leader epochs can reveal this damage. */
function flipEpoch(input: FileFaultInput): FileFault {
  const { random, file, batches } = input;
  if (batches.length === 0) return flipBit(input);
  const { at, baseOffset } = random.pick(batches);
  const position = at + EPOCH_LOW_BYTE;
  const content = file.content.with(position, (file.content[position] as number) ^ (1 << random.below(3)));
  return { description: `the leader epoch of offset ${baseOffset} changes`, content };
}

function anyBlock(random: SeededRandom, file: FileNode, blockBytes: number): { from: number; to: number } {
  const from = random.below(Math.ceil(file.sizeBytes / blockBytes)) * blockBytes;
  return { from, to: Math.min(file.sizeBytes, from + blockBytes) };
}

function zeroBlock({ random, file }: FileFaultInput): FileFault {
  const { from, to } = anyBlock(random, file, random.pick([SECTOR_BYTES, PAGE_BYTES]));
  return { description: `bytes ${from} to ${to} are zeroed`, content: file.content.slice().fill(0, from, to) };
}

function misdirectBlock({ random, file, other }: FileFaultInput): FileFault {
  const blockBytes = random.pick([SECTOR_BYTES, PAGE_BYTES]);
  const { from, to } = anyBlock(random, file, blockBytes);
  const source = anyBlock(random, other, blockBytes).from;
  const content = file.content.slice().fill(0, from, to);
  content.set(other.content.subarray(source, source + to - from), from);
  return { description: `bytes ${from} to ${to} are overwritten from ${other.path} at ${source}`, content };
}

function failPage({ random, file }: FileFaultInput): FileFault {
  const { from, to } = anyBlock(random, file, PAGE_BYTES);
  const content = file.content.slice().fill(0, from, to);
  return { description: `bytes ${from} to ${to} are unreadable`, content, unreadablePage: from / PAGE_BYTES };
}

function truncate({ random, file, batches }: FileFaultInput): FileFault {
  // Nothing in a file shows that it was truncated between two batches.
  const isClean = batches.length > 0 && random.chance(0.5);
  const sizeBytes = isClean ? random.pick(batches.slice(-20)).at : random.pick([0, random.below(file.sizeBytes)]);
  return { description: `truncated from ${file.sizeBytes} to ${sizeBytes}`, content: file.content.slice(0, sizeBytes) };
}

const lose = (): FileFault => ({ description: "lost", content: null });

const revert = (input: FileFaultInput): FileFault =>
  input.olderCopy === null ? flipBit(input) : { description: "reverted to an older copy", content: input.olderCopy };

export const fileFaults = { flipBit, flipEpoch, zeroBlock, misdirectBlock, failPage, truncate, lose, revert } as const;
export type FileFaultName = keyof typeof fileFaults;
