import { type Running, signal } from "../systems/system.ts";
import { failoverMs, untilInSync } from "../workloads/probe.ts";

/** Signals a leader that is not the active controller, so that only a broker fails. */
async function gapAfter(running: Running, topic: string, name: NodeJS.Signals): Promise<number> {
  const controllerPid = await running.controllerPid();
  return failoverMs(running.brokers, topic, (leaderIds) => {
    const leaders = leaderIds.flatMap((leaderId) => running.brokers.filter(({ id }) => id === leaderId));
    const leader = leaders.find(({ pid }) => pid !== controllerPid);
    if (leader === undefined) throw new Error("every partition is led by the controller's own process");
    signal(leader.pid, name);
  });
}

/** The failover time after kill -9 of a leader, in milliseconds. The cluster has one broker less afterwards. */
export const gapAfterKill = (running: Running): Promise<number> => gapAfter(running, "killed", "SIGKILL");

/** The failover time after SIGSTOP of a leader, in milliseconds. Resolves once that broker is in sync again. */
export async function gapAfterPause(running: Running): Promise<number> {
  const gapMs = await gapAfter(running, "paused", "SIGSTOP").finally(() => {
    for (const { pid } of running.brokers) signal(pid, "SIGCONT");
  });
  await untilInSync(running.brokers, "paused");
  return gapMs;
}
