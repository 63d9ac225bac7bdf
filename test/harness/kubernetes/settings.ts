import { homedir, tmpdir } from "node:os";
import path from "node:path";

/** Where programs stay between runs and checkouts: building them takes minutes, so it is done once a machine. */
export const cacheFolder = process.env["TIDEMARK_CACHE"] ?? path.join(homedir(), ".cache", "tidemark");
/** All that a running cluster keeps: kubeconfig, logs and, if it has one, its own Docker Engine. */
export const stateFolder = path.resolve(process.env["TIDEMARK_KUBE_STATE"] ?? path.join(tmpdir(), "tm-kube"));

/** The image of the checkout, as the scenarios built it last. */
export const imageFile = path.join(stateFolder, "tidemark.tar");
export const kubeconfigFile = path.join(stateFolder, "admin.kubeconfig");
export const auditLogFile = path.join(stateFolder, "logs", "audit.log");

export const CLUSTER_NAME = "tidemark-e2e";
/** Docker's label on every container of the cluster. */
export const CLUSTER_LABEL = `io.x-k8s.kind.cluster=${CLUSTER_NAME}`;
/** The last minor version whose kubelet runs on cgroup v1 by default, and on Debian 12's containerd. */
export const KUBERNETES_VERSION = "1.34.3";
export const KIND_VERSION = "0.31.0";

/** The next three are kind's defaults. */
export const POD_RANGE = "10.244.0.0/16";
export const SERVICE_RANGE = "10.96.0.0/16";
export const DNS_ADDRESS = "10.96.0.10";
/** Outside the pods' range, so that pods too reach it through their gateway, where kube-proxy sees it. */
export const LOAD_BALANCER_RANGE = "10.89.0.0/24";
/** The path of {@link auditLogFile} in the control-plane node. */
export const AUDIT_LOG = "/var/log/audit/audit.log";

export interface NodePlace {
  /** The name of both the Node and its container. */
  readonly name: string;
  readonly zone: string;
}

const placeOf = (number: number): NodePlace => ({
  name: `${CLUSTER_NAME}-worker${number === 1 ? "" : number}`,
  zone: `zone-${number}`,
});

/** Runs the API server and DNS but no workload, so that every other node can be stopped. */
export const CONTROL_PLANE = `${CLUSTER_NAME}-control-plane`;
export const nodes: readonly NodePlace[] = [1, 2, 3].map(placeOf);
/** Runs only while a scenario needs a new node. */
export const spareNode: NodePlace = placeOf(4);
export const secondSpareNode: NodePlace = placeOf(5);
