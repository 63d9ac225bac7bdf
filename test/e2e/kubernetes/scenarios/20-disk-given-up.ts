import { type Context, figuresOf } from "../context.ts";
import { replaceLostDisk } from "../lost-disk.ts";

export const name = "give a lost node's disk up";

/** The node never comes back: a person says so, and the broker comes up elsewhere, empty, as a new replica. */
export async function run(context: Context): Promise<string> {
  const outcome = await context.underLoad(async (topic, load) => {
    const broker = await context.leaderOf(topic);
    load.forgetGaps();
    const lost = await replaceLostDisk(context, { cluster: context.cluster, broker }, () => context.whole(topic));
    return `broker ${broker} left ${lost} for another node`;
  });
  return `${outcome.told}; ${figuresOf(outcome)}`;
}
