import { isTidemarkError } from "#base/errors.ts";
import { sumOf } from "#base/partial-sum.ts";
import { Semaphore } from "#base/semaphore.ts";
import { GroupAdmin } from "../../../client/admin/group-admin.ts";
import { lagAt, lagQueries } from "../../../client/admin/lag.ts";
import { topicPartitionKey } from "../../../client/topic-partition.ts";
import type { InputOf } from "../../api/api.ts";
import type { TopicLag } from "../../api/topics.ts";
import { describeTopics, partitionLogs } from "../groups/partition-logs.ts";
import type { RequestContext } from "../route.ts";

const GROUPS_IN_FLIGHT = 4;

/** The lag of each group on one topic. A group that cannot be read does not fail the others. */
export async function topicLags(
  { name, groups }: InputOf<"topics.lags">,
  { viewer, signal }: RequestContext,
): Promise<TopicLag[]> {
  const admin = new GroupAdmin(viewer.admin);
  const read = async ({ id, type }: (typeof groups)[number]) => {
    try {
      const { offsets, unknown } = await admin.positions(id, type);
      const hasUnknown = unknown.some(({ topic }) => topic === name);
      return { id, offsets: offsets.filter(({ topic }) => topic === name), hasUnknown, failure: null };
    } catch (error) {
      if (!isTidemarkError(error)) throw error;
      return { id, offsets: [], hasUnknown: true, failure: error.message };
    }
  };
  const inFlight = new Semaphore(GROUPS_IN_FLIGHT);
  const reads = groups.map((group) => inFlight.pass(async () => (signal.aborted ? [] : [await read(group)])));
  const found = (await Promise.all(reads)).flat();
  const all = found.flatMap(({ offsets }) => offsets);
  const { topics } = await describeTopics(viewer.admin, [name]);
  const logs = await partitionLogs(viewer.admin, topics, lagQueries(all, all));
  return found.map(({ id, offsets, hasUnknown, failure }) => {
    const lags = offsets.map((one) => lagAt(one, logs.get(topicPartitionKey(one))));
    const { value, isPartial } = sumOf(hasUnknown ? [...lags, null] : lags);
    return { id, lagRecords: offsets.length === 0 ? null : value, isLagPartial: isPartial, failure };
  });
}
