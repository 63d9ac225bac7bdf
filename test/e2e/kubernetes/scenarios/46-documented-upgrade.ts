import { readFileSync } from "node:fs";
import path from "node:path";
import { VERSION } from "#adapters/version.ts";
import { NEWEST_RELEASE } from "../../../harness/releases.ts";
import { root } from "../../../harness/root.ts";
import { importEverywhere } from "../cluster/cluster.ts";
import { run as runProgram } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { earlierChart } from "../earlier.ts";
import { CHART, changeVersions, stepToInstalled, WAIT } from "../version-changes.ts";

export const name = "the upgrade of docs/how-to/upgrading.md changes the image, and can be rolled back";

export const download = (): Promise<string> => runProgram("make", ["-C", root, "image"], { timeoutMs: 300_000 });

/** The options after release, chart and namespace in the page's `helm upgrade`. */
function documentedOptions(): string[] {
  const page = readFileSync(path.join(root, "docs/how-to/upgrading.md"), "utf8");
  const options = /^helm upgrade tidemark charts\/tidemark --namespace tidemark(.*)$/m.exec(page)?.[1];
  if (options === undefined) throw new Error("docs/how-to/upgrading.md has no helm upgrade command");
  return options.split(" ").filter((word) => word !== "");
}

/** Neither release sets an image tag: each runs the image that its own `make image` names. */
export async function run(context: Context): Promise<string> {
  const { release } = context;
  const { chart, tag } = await earlierChart(NEWEST_RELEASE);
  if (tag === VERSION) throw new Error(`${NEWEST_RELEASE} has this version too: make image would overwrite its image`);
  await importEverywhere(path.join(root, ".cache/tidemark-image.tar"));
  const values = ["--reset-values", "--set", "rbac.nodes=true"];
  return changeVersions(context, [
    { told: `to ${tag}`, args: ["upgrade", release, chart, ...values, ...WAIT], tag },
    { told: `to ${VERSION}`, args: ["upgrade", release, CHART, ...documentedOptions(), ...WAIT], tag: VERSION },
    { told: "rolled back", args: ["rollback", release, ...WAIT], tag },
    await stepToInstalled(context, "to this again"),
  ]);
}
