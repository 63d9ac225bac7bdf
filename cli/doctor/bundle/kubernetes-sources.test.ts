import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, test } from "@jest/globals";
import { KubeConfig } from "@kubernetes/client-node/dist/config.js";
import { nodeClock } from "#adapters/node-clock.ts";
import type { ClusterApi, FoundCluster } from "../../client/kubernetes/kubernetes-access.ts";
import { BundleContents } from "./bundle-contents.ts";
import { KubernetesSources } from "./kubernetes-sources.ts";

const metadataOf = (name: string) => ({
  name,
  namespace: "kafka",
  labels: { "app.kubernetes.io/instance": "events", team: "MARKER-label" },
  annotations: {
    "kubectl.kubernetes.io/last-applied-configuration": '{"name":"MARKER-applied"}',
    "tidemark.dev/previous-template": '{"name":"MARKER-template"}',
    "tidemark.dev/pause-reconciliation": "true",
    name: "MARKER-annotation",
  },
  managedFields: [{ fieldsV1: { 'k:{"name":"MARKER-field"}': {} } }],
});
const env = [{ name: "AWS_KEY", value: "MARKER-env" }];
const sidecar = {
  name: "agent",
  env,
  command: ["MARKER-command"],
  args: ["--key=MARKER-argument"],
  livenessProbe: { httpGet: { path: "/MARKER", httpHeaders: [{ name: "a", value: "MARKER-header" }] } },
};
const podSpec = {
  nodeName: "node-a",
  containers: [sidecar, { name: "broker", image: "tidemark:1", env }],
  volumes: [{ csi: { volumeAttributes: { key: "MARKER-volume" } } }],
};
const lastState = { terminated: { reason: "OOMKilled", message: "MARKER-termination" } };
const pod = {
  metadata: metadataOf("events-broker-0"),
  spec: podSpec,
  status: { containerStatuses: [{ name: "broker", lastState }] },
};
const config = { "retention.ms": 1000, "cleanup.policy": "compact", "segment.ms": "MARKER-config", name: "MARKER" };
const resource = {
  kind: "Cluster",
  metadata: metadataOf("events"),
  spec: {
    replicas: 3,
    env,
    config,
    sidecars: [sidecar],
    podAnnotations: { name: "MARKER-pod" },
    unknown: { name: "MARKER-unknown", pin: 987_654 },
    objectStore: { bucket: "backups", endpoint: "https://id:MARKER@store:9000/?sig=MARKER", key: "MARKER-key" },
    console: { oidc: { parameters: { name: "MARKER-parameter" } } },
    listeners: [
      { authentication: { oauth: { proxyUrl: "http://a:MARKER@example.com", jwks: { keys: [{ d: "MARKER" }] } } } },
    ],
  },
  status: { conditions: [{ type: "Ready", message: "segment.ms must not be MARKER-config" }] },
};
const memberOf = (name: string, cluster: string, spec: object) => ({
  metadata: metadataOf(name),
  spec: { clusterRef: { name: cluster }, ...spec },
});
const eventOf = (message: string, { name = "events-broker-7", component = "kubelet", container = "broker" } = {}) => ({
  metadata: metadataOf("event"),
  involvedObject: { kind: "Pod", name, fieldPath: `spec.containers{${container}}` },
  source: { component },
  message,
});
const logOf = (message: string): string => `${JSON.stringify({ level: "warn", timestamp: "t", message })}\nMARKER\n`;

/** By the end of the path. Every other request is forbidden. */
const responses: Readonly<Record<string, object | string>> = {
  "/kafka/pods": { items: [pod] },
  "/statefulsets": { items: [{ metadata: metadataOf("events-broker"), spec: { template: { spec: podSpec } } }] },
  "/kafka/topics": { items: [memberOf("orders", "events", { config }), memberOf("MARKER", "other", {})] },
  "/users": { items: [{ ...memberOf("alice", "events", { password: "MARKER" }), status: { storedKey: "MARKER" } }] },
  "/events": {
    items: [
      eventOf("Back-off with MARKER-env and MARKER-argument"),
      eventOf("MARKER-probe", { container: "agent" }),
      eventOf("MARKER-policy", { component: "policy-engine" }),
      eventOf("MARKER-other", { name: "shop-0" }),
    ],
  },
  "/log": logOf("the key MARKER-env was rejected"),
};

test("a bundle has the Cluster's resources, Events and logs, and none of the secrets in them", async () => {
  const paths: string[] = [];
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url!, "http://server");
    paths.push(request.url!);
    const isForOperator = searchParams.get("labelSelector")?.includes("operator") === true;
    const found = isForOperator ? undefined : Object.entries(responses).find(([end]) => pathname.endsWith(end))?.[1];
    const body = searchParams.has("previous") ? logOf("previous container") : (found ?? { message: "forbidden" });
    response.writeHead(found === undefined ? 403 : 200).end(typeof body === "string" ? body : JSON.stringify(body));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const kubeConfig = new KubeConfig();
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  kubeConfig.loadFromClusterAndUser({ name: "c", server: url, skipTLSVerify: true }, { name: "u", token: "MARKER" });
  const api = { kubeconfig: { config: kubeConfig }, place: { namespace: "kafka", name: "events" } };
  const cluster = Promise.resolve({ resource } as unknown as FoundCluster);
  const contents = new BundleContents(nodeClock);
  await new KubernetesSources(contents, api as ClusterApi).collect(cluster).finally(() => server.close());

  const { files, missing } = contents.finish();
  expect(JSON.stringify([...files, missing]).match(/.{0,40}(?:MARKER|987654)/g)).toBeNull();
  expect(paths.filter((path) => /secrets|configmaps|metadatashards|container=agent/.test(path))).toEqual([]);
  expect(JSON.parse(files.get("resources/clusters.json")!)).toMatchObject([
    {
      metadata: { name: "events", annotations: { "tidemark.dev/pause-reconciliation": "true" } },
      spec: {
        replicas: 3,
        env: [{ name: "AWS_KEY" }],
        config: { "retention.ms": 1000, "cleanup.policy": "compact" },
        objectStore: { bucket: "backups", endpoint: "https://store:9000/***" },
      },
    },
  ]);
  expect(files.get("resources/pods.json")).toContain("OOMKilled");
  expect(files.get("resources/topics.json")).toContain("orders");
  expect(files.get("resources/users.json")).toContain("alice");
  expect(files.get("events.json")).toContain("Back-off with *** and ***");
  expect(files.get("logs/events-broker-0.log")).toContain("the key *** was rejected");
  expect(files.get("logs/events-broker-0.previous.log")).toContain("previous container");
  expect(missing).toContainEqual({ file: "resources/operator-pods.json", reason: "forbidden" });
  expect(missing).toContainEqual({
    file: "metrics/events-broker-0.txt",
    reason: expect.stringContaining("portforward"),
  });
});
