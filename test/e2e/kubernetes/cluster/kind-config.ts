/* The cluster's configuration for kind. It does not depend on the node image. */
import { writeFileSync } from "node:fs";
import path from "node:path";
import { AUDIT_LOG, auditLogFile, CLUSTER_NAME, nodes, stateFolder } from "../../../harness/kubernetes/settings.ts";

const AUDIT_POLICY = "/etc/audit-policy.json";

/** Writes only, without their bodies: enough to count what a controller costs the API server. */
const auditPolicy = {
  apiVersion: "audit.k8s.io/v1",
  kind: "Policy",
  omitStages: ["RequestReceived"],
  rules: [{ level: "Metadata", verbs: ["create", "update", "patch", "delete", "deletecollection"] }, { level: "None" }],
};

const controlPlane = {
  kind: "ClusterConfiguration",
  etcd: { local: { extraArgs: { "unsafe-no-fsync": "true" } } },
  apiServer: {
    // Without a size limit the log is not rotated, which a mounted file does not allow.
    extraArgs: { "audit-policy-file": AUDIT_POLICY, "audit-log-path": AUDIT_LOG, "audit-log-maxsize": "1000000" },
    extraVolumes: [
      { name: "audit-policy", hostPath: AUDIT_POLICY, mountPath: AUDIT_POLICY, readOnly: true },
      { name: "audit-log", hostPath: AUDIT_LOG, mountPath: AUDIT_LOG },
    ],
  },
  // Without leader election, these two keep running while a scenario stops the API server.
  controllerManager: {
    extraArgs: { "leader-elect": "false", "node-monitor-period": "2s", "node-monitor-grace-period": "12s" },
  },
  scheduler: { extraArgs: { "leader-elect": "false" } },
};

const kubelet = {
  kind: "KubeletConfiguration",
  nodeStatusUpdateFrequency: "2s",
  nodeLeaseDurationSeconds: 4,
  // Scenarios kill containers repeatedly, and must not wait minutes for a restart.
  featureGates: { KubeletCrashLoopBackOffMax: true },
  crashLoopBackOff: { maxContainerRestartPeriod: "1s" },
};

/** Services follow their endpoints at once, so that scenarios measure Tidemark's failover and not kube-proxy. */
const proxy = { kind: "KubeProxyConfiguration", iptables: { minSyncPeriod: "100ms" } };

/** Writes the configuration and the files that it mounts. Returns its path. */
export function writeKindConfig(): string {
  const policyFile = path.join(stateFolder, "audit-policy.json");
  writeFileSync(policyFile, JSON.stringify(auditPolicy));
  // If the API server created the log, only root could read it.
  writeFileSync(auditLogFile, "");
  const extraMounts = [
    { hostPath: policyFile, containerPath: AUDIT_POLICY, readOnly: true },
    { hostPath: auditLogFile, containerPath: AUDIT_LOG },
  ];
  const config = {
    apiVersion: "kind.x-k8s.io/v1alpha4",
    kind: "Cluster",
    name: CLUSTER_NAME,
    kubeadmConfigPatches: [controlPlane, kubelet, proxy].map((patch) => JSON.stringify(patch)),
    nodes: [
      { role: "control-plane", extraMounts },
      ...nodes.map(({ zone }) => ({ role: "worker", labels: { "topology.kubernetes.io/zone": zone } })),
    ],
  };
  const file = path.join(stateFolder, "kind.json");
  writeFileSync(file, JSON.stringify(config, null, 2));
  return file;
}
