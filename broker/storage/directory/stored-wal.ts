import type { PartitionIndex, TopicId } from "#base/ids.ts";
import { type Check, list, object, text, whole } from "#base/shape.ts";
import type { DirectoryState, StoredPartitionName } from "./directory-record.ts";

/* What the header of the checkpoints says about the write-ahead log (docs/adr/0090). */

/** A log that may have live entries. An entry is live only while its member id is listed. */
export interface WalMember {
  readonly id: number;
  readonly folder: string;
  readonly topicId: TopicId;
  readonly partition: PartitionIndex;
}

export interface StoredWalFile {
  readonly id: string;
  readonly sizeBytes: number;
  /** The segments of all earlier commits are synced, so their space may have been reused. */
  readonly firstSequence: number;
  /** This commit is known to be durable. Later ones may be. */
  readonly lastSequence: number;
  readonly members: readonly WalMember[];
}

/** Older versions drop this field with their first checkpoint, so no entry is replayed after one of them has run. */
export interface StoredWal {
  readonly files: readonly StoredWalFile[];
  /** `state.unreported` without the members, which it lists for older versions. */
  readonly unreported: readonly StoredPartitionName[];
}

/** The part of a data directory's checkpoint that the write-ahead log uses. */
export interface WalCheckpoint {
  /** Of the last checkpoint that is durable in both copies, or that the last process has left. */
  readonly savedGeneration: number;
  /** Called for each write of the checkpoint. Null: there is no write-ahead log. */
  walFiles: () => readonly StoredWalFile[] | null;
  /** Resolves when the checkpoint has the current `walFiles`. */
  saveWal(): Promise<void>;
  /** The next write of the checkpoint must not be skipped. */
  noteWalChange(): void;
}

const fileId: Check = (value) => typeof value === "string" && /^[0-9a-f]{32}$/.test(value);
const partitionName = { topicId: text, partition: whole(0) };

export const storedWalShape = object({
  files: list(
    object({
      id: fileId,
      sizeBytes: whole(0),
      firstSequence: whole(1),
      lastSequence: whole(0),
      members: list(object({ id: whole(0), folder: text, ...partitionName })),
    }),
  ),
  unreported: list(object(partitionName)),
});

/**
 * The header's fields. An older version replays nothing, and would trust a log that has lost its end. It reports the
 * partitions of `unreported` as incomplete.
 */
export function headerWithWal(
  state: DirectoryState,
  files: readonly StoredWalFile[] | null,
): { state: DirectoryState; wal?: StoredWal } {
  if (files === null) return { state };
  const members = files.flatMap((file) => file.members.map(({ topicId, partition }) => ({ topicId, partition })));
  return {
    state: { ...state, unreported: [...state.unreported, ...members] },
    wal: { files, unreported: state.unreported },
  };
}
