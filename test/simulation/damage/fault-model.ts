import { CHECKPOINTS_NAME } from "../../../broker/storage/directory/checkpoint-format.ts";
import { METADATA_NAME } from "../../../broker/storage/files/file-names.ts";
import { batchPositions } from "#protocol/records/record-batch.ts";
import { headerOf } from "../oracle/damaged-records.ts";
import type { Facts, PartitionFacts } from "../oracle/facts.ts";
import { batchCandidates, validBatchAt } from "../oracle/file-mirror.ts";
import { noteTearLike } from "../oracle/invariant-1-tears.ts";
import { recoveryPointOf } from "../oracle/invariant-10-damage.ts";
import type { MirroredBatch } from "../oracle/mirrored-batch.ts";
import { isLog, isSwap, type ReplicaMirror } from "../oracle/replica-mirror.ts";
import type { WalEntry } from "../oracle/wal-entries.ts";
import { FileNode, SECTOR_BYTES } from "../world/disk-nodes.ts";
import type { BrokerSlot } from "../world/hosts.ts";
import type { Volume } from "../world/volume.ts";
import type { Image } from "./images.ts";

/** The content that a file of a partition directory has after a fault; null if it is missing then. */
export type ContentAfter = (file: FileNode) => Uint8Array | null;

/** What a fault does to the segment files of one replica. */
export interface ReplicaFault {
  readonly mirror: ReplicaMirror;
  readonly contentAfter: ContentAfter;
  /** The files revert to an older copy, which holds only what the broker wrote. */
  readonly isRevert?: boolean;
}

const TOPIC_ID_FILE_BYTES = 44;

const sameBytes = (one: Uint8Array, other: Uint8Array, { at, sizeBytes }: MirroredBatch): boolean =>
  Buffer.compare(one.subarray(at, at + sizeBytes), other.subarray(at, at + sizeBytes)) === 0;

/** See `headerOf`: the valid batches at any position of a file. */
function headersIn(content: Uint8Array): Set<string> {
  const batches = [...batchCandidates(content, 0)].flatMap((at) => validBatchAt(content, at) ?? []);
  return new Set(batches.map(headerOf));
}

/** The intact batches that a fault would destroy. */
function destroyedBy({ mirror, contentAfter }: ReplicaFault): MirroredBatch[] {
  return mirror.files.flatMap(({ file, batches }) => {
    const after = contentAfter(file);
    return batches.filter((batch) => batch.isIntact && (after === null || !sameBytes(file.content, after, batch)));
  });
}

/** The batches of which a fault would remove the end, or zero the part in one sector. */
function seeminglyTornBy({ mirror, contentAfter }: ReplicaFault): MirroredBatch[] {
  return mirror.files.flatMap(({ file, batches }) => {
    const after = contentAfter(file) ?? new Uint8Array(0);
    return batches.filter(({ at, sizeBytes }) => {
      for (let from = at; from < at + sizeBytes; from += SECTOR_BYTES - (from % SECTOR_BYTES)) {
        const to = Math.min(at + sizeBytes, from + SECTOR_BYTES - (from % SECTOR_BYTES));
        const isChanged = Buffer.compare(after.subarray(from, to), file.content.subarray(from, to)) !== 0;
        if (isChanged && (after.length < to || after.subarray(from, to).every((byte) => byte === 0))) return true;
      }
      return false;
    });
  });
}

/**
 * Whether a misdirected write replaces a batch with a valid one of another partition that has the same position, base
 * offset and leader epoch. Kafka's batch format does not name the partition, so that batch passes every check.
 */
function isUndetectable({ mirror, contentAfter }: ReplicaFault): boolean {
  return mirror.files.some(({ file, batches }) => {
    const after = contentAfter(file);
    if (after === null || after === file.content) return false;
    return batches.some(({ at, baseOffset, leaderEpoch, crc, isIntact }) => {
      const other = isIntact ? validBatchAt(after, at) : null;
      return other?.baseOffset === baseOffset && other.leaderEpoch === leaderEpoch && other.crc !== crc;
    });
  });
}

/**
 * Whether a fault gives two adjacent batches above the recovery point the same, higher leader epoch, and fewer than two
 * intact batches follow. Recovery takes them for an epoch that its files have not recorded yet (limit 8).
 */
