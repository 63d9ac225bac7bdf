import { object } from "#base/shape.ts";
import { describeBalancing } from "../../../client/admin/balancing-requests.ts";
import { ReassignAdmin } from "../../../client/admin/reassign-admin.ts";
import type { TopicPartition } from "../../../client/topic-partition.ts";
import { needing } from "../authorization.ts";
import { change, query, type Route, type Viewer } from "../route.ts";

/** An ACL on the cluster lets brokers name partitions of topics that the viewer may not describe. */
async function visible<Partition extends TopicPartition>({ admin }: Viewer, all: Partition[]): Promise<Partition[]> {
  if (all.length === 0) return all;
  const { topics } = await admin.cluster(null);
  return all.filter(({ topic }) => topics.has(topic));
}

export const brokersRoutes: readonly Route[] = [
  query("brokers.reassignments", object({}), (_, { viewer }) =>
    needing(viewer, [{ operation: "DESCRIBE", resource: "cluster" }], async () => {
      const admin = new ReassignAdmin(viewer.admin);
      return admin.progressOf(await visible(viewer, await admin.inProgress()));
    }),
  ),
  query("brokers.moves", object({}), (_, { viewer }) =>
    needing(viewer, [{ operation: "DESCRIBE", resource: "cluster" }], async () => {
      const { healing = null, balancing = null } = (await describeBalancing(viewer.admin)) ?? {};
      return { healing, balancing };
    }),
  ),
  change("brokers.elect", object({}), (_, { viewer }) =>
    needing(viewer, [{ operation: "ALTER", resource: "cluster" }], async () => {
      const outcomes = await visible(viewer, await new ReassignAdmin(viewer.admin).elect(null));
      const failed = outcomes.filter(({ refusal }) => refusal !== null);
      return { elected: outcomes.length - failed.length, failed: failed.length, reason: failed[0]?.refusal ?? null };
    }),
  ),
];
