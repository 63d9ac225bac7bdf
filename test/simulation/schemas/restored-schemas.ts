import { isInternalTopic } from "#contract/internal-topics.ts";
import type { StoredPoint } from "../backup/bucket-history.ts";
import { type DrivenCluster, RestoreViolation } from "../backup/driven-cluster.ts";
import type { SourceHistory } from "../backup/expectation.ts";
import { retried } from "../backup/restored-reads.ts";
import { CONTEXTS, RegistryClient } from "../clients/registry-client.ts";
import { nameOfId, SchemaIds } from "../oracle/invariant-34-schema-ids.ts";
import type { SeededRandom } from "../../harness/random.ts";

const RESTORED_SCHEMAS = 36;
/** Of the ids after the restore point, the first ones are looked up: a restored cluster would issue those next. */
const LATER_IDS_CHECKED = 4;

/** The ids of a cluster that existed before the restored one. See `SchemaIds.inherit`. */
export interface Ancestor {
  readonly ids: SchemaIds;
  readonly restoredBeforeMs: number;
  readonly untilMs: number;
}

/**
 * When the point's newest record was committed. That record may carry any id that was acknowledged before. In a partial
 * point, the registry's log may be older than the records.
 */
export function lastRecordMsOf({ oracle: { facts }, logs }: SourceHistory, { point }: StoredPoint): number {
  if (point.outdated.length > 0) return 0;
  const times = point.partitions
    .filter(({ topicId, endOffset }) => endOffset > 0 && !isInternalTopic(facts.nameOf(topicId)))
    .map(({ topicId, partition, endOffset }) =>
      logs.of(facts.partition(topicId, partition)).committedAtMs(endOffset - 1),
    );
  return Math.max(0, ...times.filter(Number.isFinite));
}

/** Checks the ancestors' ids in a restored cluster, and registers new schemas. Throws RestoreViolation. */
export function checkSchemas(restored: DrivenCluster, ancestors: readonly Ancestor[], random: SeededRandom): SchemaIds {
  const ids = new SchemaIds({
    nowMs: () => restored.nowMs,
    fail(_, text) {
      throw new RestoreViolation(RESTORED_SCHEMAS, text);
    },
    isExcused: () => false,
  });
  for (const ancestor of ancestors) ids.inherit(ancestor.ids, ancestor);
  let state = "";
  restored.withClient({ topics: [], state: () => state }, async (kafkaClient) => {
    const client = new RegistryClient(restored.cluster, { ids, clock: kafkaClient.process.clock, random });
    for (const id of ids.required) {
      state = `${nameOfId(id)} does not resolve`;
      await retried(kafkaClient, async () => (await client.lookUp(id)) || null);
    }
    state = "the restored registry accepts no schema";
    for (const context of CONTEXTS) {
      const named = { context, subject: "restored-value", schema: `schema of cluster ${restored.cluster.clusterId}` };
      await retried(kafkaClient, () => client.register(named));
    }
    const later = ids.known.filter(({ isBeyondRestore }) => isBeyondRestore).slice(0, LATER_IDS_CHECKED);
    await Promise.all(later.map((id) => client.lookUp(id)));
  });
  return ids;
}
