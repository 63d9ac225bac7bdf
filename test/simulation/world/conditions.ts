import type { Conditions } from "../oracle/demotion-elections.ts";
import type { BrokerSlot, ControllerSlot } from "./hosts.ts";
import type { SimulatedNetwork } from "./network.ts";

interface World {
  readonly brokers: readonly BrokerSlot[];
  readonly network: SimulatedNetwork;
  readonly activeController: ControllerSlot;
}

/** The faults that are in effect now, for the oracle. */
export function conditionsOf(cluster: World): Conditions {
  const { brokers, network } = cluster;
  const isCut = (one: { host: number }, other: { host: number }): boolean =>
    network.isCut(one.host, other.host) || network.isCut(other.host, one.host);
  return {
    stalledMs(broker) {
      const life = brokers[broker]?.life;
      return Math.max(life?.process.pausedUs ?? 0, life?.disk.oldestOperationUs ?? 0) / 1000;
    },
    isBlocked(link) {
      const [leader, follower, controller] = [brokers[link.leader], brokers[link.follower], cluster.activeController];
      if (leader === undefined || follower === undefined) return true;
      const areRunning = [leader, follower, controller].every(({ life }) => life?.process.state === "running");
      return !areRunning || isCut(leader, follower) || isCut(leader, controller);
    },
    isRateLimited: ({ leader, follower }) =>
      Number.isFinite(network.bytesPerSecond(brokers[leader]!.host, brokers[follower]?.host)),
  };
}
