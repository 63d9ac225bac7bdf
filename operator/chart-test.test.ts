import { readFileSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { Site } from "../cli/up/testing/site.ts";
import { ApiClient } from "./adapters/kubernetes/api-client.ts";
import { testKubeConfig } from "./adapters/kubernetes/testing/kube-config.ts";
import { type ChartTestOptions, runChartTest } from "./chart-test.ts";

type Objects = Map<string, unknown>;

/** An API server as far as this program uses one; `ready` is what its custom resources say of themselves. */
async function apiServer(ready: object, options: { keeps?: string; properties?: () => string } = {}) {
  const objects: Objects = new Map();
  const server: Server = createServer((request, response) => {
    const at = new URL(request.url ?? "", "http://api");
    const [, resource = "", name = ""] = /\/namespaces\/here\/([a-z]+)\/?(.*)$/.exec(at.pathname) ?? [];
    const key = name === "" ? resource : `${resource}/${name}`;
    const answer = (status: number, body: object): void => {
      response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
    };
    if (request.headers.authorization !== "Bearer secret") return answer(401, { message: "who are you?" });
    if (request.method === "POST") {
      objects.set(`${resource}/tidemark-test`, {});
      return answer(201, {});
    }
    if (request.method === "DELETE") {
      objects.delete(key);
      return answer(200, {});
    }
    if (key === "secrets/tidemark-test-admin") {
      return answer(200, { data: { "client.properties": btoa(options.properties?.() ?? "") } });
    }
    const security = options.properties === undefined ? "Open" : "Secure";
    if (name !== "") return answer(200, { status: { security, conditions: [{ type: "Ready", ...ready }] } });
    return answer(200, { items: resource === options.keeps ? [{}] : [] });
  });
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  return { objects, server, url: `http://127.0.0.1:${port}` };
}

async function run(
  api: Awaited<ReturnType<typeof apiServer>>,
  { token = "secret", ...options }: Partial<ChartTestOptions> & { token?: string },
) {
  const said: string[] = [];
  const failure = await runChartTest({
    client: new ApiClient(testKubeConfig({ server: api.url, token })),
    namespace: "here",
    timeoutMs: 300,
    bootstrap: "127.0.0.1:1",
    say: (line) => said.push(line),
    ...options,
  }).then(
    () => null,
    (error: Error) => error.message,
  );
  api.server.closeAllConnections();
  api.server.close();
  return { said, failure };
}

/** A cluster on this machine with the topic that the test would have made in Kubernetes. */
async function withCluster(use: (bootstrap: string, data: string) => Promise<void>, ...flags: string[]): Promise<void> {
  const site = new Site();
  const kind = (name: string, spec: object): string =>
    JSON.stringify({ apiVersion: "tidemark.dev/v1alpha1", kind: name, metadata: { name: "tidemark-test" }, spec });
  const topic = { clusterRef: { name: "tidemark-test" }, partitions: 1 };
  const file = path.join(site.folder, "cluster.yaml");
  writeFileSync(file, `${kind("Cluster", { replicas: 1 })}\n---\n${kind("Topic", topic)}\n`);
  try {
    await site.up("-f", file, ...flags).ready();
    await use(site.clusterFile().bootstrap, site.folder);
  } finally {
    await site.dispose();
  }
}

test("records are written and read back, and everything made is removed", async () => {
  const api = await apiServer({ status: "True" });
  await withCluster(async (bootstrap) => {
    const { said, failure } = await run(api, { bootstrap, timeoutMs: 30_000 });
    expect(failure).toBeNull();
    expect(said).toEqual([
      "clusters tidemark-test created",
      "topics tidemark-test created",
      "clusters tidemark-test Ready",
      "topics tidemark-test Ready",
      "100 records written",
      "100 records read, each once and in order",
      "all test objects deleted",
      "passed",
    ]);
    expect([...api.objects.keys()]).toEqual([]);
  });
});

test("a Secure cluster is used with the admin's Secret, and must reject an anonymous client", async () => {
  await withCluster(async (bootstrap, data) => {
    const properties = (): string => readFileSync(path.join(data, "client.properties"), "utf8");
    const { said, failure } = await run(await apiServer({ status: "True" }, { properties }), { bootstrap });
    expect(failure).toBeNull();
    expect(said).toContain("a client without TLS and credentials is rejected");
  }, "--secure");
});

test("a cluster that claims to be Secure fails it by serving an anonymous client", async () => {
  const api = await apiServer({ status: "True" }, { properties: () => "security.protocol=PLAINTEXT" });
  await withCluster(async (bootstrap) => {
    const { failure } = await run(api, { bootstrap });
    expect(failure).toBe("a client without TLS and credentials was not rejected: it was served");
  });
});

test("a cluster that does not become Ready fails it with the condition's own words, and is removed", async () => {
  const api = await apiServer({ status: "False", reason: "BrokersStarting", message: "the image cannot be pulled" });
  const { failure } = await run(api, {});
  expect(failure).toBe("clusters tidemark-test is not Ready: BrokersStarting: the image cannot be pulled");
  expect([...api.objects.keys()]).toEqual([]);
});

test("an API server that refuses is told in its words", async () => {
  const { failure } = await run(await apiServer({ status: "True" }), { token: "wrong" });
  expect(failure).toBe("cannot create clusters tidemark-test (401): who are you?");
});

test("something left behind fails it by name", async () => {
  const api = await apiServer({ status: "True" }, { keeps: "persistentvolumeclaims" });
  await withCluster(async (bootstrap) => {
    const { failure } = await run(api, { bootstrap, timeoutMs: 3000 });
    expect(failure).toBe("persistentvolumeclaims of tidemark-test were not deleted");
  });
});
