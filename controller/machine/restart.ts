import type { BrokerEpoch, LeaderEpoch } from "#base/ids.ts";
import { can, RECORDS_INCARNATION } from "#contract/abilities.ts";
import type { Predecessor, Registration } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "./changes.ts";
import { nextLeaderEpoch } from "./partition-election.ts";
import { type BrokerRecord, UNKNOWN_STORAGE } from "./state.ts";

/*
 * A broker's process was replaced by a new one under the same broker id. These rules say what the new process may be
 * trusted with.
 */

/** What a new process still has of the records that the earlier process had acknowledged. */
export type Remainder = "whole" | "notWhole" | "gone";

/**
 * Judges one partition of a broker that registers with a new incarnation. It is whole after a clean stop, and when the
 * page cache survived: same kernel, same mount, no failed write. A `synced` partition survives the loss of the page
 * cache as well. A log that recovery found damaged is never whole, nor is any log in a directory that does not name the
 * registered process: that directory is an older copy.
 */
export function remainderOf(record: BrokerRecord, registration: Registration, row: PartitionRow): Remainder {
  const hasKnownStorage = record.storageId !== UNKNOWN_STORAGE;
  if (hasKnownStorage && registration.storageId !== record.storageId) return "gone";
  const isDamaged = registration.damaged.some(
    ({ topicId, partition }) => topicId === row.topicId && partition === row.partition,
  );
  if (isDamaged) return "notWhole";
  if (registration.cleanStopOf === record.incarnation) return "whole";
  if (registration.hasIoErrorMark || isOlderCopy(record, registration)) return "notWhole";
  const predecessor = registration.predecessors?.find((one) => isProcessOf(record, one));
  const isSameHost = registration.bootId === record.bootId && registration.device === record.device;
  const isSameMount = predecessor?.hasPageCache ?? registration.mountId === record.mountId;
  return (isSameHost && isSameMount) || row.synced ? "whole" : "notWhole";
}

/** Whether the data directory of a new process does not name the registered one. */
export const isOlderCopy = (record: BrokerRecord, { cleanStopOf, predecessors }: Registration): boolean =>
  cleanStopOf !== record.incarnation && predecessors?.some((one) => isProcessOf(record, one)) === false;

const isProcessOf = (record: BrokerRecord, { incarnation }: Predecessor): boolean =>
  incarnation === null ? !can(record, RECORDS_INCARNATION) : incarnation === record.incarnation;

/**
 * The epoch in which a restarted leader goes on. It is a new one: the earlier process may have appended records that no
 * other replica has, and one pair of epoch and offset must never name two records.
 */
export const leaderEpochAfterRestart = (row: PartitionRow): LeaderEpoch => nextLeaderEpoch(row);

/**
 * The commits of a registration, in order: first what follows for the partitions, then the broker's registry entry. If
 * the controller dies between them, the broker registers again, meets its old entry, and the partitions are judged once
 * more. In the other order a broker that lost its page cache would count as known, and stay in the ISR without records
 * that it once acknowledged.
 */
export const registrationCommits = (parts: {
  consequences: readonly Change[];
  entry: readonly Change[];
}): (readonly Change[])[] => [parts.consequences, parts.entry].filter((changes) => changes.length > 0);

/**
 * Whether the leader that proposes an ISR member saw the process that is registered. A different epoch means that the
 * broker restarted since, and may have lost what the leader counted.
 * Source: KIP-903.
 */
export const isSameProcess = (epochs: { proposed: BrokerEpoch; registered: BrokerEpoch }): boolean =>
  epochs.proposed === epochs.registered;
