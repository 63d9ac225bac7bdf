import type { V1Pod } from "@kubernetes/client-node";
import { inNode } from "./cluster/docker.ts";
import { type Kube, nodeOf } from "./kube.ts";

interface NodeSummary {
  readonly pods: readonly {
    readonly podRef: { readonly uid: string };
    readonly containers?: readonly { readonly memory?: { readonly workingSetBytes?: number } }[];
  }[];
}

/** Signals the process of a pod's first container through the node's containerd, so it needs no API server. */
async function signal(pod: V1Pod, name: "SIGKILL" | "SIGSTOP" | "SIGCONT"): Promise<void> {
  const id = pod.status?.containerStatuses?.[0]?.containerID?.replace("containerd://", "");
  if (id === undefined) throw new Error(`pod ${pod.metadata?.name} has no container`);
  await inNode(nodeOf(pod), ["ctr", "--namespace=k8s.io", "tasks", "kill", `--signal=${name}`, id]);
}

export const killContainer = (pod: V1Pod): Promise<void> => signal(pod, "SIGKILL");

/** @returns a function that resumes the process. */
export async function freezeContainer(pod: V1Pod): Promise<() => Promise<void>> {
  await signal(pod, "SIGSTOP");
  return () => signal(pod, "SIGCONT");
}

/** The working set of a pod's first container in bytes, as the kubelet reports it. */
export async function memoryOf(kube: Kube, pod: V1Pod): Promise<number> {
  const summary = await kube.kubectl(["get", `--raw=/api/v1/nodes/${nodeOf(pod)}/proxy/stats/summary`]);
  const stats = (JSON.parse(summary) as NodeSummary).pods.find(({ podRef }) => podRef.uid === pod.metadata?.uid);
  const bytes = stats?.containers?.[0]?.memory?.workingSetBytes;
  if (!bytes) throw new Error(`the kubelet reports no memory usage of pod ${pod.metadata?.name}`);
  return bytes;
}
