import { assert } from "#base/assert.ts";
import type { Disk } from "#ports/disk.ts";
import type { WalMember } from "../directory/stored-wal.ts";
import { COMMIT_BYTES_LIMIT, CommitBuilder, encodeLogName, walFileName, writeOf } from "./commit-format.ts";
import { type LiveRange, readLiveEntries } from "./live-entries.ts";
import type { WalFile } from "./wal-listing.ts";

/**
 * Copies the live entries of logs that are offline into a new file, durably. The ring can then be reused or deleted.
 * Those logs count as possibly incomplete already, so a damaged entry is omitted.
 */
export async function copyEntries(
  disk: Disk,
  from: LiveRange,
  to: { id: string; members: readonly WalMember[]; checkpointGeneration: number },
): Promise<WalFile> {
  const { id, members, checkpointGeneration } = to;
  const file = await disk.open(walFileName(id), { create: true });
  assert(file !== null, "open with create never returns null");
  const builder = new CommitBuilder(id, COMMIT_BYTES_LIMIT);
  const writers = new Map(members.map((member) => [member, { id: member.id, encodedName: encodeLogName(member) }]));
  let sequence = 0;
  const commit = (): Promise<void> =>
    file.write(builder.finish({ sequence: sequence++, checkpointGeneration }), file.sizeBytes);
  try {
    await commit();
    await readLiveEntries(disk, from, members, async (entries) => {
      for (const { member, content } of entries) {
        while (content !== null && !builder.add(writers.get(member)!, writeOf(content))) await commit();
      }
    });
    if (!builder.isEmpty) await commit();
    await file.sync();
    await disk.syncFolder("");
    const listed = new Map(members.map((member) => [member.id, member]));
    return { id, sizeBytes: file.sizeBytes, firstSequence: 1, lastSequence: sequence - 1, members: listed };
  } finally {
    await file.close();
  }
}
