import { isTidemarkError } from "#base/errors.ts";
import { Semaphore } from "#base/semaphore.ts";
import { GroupAdmin } from "../../../client/admin/group-admin.ts";
import { partitionLag } from "../../../client/admin/partition-lag.ts";
import type { InputOf } from "../../api/api.ts";
import type { PartitionDetail, TopicLag } from "../../api/topics.ts";
import type { RequestContext } from "../route.ts";
import { partitionDetails } from "./partitions.ts";

interface Position {
  readonly partition: number;
  readonly offset: bigint;
  /** Share groups report their own lag. */
  readonly lag?: number;
}

/** Null if the offsets of one of the partitions are not known: a partial sum would understate the lag. */
export function totalLag(positions: readonly Position[], logs: readonly PartitionDetail[]): number | null {
  let total = 0;
  for (const { partition, offset, lag } of positions) {
    const { startOffset = null, endOffset = null } = logs[partition] ?? {};
    if (lag !== undefined) total += lag;
    else if (startOffset === null || endOffset === null) return null;
    else total += Number(partitionLag(offset, { beginning: BigInt(startOffset), end: BigInt(endOffset) }));
  }
  return total;
}

const GROUPS_IN_FLIGHT = 4;

/** The lag of each group on one topic. A group that cannot be read does not fail the others. */
export async function topicLags(
  { name, groups }: InputOf<"topics.lags">,
  { viewer, signal }: RequestContext,
): Promise<TopicLag[]> {
  const admin = new GroupAdmin(viewer.admin);
  const logs = await partitionDetails(viewer, name, "none");
  const lagOf = async ({ id, type }: (typeof groups)[number]): Promise<TopicLag> => {
    try {
      const positions = (await admin.committed(id, type)).filter(({ topic }) => topic === name);
      return { id, lagRecords: totalLag(positions, logs), failure: null };
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      return { id, lagRecords: null, failure: error.message };
    }
  };
  const inFlight = new Semaphore(GROUPS_IN_FLIGHT);
  const lags = groups.map((group) => inFlight.pass(async () => (signal.aborted ? [] : [await lagOf(group)])));
  return (await Promise.all(lags)).flat();
}