export function forgesEpoch({ alteredHeaders }: PartitionFacts, { mirror, contentAfter }: ReplicaFault): boolean {
  const file = mirror.files.at(-1)?.file;
  if (file === undefined || alteredHeaders.size === 0) return false;
  const after = contentAfter(file) ?? new Uint8Array(0);
  const batches = [...batchCandidates(after, 0)].flatMap((at) => validBatchAt(after, at) ?? []);
  const index = batches.findIndex(({ at, crc, leaderEpoch }) => {
    const before = validBatchAt(file.content, at);
    return before?.crc === crc && before.leaderEpoch < leaderEpoch;
  });
  const flipped = batches[index];
  if (flipped === undefined) return false;
  const isAltered = (batch: MirroredBatch): boolean => alteredHeaders.has(headerOf(batch));
  const recoveryPoint = recoveryPointOf(mirror);
  const hasTwin = [batches[index - 1], batches[index + 1]].some(
    (one) =>
      one?.leaderEpoch === flipped.leaderEpoch &&
      isAltered(one) &&
      Math.min(one.baseOffset, flipped.baseOffset) >= recoveryPoint,
  );
  return hasTwin && batches.slice(index + 1).filter((one) => !isAltered(one)).length < 2;
}

/** Whether an older copy of a partition directory holds only batches that the log holds too, or has deleted. */
export function isPartOf(facts: Facts, image: Image, mirror: ReplicaMirror): boolean {
  const { latest } = facts.partition(mirror.topicId, mirror.partition).ledger;
  for (const [name, content] of image) {
    if (isSwap(name)) return false;
    if (!isLog(name) || !(content instanceof Uint8Array)) continue;
    if ([...batchPositions(content)].some((at) => validBatchAt(content, at) === null)) return false;
    // A copy from before recovery may have valid batches after a torn write.
    for (const at of batchCandidates(content, 0)) {
      const old = validBatchAt(content, at);
      if (old === null) continue;
      const now = mirror.batches[mirror.batchIndexOf(old.baseOffset)];
      if (old.baseOffset >= mirror.start && (now === undefined || headerOf(now) !== headerOf(old))) return false;
      // The log has truncated this batch before its start passed the offset.
      const committedEpoch = latest[old.baseOffset]?.leaderEpoch ?? old.leaderEpoch;
      if (old.baseOffset < mirror.start && committedEpoch !== old.leaderEpoch) return false;
    }
  }
  return true;
}

export function hasTopicIdFile(volume: Volume, folder: string): boolean {
  const file = volume.file(`${folder}/${METADATA_NAME}`);
  return file !== null && !file.isDamaged && file.sizeBytes >= TOPIC_ID_FILE_BYTES;
}

/**
 * A directory's topic id is in its `partition.metadata` and, from the first checkpoint on, in the checkpoint file. A
 * broker sets aside a directory that has lost both copies, so only one of them may be damaged.
 */
export function keepsTopicIds(volume: Volume, file: FileNode, mirror: ReplicaMirror | null): boolean {
  if (mirror === null) {
    const folders = [...volume.root.entries.keys()].filter((name) => /-\d+$/.test(name));
    return file.name !== CHECKPOINTS_NAME || folders.every((name) => hasTopicIdFile(volume, name));
  }
  if (file.name !== METADATA_NAME) return true;
  const durable = volume.root.platter.get(CHECKPOINTS_NAME);
  const line = `${mirror.folder.name} ${mirror.topicId} `;
  return [durable, volume.file(CHECKPOINTS_NAME)].every(
    (one) =>
      one instanceof FileNode && !one.isDamaged && one.generation === 0 && Buffer.from(one.content).includes(line),
  );
}

/**
 * The fault model: an intact copy of every record remains. A fault is admitted only if an in-sync or eligible leader
 * replica holds each record that the fault destroys. The kernel then happens to write that replica's dirty pages back,
 * so that a later power loss does not take the last copy.
 */
export class FaultModel {
  readonly #facts: Facts;
  readonly #brokers: readonly BrokerSlot[];
  /** How many replicas may lack one record. A reassignment can reduce a partition to two replicas at any time. */
  readonly #damagedCopiesMax: number;

  constructor(facts: Facts, brokers: readonly BrokerSlot[], { hasReassignments }: { hasReassignments: boolean }) {
    this.#facts = facts;
    this.#brokers = brokers;
    this.#damagedCopiesMax = hasReassignments ? 1 : 2;
  }

