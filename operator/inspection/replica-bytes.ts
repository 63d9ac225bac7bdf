import { addCount } from "#base/maps.ts";
import type { ControllerView } from "../../controller/view.ts";

/**
 * The size of each broker's replicas, according to their leaders. A broker's own report is too low while it catches up
 * or is drained, and is missing while it is down.
 */
export function replicaBytesOf(view: ControllerView): Map<number, number> {
  const bytes = new Map<number, number>();
  for (const { topicId } of view.topics()) {
    for (const row of view.partitionsOf(topicId)) {
      const sizeBytes = view.partitionBytes(row);
      for (const replica of row.replicas) {
        if (row.removing.includes(replica)) continue;
        const owner = row.substitutes?.find(({ broker }) => broker === replica)?.replaces ?? replica;
        addCount(bytes, owner, sizeBytes);
      }
    }
  }
  return bytes;
}
