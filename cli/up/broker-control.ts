import { sleep } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import type { ControllerStatus } from "#contract/controller-status.ts";
import { controllerStatus } from "../local/controller-client.ts";
import type { BrokerAction, TestCall, TestRequest, TestResponse } from "../local/test-cluster-messages.ts";
import { lineFor } from "../terminal/exit.ts";
import type { ClusterLinks } from "./registration.ts";
import type { SupervisedProcess } from "./supervised-process.ts";

const POLL_INTERVAL_MS = 25;
const TIMEOUT_MS = 60_000;

interface Broker {
  readonly process: SupervisedProcess;
  readonly incarnation: string | null;
}

export interface ControlledCluster extends ClusterLinks {
  /** By broker id. */
  readonly brokers: readonly Broker[];
}

const isRunning = (broker: Broker | undefined): boolean =>
  broker !== undefined && broker.process.pid !== null && !broker.process.isPaused;

/** Serves the requests of `startCluster`, with which a test makes brokers fail and recover. */
export function serveBrokerControl(cluster: ControlledCluster): void {
  // The test may have exited, so a failure to send is ignored.
  const respond = (response: TestResponse): void => void process.send?.(response, undefined, {}, () => {});
  process.on("message", ({ id, call }: TestRequest) => {
    execute(cluster, call).then(
      (broker) => respond({ id, broker }),
      (error: unknown) => respond({ id, error: lineFor(error) }),
    );
  });
}

async function execute(cluster: ControlledCluster, call: TestCall): Promise<number> {
  if (call.action === "findLeader") return findLeader(cluster, call);
  if (!Number.isInteger(call.broker) || cluster.brokers[call.broker] === undefined) {
    const range = `0 to ${cluster.brokers.length - 1}`;
    throw new TidemarkError("BAD_INPUT", `the broker id must be from ${range}, not ${JSON.stringify(call.broker)}`);
  }
  await act(cluster, call.action, call.broker);
  return call.broker;
}

async function act(cluster: ControlledCluster, action: BrokerAction, id: number): Promise<void> {
  const supervised = cluster.brokers[id]!.process;
  if (action === "pause" || action === "resume") {
    if (process.platform === "win32") throw new TidemarkError("REFUSED", "Windows cannot pause a broker");
    if (supervised.pid === null) throw new TidemarkError("REFUSED", `broker ${id} is down; call restartBroker first`);
    if (action === "pause") return supervised.pause();
    supervised.resume();
    return whenInSync(cluster, id);
  }
  if (action === "kill") supervised.kill();
  await supervised.stop(TIMEOUT_MS);
  if (action !== "restart") return;
  throwIfStopping(cluster);
  await supervised.startAfterStop();
  return whenInSync(cluster, id);
}

/** Waits for the ISRs too: a test that stops the next broker too early would take partitions offline. */
async function whenInSync(cluster: ControlledCluster, id: number): Promise<void> {
  const broker = cluster.brokers[id]!;
  await poll(cluster, `broker ${id} is not in sync`, ({ brokers, partitions }) => {
    if (!isRunning(broker)) throw new TidemarkError("REFUSED", `broker ${id} stopped before it was in sync`);
    const row = brokers.find((one) => one.id === id);
    if (row === undefined || row.isFenced || row.incarnation !== broker.incarnation) return null;
    // The controller keeps a demoted broker out of the ISRs.
    if (row.demotion !== undefined) return id;
    const own = partitions.filter(({ replicas }) => replicas.includes(row.id));
    const isCatchingUp = own.some(({ leader, isr, replicas }) => {
      // An election may have to wait for another replica, which only the test can restart.
      const canJoin = leader >= 0 || replicas.every((replica) => isRunning(cluster.brokers[replica]));
      return canJoin && !isr.includes(row.id);
    });
    return isCatchingUp ? null : id;
  });
}

function findLeader(cluster: ControlledCluster, wanted: { topic: string; partition: number }): Promise<number> {
  const { topic, partition } = wanted;
  const problem = `partition ${topic}-${partition} has no leader`;
  return poll(cluster, problem, ({ topics, partitions }) => {
    const topicId = topics.find(({ name }) => name === topic)?.topicId;
    if (topicId === undefined) throw new TidemarkError("BAD_INPUT", `topic ${topic} does not exist`);
    const row = partitions.find((one) => one.topicId === topicId && one.partition === partition);
    if (row === undefined) throw new TidemarkError("BAD_INPUT", `topic ${topic} has no partition ${partition}`);
    if (!row.replicas.some((id) => isRunning(cluster.brokers[id]))) {
      throw new TidemarkError("REFUSED", `${problem}: all its replicas are down or paused`);
    }
    // The controller names a failed leader until it detects the failure.
    return isRunning(cluster.brokers[row.leader]) ? row.leader : null;
  });
}

/** Reads the controller's status until `find` returns a broker id. `problem` describes a timeout. */
async function poll(
  cluster: ControlledCluster,
  problem: string,
  find: (status: ControllerStatus) => number | null,
): Promise<number> {
  const deadlineMs = cluster.clock.monotonic() + TIMEOUT_MS;
  while (cluster.clock.monotonic() < deadlineMs) {
    const status = await controllerStatus(cluster.controller());
    throwIfStopping(cluster);
    const found = status === null ? null : find(status);
    if (found !== null) return found;
    await sleep(cluster.clock, POLL_INTERVAL_MS);
  }
  throw new TidemarkError("REFUSED", `${problem} after ${TIMEOUT_MS / 1000} s`);
}

function throwIfStopping(cluster: ControlledCluster): void {
  if (cluster.isStopping()) throw new TidemarkError("REFUSED", "the cluster has stopped");
}