  /** If the faults are within the model, tells the oracle what they destroy and returns true. */
  admit(faults: readonly ReplicaFault[]): boolean {
    const keepers = new Set<ReplicaMirror>();
    for (const fault of faults) {
      const { mirror } = fault;
      if ([...mirror.folder.entries.keys()].some(isSwap)) return false;
      if (this.#partitionOf(mirror).isDeleted) continue;
      const isStopped = this.#brokers[mirror.broker]?.isUp === false;
      if (isUndetectable(fault) || (isStopped && forgesEpoch(this.#partitionOf(mirror), fault))) {
        this.#facts.counters.undetectableFaults++;
        return false;
      }
      // A replay needs the segment that its entries continue.
      const onlyInWal = this.#partitionOf(mirror).onlyInWal.get(mirror.broker) ?? [];
      if (!this.#addKeepers(keepers, mirror, [...destroyedBy(fault), ...onlyInWal])) return false;
    }
    this.#writeBack(keepers);
    for (const fault of faults) this.record(fault);
    return true;
  }

  /**
   * Whether a fault may destroy these entries of a write-ahead log. The oracle excuses nothing for it: a replica that
   * then loses their records must report that it is incomplete.
   */
  admitToWal(broker: number, destroyed: readonly WalEntry[]): boolean {
    const keepers = new Set<ReplicaMirror>();
    for (const { member, batches } of destroyed) {
      const { isDeleted, mirrors } = this.#facts.partition(member.topicId, member.partition);
      const mirror = mirrors.get(broker);
      if (mirror !== undefined && !isDeleted && !this.#addKeepers(keepers, mirror, batches)) return false;
    }
    this.#writeBack(keepers);
    return true;
  }

  /** False if a record of these batches has no keeper. */
  #addKeepers(keepers: Set<ReplicaMirror>, damaged: ReplicaMirror, batches: readonly MirroredBatch[]): boolean {
    for (const { baseOffset, count, leaderEpoch } of batches) {
      for (let offset = baseOffset; offset < baseOffset + count; offset++) {
        const keeper = this.#keeperOf(damaged, { offset, leaderEpoch });
        if (keeper === undefined) return false;
        keepers.add(keeper);
      }
    }
    return true;
  }

  #writeBack(keepers: ReadonlySet<ReplicaMirror>): void {
    for (const { broker, folder } of keepers) this.#brokers[broker]?.volume.writeBack(folder);
  }

  /** Tells the oracle what a fault destroys, whether or not a copy remains. */
  record(fault: ReplicaFault): void {
    const { mirror, contentAfter } = fault;
    const partition = this.#partitionOf(mirror);
    const damage = partition.damageOf(mirror.broker);
    damage.logStart = Math.max(damage.logStart, mirror.start);
    const destroyed = destroyedBy(fault);
    if (destroyed.length > 0 && this.#brokers[mirror.broker]?.isUp === true) {
      damage.windowEndMs = Number.POSITIVE_INFINITY;
    }
    this.#facts.counters.damagedBatches += destroyed.length;
    // Repair may replace deleted batches with a placeholder, and invariant 5 still has to count their sequences.
    if (destroyed.length > 0) partition.written.note(mirror, mirror.start);
    for (const batch of destroyed) damage.add(batch, mirror.idsOf(batch), { isMissing: true });
    noteTearLike(partition, mirror.broker, seeminglyTornBy(fault));
    if (fault.isRevert === true) return;
    // A fault that destroys nothing can still put another log's batches into a damaged range.
    // A misdirected write can copy batches from beyond a torn write in another segment. Other replicas list them.
    const genuine = new Set([...partition.mirrors.values()].flatMap(({ batches }) => batches.map(headerOf)));
    for (const { file, batches } of mirror.files) {
      const positions = new Map(batches.map((batch) => [headerOf(batch), batch.at]));
      const after = contentAfter(file);
      if (after === null || Buffer.compare(after, file.content) === 0) continue;
      // The mirror ends at a torn write or earlier damage, so it may not list a batch that this fault keeps or copies.
      const heldBefore = headersIn(file.content);
      for (const at of batchCandidates(after, 0)) {
        const batch = validBatchAt(after, at);
        if (batch === null) continue;
        const position = positions.get(headerOf(batch));
        damage.hasMisplacedBatch ||= genuine.has(headerOf(batch)) && position !== at;
        if (position !== undefined && position !== at) damage.originalPositions.set(headerOf(batch), position);
        if (genuine.has(headerOf(batch)) || heldBefore.has(headerOf(batch))) continue;
        damage.forged.add(headerOf(batch));
        if (destroyed.some(({ crc }) => crc === batch.crc)) partition.alteredHeaders.add(headerOf(batch));
      }
    }
  }

  #partitionOf({ topicId, partition }: ReplicaMirror): PartitionFacts {
    return this.#facts.partition(topicId, partition);
  }

  #keeperOf(damaged: ReplicaMirror, record: { offset: number; leaderEpoch: number }): ReplicaMirror | undefined {
    const { offset, leaderEpoch } = record;
    const partition = this.#partitionOf(damaged);
    const others = (partition.row?.replicas ?? []).filter((broker) => broker !== damaged.broker);
    const intact = others.filter((broker) => !partition.isMissing(broker, offset));
    if (others.length - intact.length >= this.#damagedCopiesMax) return undefined;
    for (const broker of intact) {
      const mirror = partition.mirrors.get(broker);
      if (mirror === undefined || !partition.members.includes(broker) || hasDroppedPages(mirror)) continue;
      if (offset < Math.min(mirror.start, partition.droppableTo)) return mirror;
      if (offset >= mirror.start && mirror.batches[mirror.batchIndexOf(offset)]?.leaderEpoch === leaderEpoch) {
        return mirror;
      }
    }
    return undefined;
  }
}

const hasDroppedPages = ({ files }: ReplicaMirror): boolean => files.some(({ file }) => file.dropped.length > 0);
