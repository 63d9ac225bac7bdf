import path from "node:path";
import { until } from "../../../harness/kubernetes/shell.ts";
import { type Context, figuresOf } from "../context.ts";
import { hasJava } from "../java-lanes.ts";
import { roll } from "../roll.ts";

export const name = "roll all brokers under a Java producer, which caches DNS for 30 s";
export { hasJava as download } from "../java-lanes.ts";

/** A stale address costs at least the JVM's negative cache or the client's connection timeout: 10 s each. */
const GAP_MS_MAX = 8000;

const chart = path.join(import.meta.dirname, "../../../../charts/tidemark");

/** `null` selects the default. */
async function setDnsCache(context: Context, seconds: number | null): Promise<void> {
  const value = `clientDnsCacheSeconds=${seconds}`;
  await context.helm(["upgrade", context.release, chart, "--reset-then-reuse-values", "--set", value, "--wait"]);
}

export async function run(context: Context): Promise<string> {
  if (!(await hasJava())) throw new Error("this scenario needs Java and Maven");
  await setDnsCache(context, null);
  try {
    const outcome = await context.underLoad(
      async (topic) => {
        await roll(context);
        const isBalanced = async (): Promise<boolean> =>
          (await context.partitions(topic)).every(({ leader, replicas }) => leader === replicas[0]);
        await until("the preferred leaders lead again", isBalanced, { limitMs: 90_000, stepMs: 1000 });
        return "";
      },
      { client: "java" },
    );
    if (outcome.gapMsMax > GAP_MS_MAX) throw new Error(`a partition stalled for ${Math.round(outcome.gapMsMax)} ms`);
    return figuresOf(outcome);
  } finally {
    await setDnsCache(context, 0);
  }
}
