import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../../harness/kubernetes/shell.ts";
import { type Context, figuresOf } from "../context.ts";
import { isPodReady, nodeOf } from "../kube.ts";
import type { Load } from "../load.ts";

export const name = "lose a zone: a broker, the active operator and, for 10 s, the API server";

const OUTAGE_MS = 10_000;
/** From the API server being ready to an ack from every partition. */
const RESUME_MS_MAX = 5000;

/** Makes the API server unavailable. @returns a function that resolves when the API server is ready again. */
type Outage = () => Promise<() => Promise<void>>;

/** The node of the active operator, once that node has exactly one broker and no standby. */
function zoneToLose({ kube, cluster, operatorNamespace }: Context): Promise<string> {
  const find = async (): Promise<string | null> => {
    const operators = await kube.operatorPods(operatorNamespace);
    if (operators.length < 2 || !operators.every(isPodReady)) return null;
    const active = await kube.activeOperator(operatorNamespace);
    const node = nodeOf(active);
    const podsThere = [operators, await kube.brokerPods(cluster)].map((pods) =>
      pods.filter((pod) => nodeOf(pod) === node),
    );
    if (podsThere.every(({ length }) => length === 1)) return node;
    // Replacing a disk leaves two brokers on one node, and none on another.
    await kube.kubectl(["--namespace", operatorNamespace, "delete", "pod", active.metadata?.name ?? ""]);
    return null;
  };
  return until("the active operator shares its node with one broker", find, { limitMs: 180_000, stepMs: 1000 });
}

/** @returns the time from the end of the outage until every partition has acknowledged a record. */
async function loseZone(context: Context, load: Load, startOutage: Outage): Promise<number> {
  const node = await zoneToLose(context);
  await load.goesOn();
  const endOutage = await startOutage();
  let resumeMs: number;
  try {
    let stalledAt: readonly number[];
    try {
      await Promise.all([context.nodes.stop(node), sleep(OUTAGE_MS)]);
      stalledAt = load.ackedOf();
    } finally {
      await endOutage();
    }
    const readyAtMs = performance.now();
    const hasResumed = (): boolean => load.ackedOf().every((acked, partition) => acked > stalledAt[partition]!);
    await until("every partition accepts writes", hasResumed, { limitMs: 90_000, stepMs: 20 });
    resumeMs = Math.round(performance.now() - readyAtMs);
  } finally {
    await context.nodes.start(node);
  }
  await context.whole(load.target.topic, 240_000);
  return resumeMs;
}

/** The lost broker is in every ISR, so no write succeeds until the standby has taken over and fenced that broker. */
export async function run(context: Context): Promise<string> {
  const { nodes } = context;
  const kill: Outage = () => nodes.stopApiServer().then(() => () => nodes.startApiServer());
  let slowestMs = 0;
  const outcome = await context.underLoad(async (_topic, load) => {
    const silentMs = await loseZone(context, load, () => nodes.silenceApiServer());
    const killedMs = await loseZone(context, load, kill);
    slowestMs = Math.max(silentMs, killedMs);
    return `writes resumed ${silentMs} ms after a silent API server was back, ${killedMs} ms after a killed one`;
  });
  const result = `${outcome.told}; ${figuresOf(outcome)}`;
  if (slowestMs > RESUME_MS_MAX) throw new Error(`too slow: ${result}`);
  return result;
}
