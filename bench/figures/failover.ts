import { type Running, signal } from "../../test/harness/systems/system.ts";
import { failoverMs } from "../../test/harness/measurement/probe.ts";

/** The failover time in milliseconds after a signal to a leader that is not the active controller. */
export async function gapAfter(running: Running, name: NodeJS.Signals): Promise<number> {
  const controllerPid = await running.controllerPid();
  return failoverMs(running.brokers, "failover", (leaderIds) => {
    const leaders = leaderIds.flatMap((leaderId) => running.brokers.filter(({ id }) => id === leaderId));
    const leader = leaders.find(({ pid }) => pid !== controllerPid);
    if (leader === undefined) throw new Error("every partition is led by the controller's own process");
    signal(leader.pid, name);
  });
}
