import type { BrokerId } from "../base/ids.ts";
import type { PartitionRow } from "./rows.ts";

/* Copies that an administrator has declared lost, in order to skip damaged offsets without them (docs/adr/0042). */

/**
 * Whether the broker's copy must be set aside, and must neither lead nor join the ISR. An older controller keeps
 * `declaredLost` but ignores it. If it has admitted the replica, the partition depends on the copy again.
 */
export const isDeclaredLost = (row: PartitionRow | undefined, broker: BrokerId): boolean =>
  row?.declaredLost?.includes(broker) === true &&
  (row.replicas.includes(broker) || row.removed.includes(broker)) &&
  ![...row.isr, ...row.elr, ...row.lost].includes(broker);

/** The brokers whose copies may have records that a skip would discard, in ascending order. */
export const copyHolders = (row: PartitionRow): BrokerId[] =>
  [...row.replicas, ...row.removed].filter((broker) => !isDeclaredLost(row, broker)).sort((a, b) => a - b);

/** `next` without the declarations that have ended, so that a later change of the ISR cannot revive one. */
export function withCurrentDeclarations(before: PartitionRow, next: PartitionRow): PartitionRow {
  if (!("declaredLost" in next)) return next;
  const { declaredLost: listed = [], ...rest } = next;
  const source = listed === before.declaredLost ? before : next;
  const declaredLost = listed.filter((broker) => isDeclaredLost(source, broker) && isDeclaredLost(next, broker));
  return declaredLost.length === 0 ? rest : { ...rest, declaredLost };
}
