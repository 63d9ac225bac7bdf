import { partitionKey, type PartitionIndex } from "#base/ids.ts";
import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { isBadObjectError } from "../../remote/format/bad-object.ts";
import { partitionsIn } from "../../transactions/partition-set.ts";
import { StoredTransactions } from "../../transactions/stored-transactions.ts";
import { readAhead } from "../catalog/read-ahead.ts";
import { withRepeatedReads } from "../catalog/repeated-reads.ts";
import type { ResolvedPoint } from "../catalog/resolve.ts";
import { readTails } from "../catalog/tail-reader.ts";
import type { PartitionBackup } from "../format/restore-point.ts";
import { historyBatches, withoutBatchesBelow } from "./history-batches.ts";

const PARALLEL = { itemsMax: 8, bytesMax: 0, bytesOf: () => 0 };

interface ReplayOptions {
  /** A damaged partition of the transaction state counts as outdated. */
  readonly skipsDamage: boolean;
}

/** By `partitionKey` in the restore point, the producers whose open transactions commit. */
export type PreparedCommits = ReadonlyMap<string, ReadonlySet<number>>;

/**
 * The transactions whose commit is decided in a restore point. Outdated partitions have none: their open transaction,
 * or their state of a transactional id, may be an earlier one. Rejects with ObjectStoreError.
 */
export async function readPreparedCommits(resolved: ResolvedPoint, options: ReplayOptions): Promise<PreparedCommits> {
  const topicIds = new Map(resolved.metadata.topics.map(({ name, topicId }) => [name, topicId]));
  const outdated = new Set(resolved.point.outdated.map(partitionKey));
  const entries = resolved.point.partitions.filter(
    (entry) => entry.topicId === topicIds.get(TRANSACTIONS_TOPIC) && !outdated.has(partitionKey(entry)),
  );
  const commits = new Map<string, Set<number>>();
  for (const { transactions } of await replay(resolved, entries, options)) {
    for (const { status, producerId, partitions } of transactions.values()) {
      if (status !== "PrepareCommit") continue;
      for (const { topic, partition } of partitionsIn(partitions)) {
        const topicId = topicIds.get(topic);
        if (topicId === undefined) continue;
        const key = partitionKey({ topicId, partition: partition as PartitionIndex });
        if (!outdated.has(key)) commits.set(key, (commits.get(key) ?? new Set<number>()).add(producerId));
      }
    }
  }
  return commits;
}

async function replay(
  resolved: ResolvedPoint,
  entries: readonly PartitionBackup[],
  { skipsDamage }: ReplayOptions,
): Promise<StoredTransactions[]> {
  const backup = skipsDamage ? withRepeatedReads(resolved.backup) : resolved.backup;
  const states = new Map(entries.map((entry) => [entry, new StoredTransactions()]));
  const replayHistory = async (entry: PartitionBackup): Promise<void> => {
    for await (const batches of historyBatches(backup, entry, entry.logStart)) states.get(entry)!.apply([batches]);
  };
  const skip = (entry: PartitionBackup, error: unknown): void => {
    if (!skipsDamage || !isBadObjectError(error)) throw error;
    states.delete(entry);
  };
  await Array.fromAsync(
    readAhead(entries, (entry) => replayHistory(entry).catch((error: unknown) => skip(entry, error)), PARALLEL),
  );
  for await (const event of readTails(backup, [...states.keys()])) {
    if (event.kind === "failed") skip(event.entry, event.error);
    if (event.kind !== "batches") continue;
    states.get(event.entry)!.apply([withoutBatchesBelow(event.batches, event.entry.logStart)]);
  }
  return [...states.values()];
}
