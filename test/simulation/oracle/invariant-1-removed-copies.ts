import type { PartitionRow } from "#contract/rows.ts";
import type { Facts } from "./facts.ts";
import type { Invariant } from "./invariant.ts";
import type { ReplicaMirror } from "./replica-mirror.ts";

/** Independent of the product's rule, so that a bug in that rule is found. */
function canSpareCopy({ leader, isr, minIsr, damaged = [], awaitsSync }: PartitionRow): boolean {
  const intact = isr.filter((id) => !damaged.some(({ broker }) => broker === id));
  return leader >= 0 && intact.length >= minIsr && awaitsSync !== true;
}

/** A broker renames a partition's directory before it deletes the files. */
const isBeingDeleted = ({ folder }: ReplicaMirror): boolean =>
  folder.parent?.entries.entries().some(([name, node]) => node === folder && name.endsWith("-delete")) === true;

/**
 * A removed broker deletes its copy only after it was sent a row by which the partition can spare the copy. That row
 * need not be the newest, because the deletion is queued. The ledger notices only the loss of a last copy.
 */
export function removedCopiesStay(facts: Facts): Invariant {
  const permitted = new Set<string>();
  const keyOf = (broker: number, { topicId, partition }: { topicId: string; partition: number }): string =>
    `${broker}/${topicId}/${partition}`;
  return {
    controllerSaid(broker, message) {
      const rows = message.type === "registered" ? message.snapshot : "rows" in message ? message.rows : null;
      for (const row of rows?.partitions ?? []) {
        if (row.removed.some((id) => id === broker) && canSpareCopy(row)) permitted.add(keyOf(broker, row));
        else if (row.isr.some((id) => id === broker)) permitted.delete(keyOf(broker, row));
      }
    },
    mirrorChanged(partition, mirror) {
      const { broker, start, end } = mirror;
      if (partition.isDeleted || partition.row?.removed.some((id) => id === broker) !== true) return;
      // Recovery may have found no record in a damaged log.
      if (end <= Math.max(start, partition.droppableTo) || partition.damage.has(broker)) return;
      if (!isBeingDeleted(mirror) || permitted.has(keyOf(broker, partition))) return;
      facts.fail(1, `${partition.name}: broker ${broker} deleted a removed copy that the partition could not spare`);
    },
  };
}
