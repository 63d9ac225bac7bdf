import type { Disk } from "#ports/disk.ts";
import type { StoredWalFile, WalMember } from "../directory/stored-wal.ts";
import { entriesOf, type Entry } from "./commit-format.ts";
import { readCommits } from "./wal-reader.ts";

export interface LiveRange extends Omit<StoredWalFile, "members"> {
  /** This process has written the file, so no commit after `lastSequence` was acknowledged. One may be in flight. */
  readonly isLastKnown: boolean;
}

export interface LiveEntry extends Omit<Entry, "memberId"> {
  readonly member: WalMember;
  /** Of its commit. */
  readonly sequence: number;
}

/**
 * Reads the live entries of these members. Only those of one commit are in order. An entry's bytes are valid until
 * `visit` resolves.
 *
 * @returns false if a commit may be missing, so that any member may have lost entries.
 */
export async function readLiveEntries(
  disk: Disk,
  file: LiveRange,
  members: readonly WalMember[],
  visit: (entries: readonly LiveEntry[]) => Promise<void>,
): Promise<boolean> {
  const byId = new Map(members.map((member) => [member.id, member]));
  const isLive = (sequence: number): boolean =>
    sequence >= file.firstSequence && !(file.isLastKnown && sequence > file.lastSequence);
  const found = new Set<number>();
  let hasFirstBlock = false;
  let lastSequence = file.lastSequence;
  const { sizeBytes, hasUnreadableBlocks } = await readCommits(disk, file.id, async (commits) => {
    const entries: LiveEntry[] = [];
    for (const commit of commits) {
      hasFirstBlock ||= commit.sequence === 0;
      if (!isLive(commit.sequence)) continue;
      found.add(commit.sequence);
      lastSequence = Math.max(lastSequence, commit.sequence);
      for (const { memberId, ...entry } of entriesOf(commit, (id) => byId.has(id))) {
        entries.push({ member: byId.get(memberId)!, sequence: commit.sequence, ...entry });
      }
    }
    await visit(entries);
  });
  const hasEveryCommit = found.size >= lastSequence - file.firstSequence + 1;
  return hasEveryCommit && hasFirstBlock && sizeBytes === file.sizeBytes && !hasUnreadableBlocks;
}
