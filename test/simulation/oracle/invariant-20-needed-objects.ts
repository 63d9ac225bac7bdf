import type { TopicTiering } from "#contract/tiering.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { StoreMirror } from "./store-mirror.ts";

/**
 * No needed object is deleted: the remote segments of the newest manifest exist, and they have every record that is
 * not deleted and that some replica no longer keeps. Until a new generation has caught up, inherited ones count too.
 */
export function checkNeededObjects(
  facts: Facts,
  store: StoreMirror,
  { partition, tiering }: { partition: PartitionFacts; tiering: TopicTiering },
): void {
  const { remote, name, goneTo } = partition;
  if (remote === null) return;
  let coveredEnd = goneTo;
  for (const [place, { manifest }] of store.newestOf(partition, tiering).entries()) {
    for (const segment of manifest.segments) {
      if (store.existing.has(store.keys.segment(partition as never, segment))) {
        if (segment.baseOffset <= coveredEnd) coveredEnd = Math.max(coveredEnd, segment.endOffset);
      } else if (place === 0 && (segment.endOffset > goneTo || segment.generation === tiering.generation)) {
        const what = `${segment.name} with offsets ${segment.baseOffset} to ${segment.endOffset}`;
        return facts.fail(20, `${name}: the newest manifest names the remote segment ${what}, which does not exist`);
      }
    }
  }
  if (coveredEnd >= remote.reliedEnd) return;
  const what = `replicas rely on the store below ${remote.reliedEnd}, but its newest manifest lacks ${coveredEnd}`;
  facts.fail(20, `${name}: ${what}`);
}
