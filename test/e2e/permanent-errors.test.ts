import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { withAdmin } from "../../cli/client/with-admin.ts";
import { FakeApiServer } from "../../operator/adapters/kubernetes/testing/fake-api-server.ts";
import { LiveSite } from "../harness/live-site.ts";

const CLUSTER = `apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata: {name: shop}
spec: {replicas: 1, security: Secure}
---
apiVersion: tidemark.dev/v1alpha1
kind: Topic
metadata: {name: orders}
spec: {clusterRef: {name: shop}, partitions: 1}
---
apiVersion: tidemark.dev/v1alpha1
kind: User
metadata: {name: alice}
spec:
  clusterRef: {name: shop}
  access: [{topics: [orders], roles: [Producer]}]
---
apiVersion: tidemark.dev/v1alpha1
kind: User
metadata: {name: reserved}
spec: {clusterRef: {name: shop}, username: ANONYMOUS}
`;
const PASSWORD = "p\u00e4ss\u20ac";

const site = new LiveSite();
const inSite = (...parts: string[]): string => path.join(site.folder, ...parts);
let startOutput = "";

beforeAll(async () => {
  writeFileSync(inSite("cluster.yaml"), CLUSTER);
  writeFileSync(inSite("admin-password"), PASSWORD);
  const up = await site.started("-f", inSite("cluster.yaml"));
  await site.produce("orders", ["k:v"]);
  startOutput = up.out + up.err;
});
afterAll(() => site.dispose());

/** The admin's file with further lines, which replace its settings. */
function adminFileWith(...lines: string[]): string {
  const text = readFileSync(inSite("client.properties"), "utf8");
  writeFileSync(inSite("changed.properties"), `${text}\n${lines.join("\n")}\n`);
  return inSite("changed.properties");
}

const loginWith = (password: string): string =>
  `sasl.jaas.config=ScramLoginModule required username="admin" password="${password}";`;

const topicsWith = (commandConfig: string): Promise<string[]> =>
  withAdmin({ data: site.folder, commandConfig }, async (client) => [...(await client.cluster(null)).topics.keys()]);

test("`up` warns of a User that the operator would reject, and of no other", () => {
  expect(startOutput.split("\n").filter((line) => line.includes("this User is rejected"))).toEqual([
    expect.stringContaining("warning: On Kubernetes, this User is rejected. Clients cannot authenticate as ANONYMOUS."),
  ]);
});

test("a password beyond ASCII authenticates with today's file, and as version 0.1.0 wrote it", async () => {
  expect(await topicsWith(inSite("client.properties"))).toContain("orders");
  expect(await topicsWith(adminFileWith(loginWith(PASSWORD)))).toContain("orders");
});

test.each([
  [loginWith("wrong"), "authentication failed for user admin"],
  ["security.protocol=SSL", "the listener requires SASL authentication"],
])("with %s the error is: %s", async (line, cause) => {
  await expect(topicsWith(adminFileWith(line))).rejects.toThrow(cause);
});

test.each([
  ["consume orders", "topic orders: not authorized: the ACLs on the topic"],
  ["consume orders --group g", "group g: not authorized: the ACLs on the group"],
  ["produce other", "topic other: not authorized: the ACLs on the topic"],
  ["acls list", "not authorized: the ACLs on the cluster"],
])("without an ACL `%s` fails with: %s", async (command, cause) => {
  const config = ["--data", site.folder, "--command-config", inSite("secrets", "alice-kafka", "client.properties")];
  const told = await site.run([...command.split(" "), ...config], "line\n").told();
  expect(told).toMatchObject({ code: 1, err: expect.stringMatching(`^tidemark: ${cause}[^\\n]*\\n$`) });
});

test("a wrong password through --cluster is reported as such, after the first pod", async () => {
  const api = new FakeApiServer();
  const kubeconfig = inSite("kubeconfig");
  const config = {
    "current-context": "c",
    clusters: [{ name: "c", cluster: { server: await api.listen(), "insecure-skip-tls-verify": true } }],
    users: [{ name: "u", user: { token: "t" } }],
    contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
  };
  writeFileSync(kubeconfig, JSON.stringify(config));
  const body = { kind: "Cluster", metadata: { name: "shop" }, spec: { replicas: 2, security: "Secure" } };
  api.answers.set("/apis/tidemark.dev/v1alpha1/namespaces/n/clusters/shop", { status: 200, body });
  for (const pod of [0, 1]) api.pods.set(`shop-broker-${pod}`, Number(site.clusterFile().bootstrap.split(":")[1]));
  const options = ["--kubeconfig", kubeconfig, "--command-config", adminFileWith(loginWith("wrong"))];
  const { err } = await site.run(["consume", "orders", "--cluster", "n/shop", ...options]).told();
  await api.close();
  expect(err).toMatch(/^tidemark: authentication failed for user admin /);
  expect([...api.forwarded.keys()]).toEqual(["shop-broker-0"]);
});
