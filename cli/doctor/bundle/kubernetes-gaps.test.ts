import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, test } from "@jest/globals";
import { KubeConfig } from "@kubernetes/client-node/dist/config.js";
import { nodeClock } from "#adapters/node-clock.ts";
import type { ClusterApi, FoundCluster } from "../../client/kubernetes/kubernetes-access.ts";
import { BundleContents, type Collected, RESPONSE_BYTES_MAX } from "./bundle-contents.ts";
import { KubernetesSources } from "./kubernetes-sources.ts";

/** A list, an object, a log, or the status of a failure. */
type Reply = object[] | object | string | number;
type Route = Reply | ((query: URLSearchParams) => Reply | Promise<Reply>);

const metadataOf = (name: string) => ({ name, namespace: "apps", uid: `uid-${name}` });
const env = [{ name: "KEY", value: "MARKER-env" }];
const listeners = [{ name: "outside" }];
const resource = { kind: "Cluster", metadata: metadataOf("shop"), spec: { replicas: 2, env, listeners } };
const podOf = (id: number) => ({
  metadata: metadataOf(`shop-broker-${id}`),
  spec: { nodeName: `node-${id}`, containers: [{ name: "broker", env: [{ name: "A", value: "MARKER-injected" }] }] },
});
const topicOf = (name: string, spec = {}) => ({
  metadata: metadataOf(name),
  spec: { clusterRef: { name: "shop" }, ...spec },
});
const eventOf = (subject: string, message: string, { component = "kubelet", reason = "Failed" } = {}) => {
  const [kind, name] = subject.split("/");
  return {
    metadata: metadataOf(`${name}.${message.length}`),
    involvedObject: { kind, name },
    source: { component },
    reason,
    message,
  };
};
const LOG = `${JSON.stringify({ level: "warn", timestamp: "t", message: "quoted MARKER-injected" })}\n`;
const DEFAULTS = { "apps/pods": [podOf(0), podOf(1)], log: LOG };

function bodyOf(reply: Reply, query: URLSearchParams): string {
  if (typeof reply === "string") return reply;
  if (typeof reply === "number") return JSON.stringify({ message: `status ${reply} for token=MARKER-error` });
  if (!Array.isArray(reply)) return JSON.stringify(reply);
  const from = Number(query.get("continue"));
  const to = from + Number(query.get("limit") ?? reply.length);
  return JSON.stringify({ metadata: { continue: to < reply.length ? String(to) : "" }, items: reply.slice(from, to) });
}

/** Routes match the end of the path, and every other request is forbidden. The bundle has no planted secret. */
async function bundleOf(
  routes: Readonly<Record<string, Route>>,
  cluster: object | null = resource,
): Promise<Collected> {
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url!, "http://server");
    const isForOperator = searchParams.get("labelSelector")?.includes("operator") === true;
    const found = Object.entries<Route>({ ...DEFAULTS, ...routes }).findLast(([end]) => pathname.endsWith(`/${end}`));
    const route = isForOperator ? 403 : (found?.[1] ?? 403);
    void Promise.resolve<Reply>(typeof route === "function" ? route(searchParams) : route).then((reply) =>
      response.writeHead(typeof reply === "number" ? reply : 200).end(bodyOf(reply, searchParams)),
    );
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const config = new KubeConfig();
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  config.loadFromClusterAndUser({ name: "c", server: url, skipTLSVerify: true }, { name: "u", token: "MARKER" });
  const api = { kubeconfig: { config }, place: { namespace: "apps", name: "shop" } } as ClusterApi;
  const found = cluster === null ? Promise.reject(new Error("forbidden")) : Promise.resolve({ resource: cluster });
  const contents = new BundleContents(nodeClock);
  await new KubernetesSources(contents, api).collect(found as Promise<FoundCluster>).finally(() => server.close());
  const bundle = contents.finish();
  expect(JSON.stringify({ ...bundle, files: [...bundle.files] }).match(/MARKER.{0,20}/g)).toBeNull();
  return bundle;
}

