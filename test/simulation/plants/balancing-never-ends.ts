import type { propose as original } from "../../../controller/balancing/proposals.ts";
import { moveOf } from "../../../controller/machine/planned-moves.ts";

export * from "../../../controller/balancing/proposals.ts";

export const propose: typeof original = function* ({ partitions }) {
  yield;
  const moves = partitions.slice(0, 1).map(({ row }) => moveOf(row, row.replicas.toReversed(), "load"));
  return { scope: "disks", moves, gainPercent: 0, hotPartitions: [] };
};
