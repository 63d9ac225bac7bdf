import type { StoredWalFile, WalCheckpoint, WalMember } from "../directory/stored-wal.ts";

export interface WalFile {
  readonly id: string;
  readonly sizeBytes: number;
  /** See StoredWalFile. */
  firstSequence: number;
  lastSequence: number;
  readonly members: Map<number, WalMember>;
}

/**
 * Which entries are live. Any periodic checkpoint may store this, so a member is removed, and `firstSequence` is
 * raised, only after the segments are synced. A file is changed, and space is reused, only after a `save`.
 */
export class WalListing {
  readonly files = new Set<WalFile>();
  readonly #checkpoint: WalCheckpoint;
  /** Files that are no longer listed, and still exist. The header must show that this version has ended them. */
  #doomedCount = 0;
  /** The directories whose member was removed since the last save began, each with the number of that removal. */
  readonly #unsavedEnds = new Map<string, number>();
  #endCount = 0;

  constructor(checkpoint: WalCheckpoint, stored: readonly StoredWalFile[]) {
    this.#checkpoint = checkpoint;
    for (const file of stored) {
      this.files.add({ ...file, members: new Map(file.members.map((member) => [member.id, member])) });
    }
    checkpoint.walFiles = () =>
      this.files.size + this.#doomedCount === 0
        ? null
        : Array.from(this.files, (file) => ({ ...file, members: [...file.members.values()] }));
  }

  get checkpointGeneration(): number {
    return this.#checkpoint.savedGeneration;
  }

  membersOf(folder: string): { file: WalFile; member: WalMember }[] {
    return [...this.files].flatMap((file) =>
      [...file.members.values()].filter((member) => member.folder === folder).map((member) => ({ file, member })),
    );
  }

  mayHaveEntries(folder: string): boolean {
    return this.#unsavedEnds.has(folder) || (this.files.size > 0 && this.membersOf(folder).length > 0);
  }

  /** The member's entries stay live on disk until the next save. */
  end(file: WalFile, member: WalMember): void {
    if (!file.members.delete(member.id)) return;
    this.#unsavedEnds.set(member.folder, ++this.#endCount);
    this.#checkpoint.noteWalChange();
  }

  /** Resolves when no entry that has ended can be replayed into this directory any more. */
  async saveEndsOf(folder: string): Promise<void> {
    if (this.#unsavedEnds.has(folder)) await this.save();
  }

  async save(): Promise<void> {
    const endCount = this.#endCount;
    await this.#checkpoint.saveWal();
    for (const [folder, number] of this.#unsavedEnds) if (number <= endCount) this.#unsavedEnds.delete(folder);
  }

  /** Stops listing a file without members. `remove` deletes it, durably. If that fails, it is listed again. */
  async drop(file: WalFile, remove: () => Promise<void>): Promise<void> {
    if (!this.files.delete(file)) return;
    this.#doomedCount++;
    try {
      await remove();
    } catch (error) {
      this.files.add(file);
      throw error;
    } finally {
      this.#doomedCount--;
      this.#checkpoint.noteWalChange();
    }
  }
}
