import type { BrokerId } from "#base/ids.ts";
import { isSameList, NO_BROKERS } from "#contract/packed-partitions.ts";
import type { PartitionRow } from "#contract/rows.ts";

/** The fields that never make a new partition epoch by themselves. */
type ExemptField =
  // They identify the row.
  | "topicId"
  | "partition"
  // `nextRow` derives them from the result of the comparison.
  | "partitionEpoch"
  | "surplusEpoch"
  // It is set only together with `lossyEpoch`, and `lossOf` ignores a stale value.
  | "knownLoss";

type ComparedField = Exclude<keyof PartitionRow, ExemptField>;
type Comparisons = { readonly [Field in ComparedField]: (a: PartitionRow[Field], b: PartitionRow[Field]) => boolean };

/** A decision that does not change an object returns that same object. */
const isIdentical = (a: unknown, b: unknown): boolean => a === b;

const areSameBrokers = (a: readonly BrokerId[] = NO_BROKERS, b: readonly BrokerId[] = NO_BROKERS): boolean =>
  isSameList(a, b);

/** The type checker rejects a field of PartitionRow that is neither here nor exempt. */
const COMPARISONS: Comparisons = {
  leader: isIdentical,
  leaderEpoch: isIdentical,
  isr: areSameBrokers,
  elr: areSameBrokers,
  lost: areSameBrokers,
  declaredLost: areSameBrokers,
  uncompared: areSameBrokers,
  torn: areSameBrokers,
  incomplete: areSameBrokers,
  replicas: areSameBrokers,
  adding: areSameBrokers,
  removing: areSameBrokers,
  removed: areSameBrokers,
  surplus: areSameBrokers,
  minIsr: isIdentical,
  synced: isIdentical,
  damaged: isIdentical,
  lossyEpoch: isIdentical,
  lossCheck: isIdentical,
  missingEnd: isIdentical,
  missedDeletion: isIdentical,
  moveCause: isIdentical,
  moveThrottle: isIdentical,
  // One substitute replaces another only together with a change of the assignment.
  substitutes: (a, b) => a?.length === b?.length,
  awaitsSync: isIdentical,
  awaitsStore: isIdentical,
  awaitsRestore: isIdentical,
};

const FIELDS = Object.keys(COMPARISONS) as readonly ComparedField[];

const isSameIn = <Field extends ComparedField>(field: Field, a: PartitionRow, b: PartitionRow): boolean =>
  COMPARISONS[field](a[field], b[field]);

/** Whether two rows of one partition state the same decisions. */
export const isSameRow = (a: PartitionRow, b: PartitionRow): boolean => FIELDS.every((field) => isSameIn(field, a, b));
