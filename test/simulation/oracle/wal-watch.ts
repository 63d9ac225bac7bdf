import { CHECKPOINTS_NAME } from "../../../broker/storage/directory/checkpoint-format.ts";
import { type Commit, commitsIn, entriesOf, walFileIdOf } from "../../../broker/storage/wal/commit-format.ts";
import type { FileNode } from "../world/disk-nodes.ts";
import type { Volume } from "../world/volume.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { MirroredBatch } from "./mirrored-batch.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";
import { liveEntriesIn, walFilesOf } from "./wal-entries.ts";

const commitsOf = ({ name }: FileNode, bytes: Uint8Array): Commit[] =>
  commitsIn(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), walFileIdOf(name)!);

/** Keeps `PartitionFacts.onlyInWal` current for one broker, and counts what its write-ahead logs do. */
export class WalWatch {
  readonly #facts: Facts;
  readonly #broker: number;
  readonly #volume: Volume;
  /** Where the last commit to each file started, and the file's size after the last write. */
  readonly #lastWrites = new WeakMap<FileNode, { position: number; fileBytes: number; sequence: number }>();
  readonly #awaitingReplay = new Set<PartitionFacts>();

  constructor(facts: Facts, { broker, volume }: { broker: number; volume: Volume }) {
    this.#facts = facts;
    this.#broker = broker;
    this.#volume = volume;
  }

  written(file: FileNode, position: number, length: number): void {
    const { counters } = this.#facts;
    const last = this.#lastWrites.get(file);
    const sequence = commitsOf(file, file.content.subarray(position, position + length))[0]?.sequence ?? 0;
    // Zeros are written ahead of the commits.
    const start = sequence === 0 ? (last?.position ?? 0) : position;
    this.#lastWrites.set(file, { position: start, fileBytes: file.sizeBytes, sequence });
    if (last === undefined || sequence === 0) return;
    // Only a ring has its size before its first commit.
    if (position < last.fileBytes) counters.walCommits++;
    else if (sequence === 1) counters.walEvacuations++;
    if (sequence > 1 && position < last.position) counters.walWraps++;
  }

  /** The mirrors were read again after a power loss or a fault. */
  changedOutside(): void {
    for (const file of walFilesOf(this.#volume)) this.#countTorn(file);
    this.#reread();
  }

  /** A checkpoint may have ended entries. */
  rootNameChanged(name: string): void {
    if (this.#awaitingReplay.size > 0 && name.startsWith(CHECKPOINTS_NAME)) this.#reread();
  }

  mirrorGrew(mirror: ReplicaMirror): void {
    if (this.#awaitingReplay.size === 0) return;
    const partition = this.#facts.partition(mirror.topicId, mirror.partition);
    const last = partition.onlyInWal.get(this.#broker)?.at(-1);
    if (last === undefined || mirror.epochAt(last.baseOffset) !== last.leaderEpoch) return;
    this.#facts.counters.walReplays++;
    partition.onlyInWal.delete(this.#broker);
    this.#awaitingReplay.delete(partition);
  }

  #countTorn(file: FileNode): void {
    const last = this.#lastWrites.get(file);
    if (last === undefined || file.isDamaged) return;
    const commit = commitsOf(file, file.content).find(({ sequence }) => sequence === last.sequence);
    if (commit === undefined || entriesOf(commit, () => true).every(({ content }) => content !== null)) return;
    this.#facts.counters.tornWalCommits++;
    this.#lastWrites.delete(file);
  }

  #reread(): void {
    const broker = this.#broker;
    for (const { onlyInWal } of this.#awaitingReplay) onlyInWal.delete(broker);
    this.#awaitingReplay.clear();
    for (const { member, batches } of walFilesOf(this.#volume).flatMap((file) => liveEntriesIn(this.#volume, file))) {
      const partition = this.#facts.partition(member.topicId, member.partition);
      const mirror = partition.mirrors.get(broker);
      if (mirror === undefined) continue;
      const isLacking = ({ baseOffset }: MirroredBatch): boolean =>
        baseOffset >= mirror.end || partition.isMissing(broker, baseOffset);
      const lacking = batches.filter(isLacking);
      if (lacking.length === 0) continue;
      partition.onlyInWal.set(broker, [...(partition.onlyInWal.get(broker) ?? []), ...lacking]);
      this.#awaitingReplay.add(partition);
    }
  }
}
