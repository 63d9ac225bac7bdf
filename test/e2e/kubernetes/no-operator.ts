import path from "node:path";
import type { V1Pod } from "@kubernetes/client-node";
import { run, until } from "../../harness/kubernetes/shell.ts";
import type { Context } from "./context.ts";

const COMMAND = path.join(import.meta.dirname, "../../../cli/main.ts");

/** The value of a metric on each of these pods. */
function scrape(pods: readonly V1Pod[], { port, metric }: { port: number; metric: string }): Promise<number[]> {
  const valueOf = async ({ metadata, status }: V1Pod): Promise<number> => {
    const response = await fetch(`http://${status?.podIP}:${port}/metrics`, { signal: AbortSignal.timeout(3000) });
    const value = new RegExp(`^${metric}(?:\\{[^}]*\\})? (\\S+)$`, "m").exec(await response.text())?.[1];
    if (value === undefined) throw new Error(`pod ${metadata?.name} has no metric ${metric}`);
    return Number(value);
  };
  return Promise.all(pods.map(valueOf));
}

/** Waits for the series that TidemarkOperatorInactive and TidemarkControllerMissing read. */
async function alertInputsAre(context: Context, expected: { operators: number[]; brokers: number[] }): Promise<void> {
  const { kube, cluster, operatorNamespace } = context;
  const areExpected = async (): Promise<boolean> => {
    const [operatorPods, brokerPods] = [await kube.operatorPods(operatorNamespace), await kube.brokerPods(cluster)];
    const operators = await scrape(operatorPods, { port: 8080, metric: "leader_election_master_status" });
    operators.sort((a, b) => a - b);
    const brokers = await scrape(brokerPods, { port: 8081, metric: "tidemark_has_controller" });
    if (operators.join() === expected.operators.join() && brokers.join() === expected.brokers.join()) return true;
    throw new Error(`they are ${JSON.stringify({ operators, brokers })}`);
  };
  await until(`the inputs of the alerts are ${JSON.stringify(expected)}`, areExpected, { stepMs: 250 });
}

/**
 * Removes every operator pod for a moment. Metrics must show that, and the command line must still report
 * `topic`, whose replicas are in sync. Scenario 26 evaluates the alerts themselves, with Prometheus.
 */
export async function checkWithoutOperator(context: Context, topic: string): Promise<void> {
  const { kube, cluster, operatorNamespace } = context;
  await context.scaleOperator(0);
  try {
    await alertInputsAre(context, { operators: [], brokers: [0, 0, 0] });
    const target = ["--cluster", `${cluster.namespace}/${cluster.name}`, "--kubeconfig", kube.kubeconfigFile];
    const listed = await run(process.execPath, [COMMAND, "topics", "list", "--output", "json", ...target]);
    const state = (JSON.parse(listed) as { name: string; state: string }[]).find(({ name }) => name === topic)?.state;
    if (state !== "healthy") throw new Error(`without an operator, \`topics list\` shows ${topic} as ${state}`);
  } finally {
    await context.scaleOperator(2);
  }
  await alertInputsAre(context, { operators: [0, 1], brokers: [1, 1, 1] });
  const holder = await kube.leaseHolder(operatorNamespace);
  const active = (await kube.activeOperator(operatorNamespace)).metadata?.name;
  if (!holder.startsWith(`${active}_`)) throw new Error(`the Lease's holder ${holder} does not name pod ${active}`);
}
