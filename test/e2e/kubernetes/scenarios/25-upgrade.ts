import type { Context } from "../context.ts";
import { EARLIER_REVISION, earlierChart } from "../earlier.ts";
import { changeVersions, stepToInstalled, WAIT } from "../version-changes.ts";

export const name = "upgrade the chart from the oldest release, and roll back";

export async function run(context: Context): Promise<string> {
  const { release } = context;
  const { chart, tag } = await earlierChart();
  const values = ["--reset-values", "--set", `image.tag=${tag},rbac.nodes=true`];
  return changeVersions(context, [
    { told: `to ${EARLIER_REVISION}`, args: ["upgrade", release, chart, ...values, ...WAIT], tag },
    await stepToInstalled(context, "to this"),
    { told: "rolled back", args: ["rollback", release, ...WAIT], tag },
    await stepToInstalled(context, "to this again"),
  ]);
}
