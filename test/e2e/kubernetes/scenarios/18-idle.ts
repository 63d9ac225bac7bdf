import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { V1Pod } from "@kubernetes/client-node";
import { writesOf } from "../audit.ts";
import { until } from "../../../harness/kubernetes/shell.ts";
import { memoryOf } from "../containers.ts";
import type { Context } from "../context.ts";
import { OPERATOR_NAME, type Resource } from "../kube.ts";

export const name = "five idle minutes";

const IDLE_MS = 300_000;
const HEARTBEAT_MS = 60_000;
const STATUS_WRITE = "patch clusters/status";
const MEBIBYTE = 1024 * 1024;
const OPERATOR_MEBIBYTES_MAX = 160;
const BROKER_MEBIBYTES_MAX = 128;

async function statusesWithoutHeartbeat(kube: Context["kube"]): Promise<object[]> {
  const listed = await kube.kubectl(["get", "tmc", "--all-namespaces", "--output=json"]);
  return (JSON.parse(listed) as { items: Resource[] }).items.map(({ status }) => ({
    ...status,
    lastHeartbeatTime: null,
  }));
}

/** An idle operator writes only the Lease and the Clusters' heartbeats. Also checks the memory of idle pods. */
export async function run({ kube, cluster, operatorNamespace }: Context): Promise<string> {
  // The operator still writes for the Clusters of an earlier scenario while their namespace is being deleted.
  const noneTerminates = async (): Promise<boolean> =>
    (await kube.core.listNamespace()).items.every(({ status }) => status?.phase !== "Terminating");
  await until("no namespace is terminating", noneTerminates, { limitMs: 180_000, stepMs: 500 });
  const statuses = await statusesWithoutHeartbeat(kube);
  const from = new Date();
  await sleep(IDLE_MS);
  const writes = await writesOf(`system:serviceaccount:${operatorNamespace}:${OPERATOR_NAME}`, { from });
  const others = [...writes].filter(([what]) => !what.endsWith(" leases") && what !== STATUS_WRITE);
  if (others.length > 0) throw new Error(`writes with nothing to do: ${others.join("; ")}`);
  const heartbeats = writes.get(STATUS_WRITE) ?? 0;
  if (heartbeats === 0 || heartbeats > (statuses.length * IDLE_MS) / HEARTBEAT_MS) {
    throw new Error(`${heartbeats} status writes for ${statuses.length} idle Clusters`);
  }
  if (!isDeepStrictEqual(await statusesWithoutHeartbeat(kube), statuses)) throw new Error("an idle status has changed");
  const inMebibytes = (pods: readonly V1Pod[]): Promise<number[]> =>
    Promise.all(pods.map(async (pod) => Math.round((await memoryOf(kube, pod)) / MEBIBYTE)));
  const operators = await inMebibytes(await kube.operatorPods(operatorNamespace));
  const brokers = await inMebibytes(await kube.brokerPods(cluster));
  const isTooMuch =
    operators.some((size) => size > OPERATOR_MEBIBYTES_MAX) || brokers.some((size) => size > BROKER_MEBIBYTES_MAX);
  const told = `operators ${operators.join(", ")} MiB, brokers ${brokers.join(", ")} MiB`;
  if (isTooMuch) throw new Error(`${told}: more than ${OPERATOR_MEBIBYTES_MAX} and ${BROKER_MEBIBYTES_MAX}`);
  const renewals = [...writes.values()].reduce((sum, count) => sum + count, 0) - heartbeats;
  return `no writes but ${renewals} of the Lease and ${heartbeats} heartbeats; ${told}`;
}
