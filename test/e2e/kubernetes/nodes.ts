import type { V1Pod } from "@kubernetes/client-node";
import { importImage } from "./cluster/cluster.ts";
import { docker, inNode } from "./cluster/docker.ts";
import { CLUSTER_LABEL, CONTROL_PLANE, imageFile, type NodePlace } from "../../harness/kubernetes/settings.ts";
import { until } from "../../harness/kubernetes/shell.ts";
import { type Kube, nodeOf } from "./kube.ts";

/* A node of kind is a container with the Node's name. Everything here works on kind's official node image too. */

const ROLE = "io.x-k8s.kind.role";
const API_SERVER_MANIFEST = "/etc/kubernetes/manifests/kube-apiserver.yaml";
const DISABLED_MANIFEST = "/etc/kubernetes/kube-apiserver.yaml.disabled";
/** The `mangle` table sees the packets of the node and of its pods. */
const DROP_RULES = ["PREROUTING --in-interface eth0", "POSTROUTING --out-interface eth0"];

const inspect = async (node: string, format: string): Promise<string> =>
  (await docker(["container", "inspect", `--format=${format}`, node])).trim();

export const addressOf = (node: string): Promise<string> =>
  inspect(node, "{{.NetworkSettings.Networks.kind.IPAddress}}");

export const nodeImage = (): Promise<string> => inspect(CONTROL_PLANE, "{{.Image}}");

export async function runningNodes(): Promise<string[]> {
  const names = await docker([
    "ps",
    `--filter=label=${CLUSTER_LABEL}`,
    `--filter=label=${ROLE}`,
    "--format={{.Names}}",
  ]);
  return names.split("\n").filter(Boolean);
}

async function dropPackets(node: string, rules: readonly string[]): Promise<() => Promise<void>> {
  const change = async (action: string): Promise<void> => {
    const commands = rules.map((rule) => `iptables --wait --table mangle ${action} ${rule} --jump DROP`);
    await inNode(node, ["sh", "-ec", commands.join("\n")]);
  };
  await change("--insert");
  return () => change("--delete");
}

/** The faults of machines, which no client of the Kubernetes API can cause. */
export class Nodes {
  readonly #kube: Kube;

  constructor(kube: Kube) {
    this.#kube = kube;
  }

  /** Drops every packet to and from the node. @returns a function that ends the partition. */
  partition(node: string): Promise<() => Promise<void>> {
    return dropPackets(node, DROP_RULES);
  }

  /** Drops only the packets between the pod and its peers. @returns a function that restores the links. */
  cutLinks(pod: V1Pod, peers: readonly V1Pod[]): Promise<() => Promise<void>> {
    const [own, others] = [pod.status?.podIP, peers.map(({ status }) => status?.podIP).join()];
    return dropPackets(nodeOf(pod), [
      `PREROUTING --source ${own} --destination ${others}`,
      `PREROUTING --source ${others} --destination ${own}`,
    ]);
  }

  /** Freezes every process of the node. Its kernel still accepts connections. @returns a function that resumes it. */
  async pause(node: string): Promise<() => Promise<void>> {
    await docker(["pause", node]);
    return async () => {
      await docker(["unpause", node]);
    };
  }

  /** A power failure. The partition comes first, because killed processes would reset their connections. */
  async stop(node: string): Promise<void> {
    await this.partition(node);
    await docker(["kill", node]);
  }

  /** Boots a stopped node, with its images and volumes, and waits until its kubelet runs. */
  async start(node: string): Promise<void> {
    await docker(["start", node]);
    await until(`the kubelet of ${node} runs`, () => isActive(node, "kubelet"));
  }

  /** Starts a worker that has the checkout's image. kind itself cannot add a node to a cluster. */
  async add({ name: node, zone }: NodePlace): Promise<void> {
    await docker([
      ...["run", "--detach", "--tty", `--name=${node}`, `--hostname=${node}`, "--network=kind", "--privileged"],
      ...[
        "--cgroupns=private",
        "--tmpfs=/tmp",
        "--tmpfs=/run",
        "--volume=/var",
        "--volume=/lib/modules:/lib/modules:ro",
      ],
      ...[`--label=${CLUSTER_LABEL}`, `--label=${ROLE}=worker`, await nodeImage()],
    ]);
    await until(`containerd of ${node} runs`, () => isActive(node, "containerd"));
    await importImage(node, imageFile);
    const input = JSON.stringify(await joinConfiguration(node, zone));
    await inNode(node, ["sh", "-c", "cat > /kind/kubeadm.conf"], { input });
    await inNode(node, ["kubeadm", "join", "--config=/kind/kubeadm.conf", "--skip-phases=preflight"]);
  }

  /** Removes the machine, its volumes and its Node, if they exist. */
  async delete(node: string): Promise<void> {
    await docker(["rm", "--force", "--volumes", node]);
    await this.#kube.kubectl(["delete", "node", node, "--ignore-not-found"]);
  }

  /** Drops the packets of other machines to the API server, so requests hang. @returns a function that ends this. */
  silenceApiServer(): Promise<() => Promise<void>> {
    return dropPackets(CONTROL_PLANE, ["PREROUTING --in-interface eth0 --protocol tcp --destination-port 6443"]);
  }

  /** Kills the API server, and keeps the kubelet from restarting it. */
  async stopApiServer(): Promise<void> {
    const [pod] = await this.#kube.pods("kube-system", "component=kube-apiserver");
    const id = pod?.status?.containerStatuses?.[0]?.containerID?.replace("containerd://", "") ?? "";
    // The kill comes first. On the kubelet's SIGTERM, the API server would remove itself from the Service `kubernetes`,
    // and pods could not reach its successor until kube-proxy's backoff has ended.
    const script = 'ctr --namespace=k8s.io tasks kill --signal=SIGKILL "$3" && mv "$1" "$2"';
    await inNode(CONTROL_PLANE, ["sh", "-c", script, "sh", API_SERVER_MANIFEST, DISABLED_MANIFEST, id]);
  }

  /** Returns when the API server is ready. */
  async startApiServer(): Promise<void> {
    await inNode(CONTROL_PLANE, ["mv", DISABLED_MANIFEST, API_SERVER_MANIFEST]);
    const isReady = async (): Promise<boolean> => (await this.#kube.kubectl(["get", "--raw=/readyz"])) === "ok";
    await until("the API server is ready", isReady, { limitMs: 90_000 });
  }
}

const isActive = async (node: string, unit: string): Promise<boolean> =>
  (await inNode(node, ["systemctl", "is-active", unit])).trim() === "active";

async function joinConfiguration(node: string, zone: string): Promise<object> {
  const token = (await inNode(CONTROL_PLANE, ["kubeadm", "token", "create", "--ttl=10m"])).trim();
  const kubeletExtraArgs = [
    { name: "node-ip", value: await addressOf(node) },
    { name: "node-labels", value: `topology.kubernetes.io/zone=${zone}` },
  ];
  const apiServerEndpoint = `${CONTROL_PLANE}:6443`;
  return {
    apiVersion: "kubeadm.k8s.io/v1beta4",
    kind: "JoinConfiguration",
    discovery: { bootstrapToken: { apiServerEndpoint, token, unsafeSkipCAVerification: true } },
    nodeRegistration: { criSocket: "unix:///run/containerd/containerd.sock", kubeletExtraArgs },
  };
}
