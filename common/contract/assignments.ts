import type { BrokerId } from "../base/ids.ts";
import { isSurplus } from "./replica-standing.ts";
import type { PartitionRow } from "./rows.ts";

/* The assignments before and after a reassignment (docs/adr/0011). */

export type Assigned = Pick<PartitionRow, "replicas" | "adding" | "removing" | "surplus">;

/** The replicas of the original assignment that the target lacks. */
export const replacedOf = (row: Assigned): BrokerId[] => row.removing.filter((broker) => !isSurplus(row, broker));

/** False if no reassignment is running, or if it only waits to remove surplus replicas. */
export const changesAssignment = (row: Assigned): boolean => row.adding.length + replacedOf(row).length > 0;

/** The size of the original or of the target assignment, whichever is smaller. */
export const smallerFactorOf = (row: Assigned): number =>
  row.replicas.length - row.removing.length - Math.max(0, row.adding.length - replacedOf(row).length);
