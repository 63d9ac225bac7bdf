import type { BrokerEpoch } from "#base/ids.ts";
import { can, RECORDS_INCARNATION } from "#contract/abilities.ts";
import type { PartitionName, Predecessor, Registration } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "./changes.ts";
import { type BrokerRecord, UNKNOWN_STORAGE } from "./state.ts";

/*
 * Rules for a broker whose process was replaced by a new one with the same broker id. They decide which of its data can
 * still be trusted.
 */

/** How much a new process still has of the records that the previous process acknowledged. */
export type Remainder = "whole" | "notWhole" | "gone";

/**
 * Assesses one partition of a broker that registers with a new incarnation. The replica is whole (it has every
 * acknowledged record) after a clean shutdown, or if the page cache survived: same kernel, same mount, no failed write.
 * A `synced` partition also survives the loss of the page cache, and a tear. A log with other damage is never whole.
 * Neither is a log in a directory that does not name the registered process: that directory is an older copy.
 */
export function remainderOf(record: BrokerRecord, registration: Registration, row: PartitionRow): Remainder {
  const hasKnownStorage = record.storageId !== UNKNOWN_STORAGE;
  if (hasKnownStorage && registration.storageId !== record.storageId) return "gone";
  if (reportsDamage(registration, row) && !hasTear(record, registration, row)) return "notWhole";
  if (hasStoppedCleanly(record, registration)) return "whole";
  if (registration.hasIoErrorMark || isOlderCopy(record, registration)) return "notWhole";
  return hasPageCache(record, registration) || row.synced ? "whole" : "notWhole";
}

/** Whether a power loss has only torn a write of a synced replica, which acknowledges no write before it is synced. */
export const hasTear = (record: BrokerRecord, registration: Registration, row: PartitionRow): boolean =>
  row.synced &&
  lists(registration.torn ?? [], row) &&
  !hasStoppedCleanly(record, registration) &&
  !hasPageCache(record, registration);

/** Whether a restarted replica may lack records that the loss of its page cache does not explain. */
export function hasDiskDamage(record: BrokerRecord, registration: Registration, row: PartitionRow): boolean {
  if (isOlderCopy(record, registration)) return true;
  return (
    (hasStoppedCleanly(record, registration) || hasPageCache(record, registration)) && reportsDamage(registration, row)
  );
}

export const hasStoppedCleanly = (record: BrokerRecord, { cleanStopOf }: Registration): boolean =>
  cleanStopOf === record.incarnation;

const reportsDamage = ({ damaged }: Registration, row: PartitionRow): boolean => lists(damaged, row);

const lists = (partitions: readonly PartitionName[], row: PartitionRow): boolean =>
  partitions.some(({ topicId, partition }) => topicId === row.topicId && partition === row.partition);

export function hasPageCache(record: BrokerRecord, registration: Registration): boolean {
  const predecessor = registration.predecessors.find((one) => isProcessOf(record, one));
  const isSameHost = registration.bootId === record.bootId && registration.device === record.device;
  const isSameMount = predecessor?.hasPageCache ?? registration.mountId === record.mountId;
  return isSameHost && isSameMount;
}

/** Whether the data directory of a new process does not name the registered one. */
export const isOlderCopy = (record: BrokerRecord, { cleanStopOf, predecessors }: Registration): boolean =>
  cleanStopOf !== record.incarnation && !predecessors.some((one) => isProcessOf(record, one));

const isProcessOf = (record: BrokerRecord, { incarnation }: Predecessor): boolean =>
  incarnation === null ? !can(record, RECORDS_INCARNATION) : incarnation === record.incarnation;

/**
 * The commits of a registration, in order: first the effects on the partitions, then the broker's registry entry. If
 * the controller crashes between them, the broker registers again, its old entry is still there, and the partitions are
 * assessed again. In the opposite order, a broker that lost its page cache would appear to be already registered, and
 * would stay in the ISR without records that it had acknowledged.
 */
export const registrationCommits = (parts: {
  consequences: readonly Change[];
  entry: readonly Change[];
}): (readonly Change[])[] => [parts.consequences, parts.entry].filter((changes) => changes.length > 0);

/**
 * Whether the leader that proposes an ISR member saw the member's registered process. A different broker epoch means
 * that the broker has restarted since, and may have lost records that it acked to the leader. Source: KIP-903.
 */
export const isSameProcess = (epochs: { proposed: BrokerEpoch; registered: BrokerEpoch }): boolean =>
  epochs.proposed === epochs.registered;
