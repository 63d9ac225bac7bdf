import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { type Offset, type TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { Semaphore } from "#base/semaphore.ts";
import type { WalMember } from "../directory/stored-wal.ts";
import { unlessFull } from "../files/unless-full.ts";
import { type LogName, walFileName } from "./commit-format.ts";
import { copyEntries } from "./evacuation.ts";
import type { LiveRange } from "./live-entries.ts";
import { logsIn } from "./logged-batches.ts";
import { replay } from "./replay.ts";
import { removeWalFile, type WalDisk } from "./wal-disk.ts";
import type { WalFile, WalListing } from "./wal-listing.ts";
import { readCommits } from "./wal-reader.ts";

const DAMAGED = "write-ahead log is torn or damaged; its partitions may lack their last records";
const TORN = "write-ahead log ends in a torn commit; replayed its intact entries";

export interface RecoveryHost extends WalDisk {
  readonly logger: Logger;
  readonly listing: WalListing;
  newFileId(): string;
  /** Keeps the records of a file that must not be replayed, for export. The file is deleted afterwards. */
  keepUnreplayed(fileId: string): Promise<void>;
}

/** What a starting broker has found in its data directory. */
export interface WalAtStart {
  readonly fileIds: readonly string[];
  /** False if an older version has written the checkpoint, or if its header is lost. */
  readonly isListed: boolean;
  readonly hasPageCache: boolean;
  /** See `DataFolder.mayBeTorn`. */
  readonly mayBeTorn: boolean;
  /** Of each partition directory; null if it cannot be read now. */
  readonly topicIds: ReadonlyMap<string, TopicId | null>;
  /** The next checkpoint stores both. */
  noteIncomplete(logs: readonly LogName[], reason?: { isTorn: boolean }): void;
  noteSynced(member: WalMember, endOffset: Offset): void;
}

/** The entries of logs that are not open: after a restart, and after a failure. One operation runs at a time. */
export class WalRecovery {
  readonly #host: RecoveryHost;
  readonly #turns = new Semaphore(1);
  /** The files that this process has not written. */
  readonly #inherited: ReadonlySet<WalFile>;
  /** The ring, which stays although it has no member. */
  inUse: WalFile | null = null;
  /** What `replayAll` has found, for `tidemark verify`. */
  readonly problems: { readonly path: string; readonly problem: string }[] = [];

  constructor(host: RecoveryHost) {
    this.#host = host;
    this.#inherited = new Set(host.listing.files);
  }

  #rangeOf(file: WalFile): LiveRange {
    return { ...file, isLastKnown: !this.#inherited.has(file) };
  }

  /** Before any log is recovered, because recovery changes files. A log whose replay fails keeps its entries. */
  async replayAll(start: WalAtStart): Promise<void> {
    const { disk, listing } = this.#host;
    const listed = new Map(Array.from(listing.files, (file) => [file.id, file]));
    const obsolete: string[] = [];
    let mustSave = false;
    for (const fileId of new Set([...listed.keys(), ...start.fileIds])) {
      const file = listed.get(fileId);
      const newest = await this.#newestIn(fileId);
      // A checkpoint that is an older copy would call entries live that have ended.
      const isNewer = newest.generation > listing.checkpointGeneration;
      if (file !== undefined && !isNewer) await this.#replayAtStart(file, start, newest.sequence);
      else if (isNewer || !start.isListed) await this.#giveUp(fileId, { file, isNewer, start });
      if (file === undefined) obsolete.push(fileId);
      mustSave ||= isNewer;
    }
    if (mustSave) await listing.save();
    // On a full disk, `removeUnused` makes room for the checkpoint.
    else if (listed.size > 0) await unlessFull(listing.save());
    for (const fileId of obsolete) await removeWalFile(disk, fileId);
    for (const file of this.#inherited) {
      if (file.members.size > 0) await this.#tryToEvacuate(file);
    }
    await this.removeUnused();
  }

  /** The checkpoint generation and the sequence number of a file's last commit. Null: a later one may be unreadable. */
  async #newestIn(fileId: string): Promise<{ generation: number; sequence: number | null }> {
    let [generation, sequence] = [0, 0];
    const { hasUnreadableBlocks } = await readCommits(this.#host.disk, fileId, (commits) => {
      for (const commit of commits) {
        generation = Math.max(generation, commit.checkpointGeneration);
        sequence = Math.max(sequence, commit.sequence);
      }
    });
    return { generation, sequence: hasUnreadableBlocks ? null : sequence };
  }

  async #replayAtStart(file: WalFile, start: WalAtStart, newestSequence: number | null): Promise<void> {
    const { listing, logger } = this.#host;
    // A later commit or a checkpoint proves that the fsync of a commit has completed.
    const inFlight = start.mayBeTorn && (newestSequence ?? 0) > file.lastSequence ? newestSequence : null;
    const members = [...file.members.values()];
    const isPresent = ({ folder, topicId }: WalMember): boolean => start.topicIds.get(folder) === topicId;
    // The checkpoint reports a directory that is missing or belongs to another topic.
    const gone = members.filter((member) => !isPresent(member) && start.topicIds.get(member.folder) !== null);
    for (const member of gone) listing.end(file, member);
    const incomplete: WalMember[] = [];
    const torn: WalMember[] = [];
    const withoutSegment = [...gone];
    for (const [member, result] of await replay(this.#host, this.#rangeOf(file), members.filter(isPresent), inFlight)) {
      const { isTorn, hasLostEntries, hasLostSegments, endOffset, error } = result;
      if (error?.code === "DISK_FULL") throw error;
      if (error !== null) continue;
      // The page cache has every write. It was acknowledged, so it must be durable before its entry ends.
      const isWhole = !hasLostEntries || (start.hasPageCache && (await this.#syncAllSegments(member.folder)));
      // A copy of the directory lacks the page cache.
      if (isTorn || hasLostEntries || hasLostSegments) {
        const problem = `the last records of ${member.folder} may be missing: this file or a segment is damaged`;
        this.problems.push({ path: walFileName(file.id), problem });
      }
      if (hasLostSegments) withoutSegment.push(member);
      if (!isWhole || hasLostSegments) incomplete.push(member);
      else if (!hasLostEntries) start.noteSynced(member, endOffset);
      if (isTorn) torn.push(member);
      listing.end(file, member);
    }
    await this.#tryToKeepEntries(file, withoutSegment);
    // A later replay of the remaining members reports nothing, and an evacuation hides their damaged entries.
    start.noteIncomplete([...incomplete, ...file.members.values()]);
    start.noteIncomplete(torn, { isTorn: true });
    const counts = { partitions: members.length, incomplete: incomplete.length, torn: torn.length };
    const fields = { file: walFileName(file.id), ...counts };
    if (incomplete.length > 0) logger.warn(DAMAGED, fields);
    else logger.info(torn.length > 0 ? TORN : "replayed the write-ahead log", fields);
  }

  async #syncAllSegments(folder: string): Promise<boolean> {
    const { disk, files } = this.#host;
    try {
      for (const name of await disk.list(folder)) {
        if (!name.endsWith(".log")) continue;
        await files.useExisting(`${folder}/${name}`, (segment) => segment.sync());
        await files.forget(`${folder}/${name}`);
      }
      return true;
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      return false;
    }
  }

  /** An older version has already reported the logs as incomplete, and may have changed them since. */
  async #giveUp(fileId: string, found: { file: WalFile | undefined; isNewer: boolean; start: WalAtStart }) {
    const { disk, listing, logger } = this.#host;
    const { file, isNewer, start } = found;
    const named = await logsIn(disk, { fileId, path: walFileName(fileId) });
    const members = [...(file?.members.values() ?? [])];
    if (isNewer) start.noteIncomplete([...named, ...members]);
    if (named.length > 0) {
      const why = isNewer ? "the checkpoints are lost or outdated" : "an older version has used the data directory";
      logger.warn("write-ahead log cannot be replayed; keeping its records", { file: walFileName(fileId), why });
      const problem = `the file cannot be replayed, because ${why}; the broker sets its records aside`;
      this.problems.push({ path: walFileName(fileId), problem });
      await this.#host.keepUnreplayed(fileId);
    }
    for (const member of members) listing.end(file!, member);
  }

  /**
   * Replays and ends the entries of a log that is not open, before it is recovered, set aside or removed.
   * @param mayGiveUp  if the replay fails, the entries are kept for export instead. Otherwise it throws.
   */
  async replayLog(folder: string, { mayGiveUp }: { mayGiveUp: boolean }): Promise<void> {
    const { listing } = this.#host;
    if (listing.membersOf(folder).length === 0) return;
    await this.#turns.pass(async () => {
      for (const { file, member } of listing.membersOf(folder)) {
        const { error, hasLostSegments } = (await replay(this.#host, this.#rangeOf(file), [member])).get(member)!;
        if (error !== null && !mayGiveUp) throw error;
        if (error !== null) await this.#keepEntries(file, [member]);
        else if (hasLostSegments) await this.#tryToKeepEntries(file, [member]);
        listing.end(file, member);
      }
    });
    await this.removeUnused();
  }

  /** @throws TidemarkError FILE_REFUSED, which leaves the log's directory in place and does not stop the broker */
  async #keepEntries(file: WalFile, members: readonly WalMember[]): Promise<void> {
    try {
      const { id } = await this.#copy(file, members);
      await this.#host.keepUnreplayed(id);
      await removeWalFile(this.#host.disk, id);
    } catch (cause) {
      if (!isTidemarkError(cause)) throw cause;
      const why = `cannot set aside entries of the write-ahead log: ${cause.message}`;
      throw new TidemarkError("FILE_REFUSED", why, { cause });
    }
  }

  /** For entries whose segment is lost. They must end even without a copy, because another file may get its name. */
  async #tryToKeepEntries(file: WalFile, members: readonly WalMember[]): Promise<void> {
    if (members.length === 0) return;
    await this.#keepEntries(file, members).catch((error: unknown) => {
      if (!isTidemarkError(error)) throw error;
      const fields = { folders: members.map(({ folder }) => folder), why: error.message };
      this.#host.logger.error("cannot set aside the records of a lost segment", fields);
    });
  }

  /** Moves the entries of logs that stay offline into a file of their own. It is listed with the next checkpoint. */
  async evacuate(file: WalFile, failed: readonly WalMember[]): Promise<void> {
    const { listing } = this.#host;
    await this.#turns.pass(async () => {
      const members = failed.filter(({ id }) => file.members.has(id));
      if (members.length === 0) return;
      listing.files.add(await this.#copy(file, members));
      for (const member of members) listing.end(file, member);
    });
  }

  /** Without space for the copy, the file stays as it is. */
  async #tryToEvacuate(file: WalFile): Promise<void> {
    try {
      await this.evacuate(file, [...file.members.values()]);
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
    }
  }

  async #copy(file: WalFile, members: readonly WalMember[]): Promise<WalFile> {
    const { disk, listing } = this.#host;
    const id = this.#host.newFileId();
    try {
      const { checkpointGeneration } = listing;
      return await copyEntries(disk, this.#rangeOf(file), { id, members, checkpointGeneration });
    } catch (error) {
      await disk.remove(walFileName(id));
      throw error;
    }
  }

  #isUnused(file: WalFile): boolean {
    return file.members.size === 0 && file !== this.inUse;
  }

  get hasUnused(): boolean {
    return this.#host.listing.files.values().some((file) => this.#isUnused(file));
  }

  /** Deletes the files whose entries have all ended. */
  async removeUnused(): Promise<void> {
    const { disk, listing } = this.#host;
    await this.#turns.pass(async () => {
      for (const file of [...listing.files]) {
        if (!this.#isUnused(file)) continue;
        await listing.drop(file, async () => {
          // On a full disk, only the deletion makes room for the checkpoint. A crash in between reports intact logs as
          // possibly incomplete.
          const isSaved = await unlessFull(listing.save());
          await removeWalFile(disk, file.id);
          if (!isSaved) await listing.save();
        });
      }
    });
  }
}
