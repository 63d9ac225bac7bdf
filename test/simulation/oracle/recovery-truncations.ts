import { CHECKED_SUFFIX, DAMAGE_NAME, EPOCHS_NAME } from "../../../broker/storage/files/file-names.ts";
import { FileNode } from "../world/disk-nodes.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

/**
 * Recovery may truncate a damaged log before the controller can remove the replica from the ISR. The replica is then
 * unsettled until its broker registers. This excuses no loss: the ledger counts the truncated copies as intact.
 */
export function noteRecoveryTruncation(
  facts: Facts,
  partition: PartitionFacts,
  { mirror, fromOffset }: { mirror: ReplicaMirror; fromOffset: number },
): void {
  const damage = partition.damage.get(mirror.broker);
  // Only a registration ends the excuse, and a registered process reports a failed replica before it recovers the log.
  if (damage === undefined || partition.isDeleted || facts.registered.has(mirror.broker)) return;
  const { broker, folder } = mirror;
  // Recovery has stored that the replica is incomplete, and the registration will report it.
  const isReported = folder.entries.has(DAMAGE_NAME) && partition.members.includes(broker);
  if (isReported && isEpochUnconfirmed(mirror)) facts.unsettled.add(broker);
  if ((damage.firstMissingFrom(mirror.start) ?? Number.POSITIVE_INFINITY) > fromOffset) return;
  const isBrokerDoubtful = facts.damagedBrokers.has(broker) || facts.failedBrokers.has(broker);
  const isTailDoubtful = damage.isTailDoubtful || partition.torn.has(broker) || isBrokerDoubtful;
  if (!isTailDoubtful && !damage.wasLeftIncomplete && !mirror.hadUnconfirmedEnd) return;
  if (isReported) facts.unsettled.add(broker);
  else if (folder.entries.has(DAMAGE_NAME)) damage.isTruncationUnreported = true;
}

/**
 * The truncated batch was the only one of its epoch, a fault has damaged the copy of the epochs, and the background
 * save had not reached the checkpoint. Nothing tells that batch from one with a damaged epoch.
 */
function isEpochUnconfirmed({ folder, batches, before, end }: ReplicaMirror): boolean {
  const lastBefore = before.batches.at(-1);
  if (lastBefore?.baseOffset !== end || lastBefore.leaderEpoch === batches.at(-1)?.leaderEpoch) return false;
  const [checkpoint, copy] = [EPOCHS_NAME, EPOCHS_NAME + CHECKED_SUFFIX].map((name) => folder.entries.get(name));
  const entry = `\n${lastBefore.leaderEpoch} ${end}\n`;
  const isSaved = checkpoint instanceof FileNode && Buffer.from(checkpoint.content).includes(entry);
  return !isSaved && copy instanceof FileNode && copy.isDamaged;
}
