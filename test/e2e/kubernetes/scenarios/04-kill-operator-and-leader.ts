import { killContainer } from "../containers.ts";
import { type Context, figuresOf } from "../context.ts";
import { checkWithoutOperator } from "../no-operator.ts";

export const name = "kill operator and leader together, then remove every operator pod";
export { hasJava as download } from "../java-lanes.ts";

const GAP_MS_MAX = 8000;

/** Nobody is left to elect anyone until another operator has taken over. */
export async function run(context: Context): Promise<string> {
  const { kube, cluster, operatorNamespace } = context;
  const outcome = await context.underLoad(
    async (topic, load) => {
      const active = await kube.activeOperator(operatorNamespace);
      const leader = await kube.brokerPod(cluster, await context.leaderOf(topic));
      load.forgetGaps();
      await Promise.all([killContainer(active), killContainer(leader)]);
      await load.goesOn();
      const gapMs = load.gapMs();
      if (gapMs > GAP_MS_MAX) throw new Error(`a partition was silent for ${Math.round(gapMs)} ms`);
      await context.whole(topic);
      await checkWithoutOperator(context, topic);
      return "";
    },
    { client: "java" },
  );
  return `${outcome.client}: ${figuresOf(outcome)}`;
}
