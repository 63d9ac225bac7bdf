import { nodeClock } from "#adapters/node-clock.ts";
import { object } from "#base/shape.ts";
import { query, type Route, stream, type Viewer } from "../route.ts";
import { LiveCluster } from "./live-cluster.ts";
import { sampledHistoryOf } from "./sampling.ts";

const createLiveCluster = ({ access, console }: Viewer): LiveCluster =>
  new LiveCluster({ access, sampled: sampledHistoryOf(console), clock: nodeClock, logger: console.options.logger });

export const liveRoutes: readonly Route[] = [
  stream("live.follow", object({}), (_, { viewer, send, signal }) =>
    viewer.instance(createLiveCluster).follow(send, signal),
  ),
  query("live.refresh", object({}), async (_, { viewer }) => ({
    revision: await viewer.instance(createLiveCluster).refresh(),
  })),
];
