import { batchPositions } from "#protocol/records/record-batch.ts";
import {
  CHECKPOINTS_NAME,
  CHECKSUMS_NAME,
  decodeCheckpoints,
  decodeChecksums,
} from "../../../broker/storage/directory/checkpoint-format.ts";
import type { StoredWalFile, WalMember } from "../../../broker/storage/directory/stored-wal.ts";
import { logName } from "../../../broker/storage/files/file-names.ts";
import { commitsIn, entriesOf, walFileIdOf, writeOf } from "../../../broker/storage/wal/commit-format.ts";
import { FileNode, type Node } from "../world/disk-nodes.ts";
import type { Volume } from "../world/volume.ts";
import { type MirroredBatch, mirroredBatch } from "./mirrored-batch.ts";

/* What the write-ahead logs on a simulated disk hold. No broker is asked. */

/** A live, intact entry whose segment exists. */
export interface WalEntry {
  /** Unique in its file. */
  readonly key: string;
  readonly sequence: number;
  readonly member: WalMember;
  /** In the write-ahead log. */
  readonly at: number;
  readonly sizeBytes: number;
  readonly batches: readonly MirroredBatch[];
}

export const isWal = (file: FileNode): boolean => walFileIdOf(file.name) !== null && file.parent?.parent === null;

export const walFilesOf = ({ root }: Volume): FileNode[] =>
  [...root.entries.values()].filter((node) => node instanceof FileNode).filter(isWal);

/** What the newer copy of the checkpoints among these names says about the file. */
export function listingOf(names: ReadonlyMap<string, Node>, file: FileNode): StoredWalFile | undefined {
  const [main, sums] = [names.get(CHECKPOINTS_NAME), names.get(CHECKSUMS_NAME)];
  const headers = [
    main instanceof FileNode ? decodeCheckpoints(main.content).header : null,
    sums instanceof FileNode ? decodeChecksums(sums.content) : null,
  ].filter((header) => header !== null);
  const [newest] = headers.sort((one, other) => other.generation - one.generation);
  return newest?.wal?.files.find(({ id }) => id === walFileIdOf(file.name));
}

/** Oldest first. */
export function liveEntriesIn(volume: Volume, file: FileNode, bytes = file.content): WalEntry[] {
  const listed = listingOf(volume.root.entries, file);
  if (listed === undefined) return [];
  const members = new Map(listed.members.map((member) => [member.id, member]));
  const entries: WalEntry[] = [];
  for (const commit of commitsIn(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), listed.id)) {
    const { sequence } = commit;
    if (sequence < listed.firstSequence) continue;
    for (const { memberId, content } of entriesOf(commit, (id) => members.has(id))) {
      if (content === null) continue;
      const member = members.get(memberId)!;
      const { segment, chunks } = writeOf(content);
      if (volume.file(`${member.folder}/${logName(segment.baseOffset)}`) === null) continue;
      const batches = chunks.flatMap((chunk) => Array.from(batchPositions(chunk), (at) => mirroredBatch(chunk, at)));
      const at = content.byteOffset - bytes.byteOffset;
      entries.push({ key: `${sequence}/${at}`, sequence, member, at, sizeBytes: content.length, batches });
    }
  }
  return entries.sort((one, other) => one.sequence - other.sequence);
}
