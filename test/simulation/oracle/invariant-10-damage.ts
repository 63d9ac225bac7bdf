import type { PartitionRow } from "#contract/rows.ts";
import { CHECKPOINTS_NAME, decodeCheckpoints } from "../../../broker/storage/directory/checkpoint-format.ts";
import { touches } from "../world/byte-ranges.ts";
import { FileNode } from "../world/disk-nodes.ts";
import { headerOf } from "./damaged-records.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { batchCandidates, validBatchAt } from "./file-mirror.ts";
import type { Invariant, ReadBatch } from "./invariant.ts";
import type { MirroredBatch } from "./mirrored-batch.ts";
import { GONE } from "./record-names.ts";
import { isLog, type ReplicaMirror } from "./replica-mirror.ts";

/**
 * Damage is contained: no client receives an offset or a leader epoch that no leader wrote, no replica copies a damaged
 * header, and only damaged replicas report damage. Invariants 1, 2 and 6 cover record contents, and deleted and aborted
 * records. A client that receives an invalid CRC calls `checkCorruptFetch`.
 */
export function damageIsContained(facts: Facts): Invariant {
  return {
    read(partition, { reader, broker }, batches) {
      const wrong = batches.find((batch) => !wasWritten(partition, batch));
      if (wrong === undefined) return;
      const what = `a batch with offset ${wrong.baseOffset} and leader epoch ${wrong.leaderEpoch}`;
      facts.fail(10, `${partition.name}: broker ${broker} served ${reader} ${what}, which no leader wrote`);
    },
    mirrorGrew(partition, mirror, fromOffset) {
      if (partition.alteredHeaders.size === 0) return;
      for (const batch of mirror.batches.slice(mirror.batchIndexOf(fromOffset))) {
        const header = headerOf(batch);
        if (!partition.alteredHeaders.has(header)) continue;
        if (!isRetryInNewEpoch(partition, batch)) {
          facts.fail(10, `${partition.name}: broker ${mirror.broker} copied a damaged batch at ${batch.baseOffset}`);
          return;
        }
        partition.alteredHeaders.delete(header);
        for (const { forged } of partition.damage.values()) forged.delete(header);
      }
    },
    brokerSaid(broker, message) {
      if (message.type !== "replicaDamage" || (message.ranges.length === 0 && message.failure === undefined)) return;
      const partition = facts.partition(message.topicId, message.partition);
      if (partition.damage.has(broker) || facts.damagedBrokers.has(broker)) return;
      facts.fail(10, `${partition.name}: broker ${broker} is not damaged, but reports ${JSON.stringify(message)}`);
    },
    rowCommitted({ partition, after }) {
      for (const { broker, failure } of after.damaged ?? []) {
        if (failure !== undefined) noteFailureKnown(partition.mirrors.get(broker));
      }
    },
  };
}

/**
 * A producer's retry can put a truncated batch at the same offset in a later leader epoch, and a fault may have given
 * the truncated copy that epoch. The batch is not a copy of the damage if every damaged replica has truncated it.
 */
function isRetryInNewEpoch({ row, mirrors, damage }: PartitionFacts, batch: MirroredBatch): boolean {
  if (row?.leaderEpoch !== batch.leaderEpoch || row.leader < 0) return false;
  const header = headerOf(batch);
  const holdsBatch = ({ content }: FileNode): boolean =>
    [...batchCandidates(content, 0)].some((at) => {
      const found = validBatchAt(content, at);
      return found !== null && headerOf(found) === header;
    });
  return [...damage].every(
    ([broker, { forged }]) => !forged.has(header) || !filesOf(mirrors.get(broker)).some(holdsBatch),
  );
}

const wasWritten = ({ names, sourceGaps }: PartitionFacts, { leaderEpoch, baseOffset, ids }: ReadBatch): boolean => {
  const written = names.get(leaderEpoch);
  return ids.every((id, place) => {
    const known = written?.[baseOffset + place];
    return known === id || (id === GONE && (known !== undefined || sourceGaps?.has(baseOffset + place) === true));
  });
};

/** ADR 20: only a process that verified the bytes before they were damaged may serve them, and only in a fetch. */
export function checkCorruptFetch(
  facts: Facts,
  partition: PartitionFacts,
  { reader, broker, sentAtMs }: { reader: string; broker: number; sentAtMs: number },
): void {
  facts.counters.corruptFetches++;
  if (sentAtMs <= (partition.damage.get(broker)?.windowEndMs ?? -1)) return;
  facts.fail(10, `${partition.name}: broker ${broker} served ${reader} an invalid batch that it had never verified`);
}

