import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import path from "node:path";
import { VERSION } from "#adapters/version.ts";
import { customResource } from "../../../harness/custom-resource.ts";
import { NEWEST_RELEASE } from "../../../harness/releases.ts";
import { root } from "../../../harness/root.ts";
import { importEverywhere } from "../cluster/cluster.ts";
import { run as runProgram, until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import { earlierChart } from "../earlier.ts";
import { isPodReady } from "../kube.ts";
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

/** Created by the earlier release, whose default was Open. */
const UNSPECIFIED = { namespace: "upgraded", name: "unspecified" };

async function createWithoutSecurity({ kube }: Context): Promise<void> {
  await kube.makeNamespace(UNSPECIFIED.namespace);
  const spec = { replicas: 1, storage: { size: "1Gi", deletionPolicy: "Delete" } };
  await kube.apply(customResource("Cluster", UNSPECIFIED, spec));
  await kube.condition("Cluster", UNSPECIFIED, { type: "Reconciled" });
}

async function expectStillOpen(context: Context): Promise<void> {
  const { kube } = context;
  const isRolled = async (): Promise<boolean> => {
    const pod = await kube.brokerPod(UNSPECIFIED, 0);
    return isPodReady(pod) && pod.spec?.containers[0]?.image?.endsWith(`:${VERSION}`) === true;
  };
  await until(`the broker of ${UNSPECIFIED.name} runs ${VERSION}`, isRolled, { limitMs: 180_000, stepMs: 500 });
  const { status } = await kube.condition("Cluster", UNSPECIFIED, { type: "Reconciled" });
  assert.equal(status?.["security"], "Open");
  const spec = { replicationFactor: 1, config: {} };
  const { target, ackedOf } = await context.write(UNSPECIFIED, "anonymous", { spec });
  await context.check(target, ackedOf);
  await kube.core.deleteNamespace({ name: UNSPECIFIED.namespace });
}

/** Neither release sets an image tag: each runs the image that its own `make image` names. */
export async function run(context: Context): Promise<string> {
  const { release } = context;
  const { chart, tag } = await earlierChart(NEWEST_RELEASE);
  if (tag === VERSION) throw new Error(`${NEWEST_RELEASE} has this version too: make image would overwrite its image`);
  await importEverywhere(path.join(root, ".cache/tidemark-image.tar"));
  const values = ["--reset-values", "--set", "rbac.nodes=true"];
  return changeVersions(context, [
    {
      told: `to ${tag}`,
      args: ["upgrade", release, chart, ...values, ...WAIT],
      tag,
      after: () => createWithoutSecurity(context),
    },
    {
      told: `to ${VERSION}`,
      args: ["upgrade", release, CHART, ...documentedOptions(), ...WAIT],
      tag: VERSION,
      after: () => expectStillOpen(context),
    },
    { told: "rolled back", args: ["rollback", release, ...WAIT], tag },
    await stepToInstalled(context, "to this again"),
  ]);
}