const messagesOf = ({ files }: Collected): unknown[] =>
  (JSON.parse(files.get("events.json")!) as { message?: string }[]).map(({ message }) => message);
const gapsOf = (gaps: Collected["missing"], file: string): string[] =>
  gaps.filter((gap) => gap.file === file).map(({ reason }) => reason);

test("the Events of CSI drivers, load balancers and autoscalers say why they fail, without secrets", async () => {
  const annotations = { key: "MARKER-annotation" };
  const provisioner = { component: "ebs.csi.aws.com_a_b", reason: "ProvisioningFailed" };
  const resizer = { component: "external-resizer a", reason: "VolumeModifyFailed" };
  const balancer = { component: "service", reason: "FailedBuildModel" };
  const bundle = await bundleOf({
    services: [{ metadata: { ...metadataOf("shop-http"), annotations } }],
    events: [
      // The PVCs are forbidden, so only their names identify them.
      eventOf("PersistentVolumeClaim/data-shop-broker-0", "quota: MARKER-env", provisioner),
      eventOf("PersistentVolumeClaim/data-shop-broker-1", "busy: password=MARKER", resizer),
      eventOf("Service/shop-http", "invalid MARKER-annotation", balancer),
      eventOf("Service/shop-broker-1-outside", "no subnet", balancer),
      eventOf("Pod/shop-broker-0", "no node fits", { component: "cluster-autoscaler", reason: "NotTriggerScaleUp" }),
      eventOf("Pod/shop-broker-1", "MARKER-policy", { component: "policy-engine" }),
      eventOf("PersistentVolumeClaim/data-other-shop-broker-0", "MARKER-other"),
      eventOf("Service/shop-web", "MARKER-other"),
      eventOf("Service/shop-bootstrap-web", "MARKER-other", balancer),
    ],
  });
  expect(messagesOf(bundle)).toEqual([
    "quota: ***",
    "busy: password=***",
    "invalid ***",
    "no subnet",
    "no node fits",
    undefined,
  ]);
});

test("a policy engine's messages about PVCs and Services are omitted", async () => {
  const events = ["PersistentVolumeClaim/data-shop-broker-0", "Service/shop-bootstrap-outside"].map((subject) =>
    eventOf(subject, "MARKER-label", { component: "kyverno-scan", reason: "PolicyViolation" }),
  );
  expect(messagesOf(await bundleOf({ events }))).toEqual([undefined, undefined]);
});

test("a message is omitted if the values that it might quote are unknown", async () => {
  const events = [
    eventOf("PersistentVolumeClaim/data-shop-broker-0", "MARKER-env", { component: "csi", reason: "Provisioning" }),
    eventOf("StatefulSet/shop-broker", "denied: MARKER-env", { component: "statefulset-controller" }),
  ];
  expect(messagesOf(await bundleOf({ events }, null))).toEqual([undefined, undefined]);
});

test("the Events and Topics of other applications count against no limit", async () => {
  const filler = "x".repeat(RESPONSE_BYTES_MAX / 1000);
  const many = (create: (name: string) => object) => Array.from({ length: 1001 }, (_, id) => create(`shop-job-${id}`));
  const bundle = await bundleOf({
    events: [...many((name) => eventOf(`Pod/${name}`, filler)), eventOf("Pod/shop-broker-0", "own")],
    topics: [...many((name) => ({ metadata: metadataOf(name), filler })), topicOf("orders")],
  });
  expect(messagesOf(bundle)).toEqual(["own"]);
  expect(JSON.parse(bundle.files.get("resources/topics.json")!)).toMatchObject([{ metadata: { name: "orders" } }]);
  expect(bundle.incomplete).toEqual([]);
});

