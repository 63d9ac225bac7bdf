import { freezeContainer } from "../containers.ts";
import { type Context, figuresOf } from "../context.ts";
import { withShortProbation } from "../probation.ts";

export const name = "freeze a leader, then let it go on";

/** The session's timeout, a second for the rest, and one in which this client waits before it asks another. */
const GAP_MS_MAX = 6000;

/** A frozen broker refuses no connections, so only its session timeout detects it. It resumes as a follower. */
async function freezeLeader(context: Context): Promise<string> {
  const { kube, cluster } = context;
  const outcome = await context.underLoad(async (topic, load) => {
    const frozen = await kube.brokerPod(cluster, await context.leaderOf(topic));
    load.forgetGaps();
    const goOn = await freezeContainer(frozen);
    try {
      await load.goesOn();
      if (load.gapMs() > GAP_MS_MAX) throw new Error(`a partition was silent for ${Math.round(load.gapMs())} ms`);
    } finally {
      await goOn();
    }
    return "";
  });
  return figuresOf(outcome);
}

export const run = (context: Context): Promise<string> => withShortProbation(context, () => freezeLeader(context));
