import { FileNode, FolderNode } from "../world/disk-nodes.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { batchCandidates, validBatchAt } from "./file-mirror.ts";
import type { LedgerRecord } from "./ledger.ts";
import { isLog, type ReplicaMirror } from "./replica-mirror.ts";

type Copies = Map<LedgerRecord, PartitionFacts>;

const COPY = /^set-aside\.([^.]+)\.(\d+)\..*\.(pending|truncated|removed)$/;

export const hasPendingCopy = (root: FolderNode | null): boolean =>
  root?.entries.keys().some((name) => name.endsWith(".pending")) === true;

/**
 * The intact records on one disk that are not part of a log: those after a lost write, and those in pending copies. A
 * broker may move them into its log or into a reported copy. Anything else deletes an intact copy.
 */
export class StrandedCopies {
  readonly #facts: Facts;
  readonly #broker: number;
  #copies: Copies = new Map();
  /** The part of `#copies` that is in pending copies. */
  #pending: Copies = new Map();

  constructor(facts: Facts, broker: number) {
    this.#facts = facts;
    this.#broker = broker;
  }

  /** Reads the disk again. The broker is not to blame for what has disappeared. */
  reread(root: FolderNode, mirrors: Iterable<ReplicaMirror>): void {
    for (const record of this.#copies.keys()) record.strandedOn?.delete(this.#broker);
    this.#pending = this.#setAside(root, { isPending: true });
    this.#copies = new Map(this.#pending);
    for (const mirror of mirrors) {
      if (!mirror.hasOtherBytes) continue;
      const partition = this.#facts.partition(mirror.topicId, mirror.partition);
      for (const record of this.#recordsIn(partition, mirror.folder.entries.values())) {
        if (record.offset >= mirror.end) this.#copies.set(record, partition);
      }
    }
    for (const record of this.#copies.keys()) record.strandedOn = (record.strandedOn ?? new Set()).add(this.#broker);
  }

  /** The broker has truncated, removed or renamed something. */
  check(root: FolderNode, mirrors: Iterable<ReplicaMirror>): void {
    const [facts, broker, before, pending] = [this.#facts, this.#broker, this.#copies, this.#pending];
    if (before.size === 0 && !hasPendingCopy(root)) return;
    this.reread(root, mirrors);
    let reported: Copies | undefined;
    for (const [record, partition] of before) {
      const { offset, leaderEpoch, id } = record;
      if (this.#copies.has(record)) continue;
      const isInLog = partition.mirrors.get(broker)?.epochAt(offset) === leaderEpoch;
      if (isInLog && !(pending.has(record) && this.#isUnsynced(partition, record))) continue;
      reported ??= this.#setAside(root, { isPending: false });
      if (reported.has(record) || partition.isDeleted || facts.isVolatile(partition.topicId)) continue;
      const what = `the committed offset ${offset} of leader epoch ${leaderEpoch}`;
      if (isInLog) return facts.fail(1, `${partition.name}: broker ${broker} deleted its only synced copy of ${what}`);
      record.deletedBy.push(broker);
      const isRestored = partition.mirrors.get(partition.row?.leader ?? -1)?.idAt(offset) === id;
      if (record.loss === null || isRestored || partition.wasDeleted(record)) continue;
      facts.fail(1, `${partition.name}: broker ${broker} deleted ${what}, which followed a gap, without reporting it`);
    }
  }

  /** Whether a power loss could take a committed record from the log. A removed replica relies on the others. */
  #isUnsynced({ mirrors, ledger, row }: PartitionFacts, record: LedgerRecord): boolean {
    const mirror = mirrors.get(this.#broker)!;
    if (!ledger.entries.has(record) || row?.replicas.some((id) => id === this.#broker) !== true) return false;
    const { at, sizeBytes, isIntact } = mirror.batches[mirror.batchIndexOf(record.offset)]!;
    const segment = mirror.files.findLast(({ start }) => start <= record.offset);
    return isIntact && segment?.file.isOnPlatter({ from: at, to: at + sizeBytes }) === false;
  }

  /** A copy counts only if a power loss would leave it under a name that no broker deletes. */
  #setAside(root: FolderNode, { isPending }: { isPending: boolean }): Copies {
    const copies: Copies = new Map();
    for (const [name, folder] of root.entries) {
      const [, topicId, index, reason] = COPY.exec(name) ?? [];
      if (topicId === undefined || (reason === "pending") !== isPending || !(folder instanceof FolderNode)) continue;
      if (!root.platter.entries().some(([durable, node]) => node === folder && !durable.endsWith("-delete"))) continue;
      const partition = this.#facts.partition(topicId, Number(index));
      const synced = folder.platter.values().filter((file) => file instanceof FileNode && file.dirty.length === 0);
      for (const record of this.#recordsIn(partition, synced)) copies.set(record, partition);
    }
    return copies;
  }

  *#recordsIn({ topicId, partition, ledger }: PartitionFacts, files: Iterable<unknown>): Generator<LedgerRecord> {
    const namesOf = this.#facts.namesOf(topicId, partition);
    for (const file of files) {
      if (!(file instanceof FileNode) || !isLog(file.name)) continue;
      for (const at of batchCandidates(file.content, 0)) {
        const batch = validBatchAt(file.content, at);
        if (batch === null || ledger.find({ ...batch, offset: batch.baseOffset }) === undefined) continue;
        for (const [place, id] of namesOf(file.content, at).entries()) {
          const record = ledger.find({ offset: batch.baseOffset + place, leaderEpoch: batch.leaderEpoch });
          if (record?.id === id) yield record;
        }
      }
    }
  }
}
