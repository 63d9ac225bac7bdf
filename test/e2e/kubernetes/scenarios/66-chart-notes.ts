import assert from "node:assert/strict";
import { run as runProgram } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";

export const name = "the commands of the chart's notes work as they are printed";

export async function run(context: Context): Promise<string> {
  const { kube, operatorNamespace } = context;
  const notes = await context.helm(["get", "notes", context.release]);
  const trial = notes.slice(notes.indexOf("kubectl apply"), notes.indexOf("To check the installation"));
  const script = trial.replace(/^Clients .*$/m, "");
  const options = { environment: { KUBECONFIG: kube.kubeconfigFile }, timeoutMs: 400_000 };
  const kubectl = (...args: string[]): Promise<string> => kube.kubectl(["--namespace", operatorNamespace, ...args]);
  try {
    assert.match(await runProgram("bash", ["--norc", "-euo", "pipefail", "-c", script], options), /\nhello\n$/);
    await kube.condition("Cluster", { namespace: operatorNamespace, name: "my-log" }, { type: "Secured" });
  } finally {
    const created = ["pod/my-app", "user.tidemark.dev/my-app", "topic.tidemark.dev/events", "tmc/my-log"];
    await kubectl("delete", "--ignore-not-found", ...created);
    await kubectl("delete", "pvc,metadatashards,secrets", "--selector=tidemark.dev/cluster=my-log");
  }
  return "a pod wrote and read a record on a Secure cluster";
}
