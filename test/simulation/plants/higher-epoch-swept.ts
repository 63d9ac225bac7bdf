import { sweep as original } from "../../../broker/tiering/cleanup/sweep.ts";
import { listAll } from "../../../broker/remote/store/list-all.ts";

export * from "../../../broker/tiering/cleanup/sweep.ts";

export const sweep: typeof original = async (term, options) => {
  const { context, replica, tiering, leaderEpoch } = term;
  const listed = await listAll(context, { prefix: context.keys.partitionPrefix(replica, tiering.generation) });
  const later = listed.filter((one) => one.leaderEpoch > leaderEpoch).map(({ key }) => key);
  context.garbage.add({ topicId: replica.topicId, generation: tiering.generation }, later);
  return await original(term, options);
};
