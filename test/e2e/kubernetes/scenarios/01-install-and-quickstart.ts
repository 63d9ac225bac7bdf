import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import path from "node:path";
import type { V1Pod } from "@kubernetes/client-node";
import { parse, parseAllDocuments } from "yaml";
import { HarnessError, run as runToEnd, until } from "../../../harness/kubernetes/shell.ts";
import { type Context, figuresOf } from "../context.ts";
import { isPodReady, type Kube } from "../kube.ts";

export const name = "install and quickstart";

const quickstart = path.join(import.meta.dirname, "../../../../examples/quickstart.yaml");
const appPod = path.join(quickstart, "../pods/app.yaml");
const NAMESPACE = "quickstart";
const command = path.join(import.meta.dirname, "../../../../cli/main.ts");

/** The example of the tutorial, as a user applies it: then the Cluster of all later scenarios is used. */
export async function run(context: Context): Promise<string> {
  const { kube, cluster } = context;
  await kube.makeNamespace(NAMESPACE);
  const started = performance.now();
  await kube.kubectl(["--namespace", NAMESPACE, "apply", "--filename", quickstart]);
  const waits = ["--for=condition=Reconciled", "--timeout=120s"];
  await kube.kubectl(["--namespace", NAMESPACE, "wait", ...waits, "cluster/quickstart"]);
  const clusterReadyMs = performance.now() - started;
  await kube.kubectl(["--namespace", NAMESPACE, "wait", ...waits, "topic/cities"]);
  const names = parseAllDocuments(readFileSync(quickstart, "utf8")).map((document) => document.toJS().metadata.name);
  const pods = await kube.brokerPods({ namespace: NAMESPACE, name: names[0] });
  if (pods.filter(isPodReady).length !== 3) throw new Error("a Cluster is Ready whose three pods are not");
  await usedByCommand(kube.kubeconfigFile, `${NAMESPACE}/${names[0]}`);
  await usedByPod(kube, pods[0]?.spec?.containers[0]?.image ?? "");
  const columns = await kube.kubectl(["--namespace", NAMESPACE, "get", "clusters,topics,users"]);
  process.stdout.write(columns.replace(/^(?=.)/gm, "        "));
  await kube.core.deleteNamespace({ name: NAMESPACE });
  const outcome = await context.underLoad(async () => "");
  const ready = `apply to Ready ${(clusterReadyMs / 1000).toFixed(1)} s`;
  return `${ready}; then on ${cluster.name}: ${figuresOf(outcome)}`;
}

/** The manual's pod writes and reads with the Secret of the User `app`, and is rejected without it. */
async function usedByPod(kube: Kube, image: string): Promise<void> {
  const kubectl = (...args: string[]): Promise<string> => kube.kubectl(["--namespace", NAMESPACE, ...args]);
  const pod = parse(readFileSync(appPod, "utf8")) as V1Pod;
  pod.spec!.containers[0]!.image = image;
  await kube.apply({ ...pod, metadata: { ...pod.metadata, namespace: NAMESPACE } });
  await kubectl("wait", "--for=condition=Ready", "--timeout=120s", "pod/app");
  const tidemark = (...args: string[]): Promise<string> => kubectl("exec", "app", "--", "tidemark", ...args);
  await tidemark("produce", "cities", "/etc/kafka/provider", "--command-config", "/etc/kafka/client.properties");
  await assert.rejects(tidemark("consume", "cities", "--bootstrap", "quickstart-bootstrap:9092"), (error: Error) =>
    String(error.cause).includes("requires TLS"),
  );
  const hasRead = async (): Promise<boolean> => {
    const lines = (await kubectl("logs", "app")).split("\n");
    return lines.includes("from outside") && lines.includes("tidemark");
  };
  await until("the pod prints both records", hasRead, { limitMs: 60_000, stepMs: 250 });
}

/** `tidemark --cluster`, from outside of Kubernetes: through the API server to the brokers' pods. */
async function usedByCommand(kubeconfig: string, cluster: string): Promise<void> {
  const tidemark = (args: readonly string[], input = ""): Promise<string> => {
    const all = [command, ...args, "--cluster", cluster, "--kubeconfig", kubeconfig];
    return runToEnd(process.execPath, all, { input });
  };
  const topics = JSON.parse(await tidemark(["topics", "list", "--output", "json"])) as readonly { name: string }[];
  if (!topics.some(({ name: topic }) => topic === "cities")) throw new HarnessError("`topics list` shows no cities");
  await tidemark(["produce", "cities"], "from outside\n");
  const read = await tidemark(["consume", "cities"]);
  if (read !== "from outside\n") throw new HarnessError(`\`consume\` read ${JSON.stringify(read.slice(0, 100))}`);
}
