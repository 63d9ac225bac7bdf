import type { BrokerId } from "#base/ids.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { ask } from "./ask.ts";
import type { Broker } from "./requests.ts";
import { until, withConnection } from "../systems/system.ts";

/** The group's coordinator, once there is one. */
export const coordinatorOf = (brokers: readonly Broker[], group: string): Promise<Broker> =>
  until(
    `a coordinator of ${group}`,
    () =>
      withConnection(brokers[0] as Broker, async (connection) => {
        const found = await ask(connection, findCoordinator, 1, { key: group, coordinatorKeys: [] });
        return brokers.find(({ id }) => (id as BrokerId) === found.nodeId);
      }),
    { limitMs: 60_000 },
  );