test("the Events of many Topics do not displace those of a broker", async () => {
  const ofTopics = Array.from({ length: 5001 }, (_, id) => eventOf(`Topic/topic-${id}`, "created"));
  const bundle = await bundleOf({ events: [...ofTopics, eventOf("Pod/shop-broker-0", "own")] });
  expect(messagesOf(bundle)).toEqual(["own"]);
  expect(gapsOf(bundle.incomplete, "events.json")).toEqual(["it has only 5000 Events of Topic resources"]);
});

test("if a page of Events fails, the brokers' Events are requested by name", async () => {
  const others = Array.from({ length: 1000 }, (_, id) => eventOf(`Pod/job-${id}`, "other"));
  const all = [eventOf("Pod/shop-broker-0", "first"), ...others, eventOf("Pod/shop-broker-1", "last MARKER-env")];
  const events: Route = (query) => {
    const name = query.get("fieldSelector")?.split("=")[1];
    if (name !== undefined) return all.filter(({ involvedObject }) => involvedObject.name === name);
    return query.has("continue") ? 500 : all;
  };
  const bundle = await bundleOf({ events });
  expect(messagesOf(bundle)).toEqual(["first", "last ***"]);
  expect(gapsOf(bundle.incomplete, "events.json")).toEqual(["status 500 for token=***"]);
});

test("a deleted node, a missing pod and a forbidden namespace are listed, and the rest is kept", async () => {
  const { files, missing, incomplete } = await bundleOf(
    { "nodes/node-0": 404, "nodes/node-1": { metadata: { name: "node-1" } }, "apps/topics": [topicOf("orders")] },
    { ...resource, spec: { replicas: 3 } },
  );
  expect(files.get("resources/nodes.json")).toContain("node-1");
  expect(files.get("resources/topics.json")).toContain("orders");
  expect(incomplete).toEqual([
    { file: "resources/nodes.json", reason: expect.stringMatching(/^Node node-0: status 404/) },
    { file: "resources/topics.json", reason: expect.stringMatching(/^other namespaces: status 403/) },
  ]);
  expect(gapsOf(missing, "logs/shop-broker-2.log")).toEqual(["the pod does not exist"]);
});

test("if the pods cannot be listed, the logs of the pods that can be read are kept", async () => {
  const { files, missing } = await bundleOf({ "apps/pods": 500, "pods/shop-broker-1": podOf(1) });
  expect(files.get("logs/shop-broker-1.log")).toContain("quoted ***");
  expect(gapsOf(missing, "logs/shop-broker-0.log")).toEqual(["the pod could not be read"]);
});

test("a log that is too large keeps its newest lines", async () => {
  const log: Route = (query) => {
    const lines = Number(query.get("tailLines"));
    return lines > 1000 ? "x".repeat(RESPONSE_BYTES_MAX + 1) : LOG.repeat(lines);
  };
  const { files, incomplete } = await bundleOf({ "shop-broker-0/log": log });
  expect(files.get("logs/shop-broker-0.log")).toContain("quoted ***");
  expect(incomplete).toEqual([{ file: "logs/shop-broker-0.log", reason: "only the newest lines are included" }]);
});

test("logs do not wait for a slow list", async () => {
  const topics = Promise.withResolvers<Reply>();
  const log: Route = () => {
    topics.resolve([topicOf("orders")]);
    return LOG;
  };
  const { files, incomplete } = await bundleOf({ topics: () => topics.promise, log });
  expect([files.has("resources/topics.json"), incomplete]).toEqual([true, []]);
});

test("a Topic with a deeply nested field does not cost the other Topics", async () => {
  const items = JSON.stringify({ items: [topicOf("deep", { unknown: "NESTED" }), topicOf("orders")] });
  const topics = items.replace('"NESTED"', `${"[".repeat(9000)}"MARKER"${"]".repeat(9000)}`);
  expect((await bundleOf({ topics })).files.get("resources/topics.json")).toContain("orders");
});