const filesOf = (mirror: ReplicaMirror | undefined): FileNode[] =>
  [...(mirror?.folder.entries.values() ?? [])].filter((node) => node instanceof FileNode);

function noteFailureKnown(mirror: ReplicaMirror | undefined): void {
  for (const file of filesOf(mirror)) file.isDropKnown ||= file.dropped.length > 0;
}

/** Recovery rebuilds the indexes above the recovery point, so the broker may keep their entries in memory. */
function isSyncedIndex(mirror: ReplicaMirror | undefined, name: string): boolean {
  if (mirror === undefined || !name.endsWith("index")) return false;
  const segment = mirror.files.find(({ start }) => start === Number(name.slice(0, 20)));
  return segment !== undefined && segment.end < recoveryPointOf(mirror);
}

/** The checkpointed recovery point; 0 if there is none. */
export function recoveryPointOf(mirror: ReplicaMirror): number {
  const checkpoint = mirror.folder.parent?.entries.get("recovery-point-offset-checkpoint");
  if (!(checkpoint instanceof FileNode)) return 0;
  const prefix = `${mirror.folder.name.replace(/-(\d+)$/, " $1")} `;
  const line = Buffer.from(checkpoint.content)
    .toString()
    .split("\n")
    .find((one) => one.startsWith(prefix));
  return Number(line?.slice(prefix.length) ?? 0);
}

/** Describes the damage that remains in a partition; null if every replica is intact. */
export function notRepaired(partition: PartitionFacts, row: PartitionRow): string | null {
  if ((row.damaged?.length ?? 0) > 0) return `${partition.name} lists damage: ${JSON.stringify(row.damaged)}`;
  for (const broker of row.replicas.filter((id) => partition.damage.has(id))) {
    const mirror = partition.mirrors.get(broker);
    const copyStart = mirror?.copyStart ?? 0;
    if (copyStart > partition.droppableTo) return `${partition.name} lacks its first segment on broker ${broker}`;
    const gap = mirror?.batches.find(({ isIntact, baseOffset }) => !isIntact && baseOffset >= copyStart);
    if (gap !== undefined) return `${partition.name} lacks offset ${gap.baseOffset} on broker ${broker}`;
    const isLeftToStore = copyStart > (mirror?.start ?? 0);
    const isChecked = (name: string): boolean =>
      (isLog(name) || isSyncedIndex(mirror, name)) && !(isLeftToStore && Number(name.slice(0, 20)) < copyStart);
    const file = filesOf(mirror).find(({ name, isDamaged }) => isDamaged && isChecked(name));
    if (file !== undefined) return `${partition.name} has a damaged ${file.name} on broker ${broker}`;
    if (isLeftToStore || mirror?.hasOtherBytes !== true) continue;
    return `${partition.name} has bytes outside batches on broker ${broker}`;
  }
  return null;
}

/** Whether the broker's checkpoint calls a batch synced that lies in the dropped pages of `file`. */
function countsDroppedAsSynced({ folder, files }: ReplicaMirror, file: FileNode): boolean {
  const stored = folder.parent?.entries.get(CHECKPOINTS_NAME);
  if (!(stored instanceof FileNode) || stored.isDamaged) return false;
  const { header, entries } = decodeCheckpoints(stored.content);
  const syncedEnd = header?.syncedEnds?.find(([name]) => name === folder.name)?.[1];
  const end = syncedEnd ?? entries.get(folder.name)?.recoveryPoint ?? 0;
  return (files.find((one) => one.file === file)?.batches ?? []).some(({ baseOffset, at, sizeBytes }) => {
    const bytes = { from: at, to: at + sizeBytes };
    return baseOffset < end && touches(file.dropped, bytes) && !file.isOnPlatter(bytes);
  });
}

/**
 * A later fsync does not write the pages that a failed fsync has dropped. A broker that knows of the failure rewrites
 * or discards them at once. Any other broker does so before it counts them as synced.
 */
export function checkNoDroppedPages(facts: Facts, partition: PartitionFacts): void {
  for (const mirror of partition.mirrors.values()) {
    const dropped = filesOf(mirror).filter((one) => isLog(one.name) && one.lacksDropped);
    const file = dropped.find((one) => one.isDropKnown || countsDroppedAsSynced(mirror, one));
    if (file === undefined) continue;
    const what = `bytes of ${file.name} that a failed fsync dropped exist only in the page cache`;
    facts.fail(10, `${partition.name} on broker ${mirror.broker}: ${what}`);
  }
}
