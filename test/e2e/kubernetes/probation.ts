import type { Context } from "./context.ts";

/** Null restores the default. */
export async function setProbation(context: Context, probationMs: number | null): Promise<void> {
  const { kube, cluster } = context;
  const config = { "broker.demotion.probation.ms": probationMs };
  await context.patch(`cluster/${cluster.name}`, cluster.namespace, { spec: { config } });
  await kube.condition("Cluster", cluster, { type: "ConfigApplied" });
}

/**
 * A broker that returns from a freeze or a partition is demoted, and each relapse doubles its probation. Scenarios
 * share one Cluster, so with the default they would wait for many minutes.
 */
export async function withShortProbation<Result>(context: Context, act: () => Promise<Result>): Promise<Result> {
  await setProbation(context, 5000);
  try {
    return await act();
  } finally {
    await setProbation(context, null);
  }
}
