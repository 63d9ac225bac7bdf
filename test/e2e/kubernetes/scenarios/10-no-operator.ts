import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../../harness/kubernetes/shell.ts";
import { type Context, figuresOf } from "../context.ts";
import { mayBeEvicted } from "../eviction.ts";

export const name = "no operator for two minutes";

const AWAY_MS = 120_000;
const GAP_MS_MAX = 1000;

/** Whether `kubectl get` shows a heartbeat younger than two minutes. It prints such ages in seconds alone. */
async function isStatusFresh({ kube, cluster }: Context): Promise<boolean> {
  const table = await kube.kubectl(["--namespace", cluster.namespace, "get", `tmc/${cluster.name}`]);
  const [heading, age = ""] = table
    .trim()
    .split("\n")
    .map((line) => line.trim().split(/ +/).at(-2));
  if (heading !== "HEARTBEAT" || !/^\d/.test(age)) throw new Error(`kubectl get shows no heartbeat:\n${table}`);
  return /^\d+s$/.test(age);
}

/** Without an operator, writes continue, evictions are rejected, and the status shows its age. */
export async function run(context: Context): Promise<string> {
  const pod = await context.kube.brokerPod(context.cluster, 0);
  const untilEvictable = () =>
    until("a broker may be evicted", () => mayBeEvicted(context, pod), { limitMs: 60_000, stepMs: 500 });
  await untilEvictable();
  const outcome = await context.underLoad(async (_topic, load) => {
    await context.scaleOperator(0);
    try {
      load.forgetGaps();
      await sleep(AWAY_MS);
      await load.goesOn();
      if (load.gapMs() > GAP_MS_MAX) throw new Error(`a partition was silent for ${Math.round(load.gapMs())} ms`);
      if (await mayBeEvicted(context, pod)) throw new Error("a broker may be evicted without an operator");
      if (await isStatusFresh(context)) throw new Error("the status looks fresh without an operator");
    } finally {
      await context.scaleOperator(2);
    }
    return "";
  });
  await until("the status is fresh", () => isStatusFresh(context), { limitMs: 60_000, stepMs: 500 });
  await untilEvictable();
  return figuresOf(outcome);
}
