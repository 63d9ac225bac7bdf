import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, jest, test } from "@jest/globals";
import { FakeApiServer } from "../../operator/adapters/kubernetes/testing/fake-api-server.ts";
import { testKubeConfig } from "../../operator/adapters/kubernetes/testing/kube-config.ts";
import type { TenantList } from "../../operator/specs/tenant-report.ts";
import type { Output } from "../terminal/table.ts";
import { listTenants } from "./list.ts";

const CLUSTER = "/apis/tidemark.dev/v1alpha1/namespaces/kafka/clusters/main";
const LIST = "/api/v1/namespaces/kafka/configmaps/main-tenant-usage";
const UNKNOWN = { storageBytes: null, bytesInPerSecond: null, bytesOutPerSecond: null, throttleMsPerSecond: null };
const tenants: TenantList["tenants"] = [
  {
    namespace: "billing",
    limits: { maxPartitions: 200, maxStorageBytes: 1e10, totalQuotas: { producer_byte_rate: 2e6 } },
    usage: {
      partitions: 12,
      storageBytes: 8.2e9,
      storageState: "High",
      bytesInPerSecond: 1.2e6,
      bytesOutPerSecond: 0,
      throttleMsPerSecond: 250,
    },
  },
  { namespace: "shipping", limits: {}, usage: { partitions: 3, storageState: "Normal", ...UNKNOWN } },
];

let api: FakeApiServer;
let directory: string;

function setStatus(status: object): void {
  const body = { metadata: { namespace: "kafka", name: "main" }, spec: { replicas: 3 }, status };
  api.answers.set(CLUSTER, { status: 200, body });
}

const setList = (text: string): void =>
  void api.answers.set(LIST, { status: 200, body: { data: { "tenants.json": text } } });

beforeEach(async () => {
  api = new FakeApiServer();
  directory = mkdtempSync(path.join(tmpdir(), "tidemark-tenants-"));
  writeFileSync(path.join(directory, "config"), testKubeConfig({ server: await api.listen() }).exportConfig());
  setStatus({});
  setList(JSON.stringify({ tenants, omittedCount: 0 }));
});

afterEach(async () => {
  jest.restoreAllMocks();
  await api.close();
  rmSync(directory, { recursive: true });
});

async function list(output: Output = "table"): Promise<{ stdout: string; stderr: string }> {
  const printed = { stdout: "", stderr: "" };
  jest.spyOn(process.stdout, "on").mockReturnThis();
  for (const stream of ["stdout", "stderr"] as const) {
    jest.spyOn(process[stream], "write").mockImplementation((text) => Boolean((printed[stream] += String(text))));
  }
  await listTenants({ cluster: "kafka/main", kubeconfig: path.join(directory, "config"), output });
  return printed;
}

test("the table shows usage against limits, and tells unknown values from 0", async () => {
  const { stdout, stderr } = await list();
  expect(stdout.split("\n", 3).map((line) => line.split(/ {2,}/).join("|"))).toEqual([
    "TENANT|PARTITIONS|STORAGE|STATE|IN|QUOTA IN|OUT|QUOTA OUT|THROTTLED",
    "billing|12 of 200|8.2 GB of 10.0 GB|High|1.2 MB/s|2.0 MB/s per broker|0 B/s|-|250 ms/s",
    "shipping|3|unknown|Normal|unknown|-|unknown|-|unknown",
  ]);
  expect(stderr).toBe("");
});

test("JSON has null for an unknown value and for a missing limit", async () => {
  expect(JSON.parse((await list("json")).stdout)).toMatchObject([
    { namespace: "billing", limits: { maxStorageBytes: 1e10, producerByteRate: 2e6, consumerByteRate: null } },
    { namespace: "shipping", usage: UNKNOWN, limits: { maxPartitions: null } },
  ]);
});

test.each([
  [{ lastHeartbeatTime: "2000-01-01T00:00:00Z" }, "is the operator running?"],
  [{ conditions: [{ type: "Ready", status: "Unknown" }] }, "controller is not active"],
])("figures that are not updated come with a warning", async (status, warning) => {
  setStatus(status);
  expect((await list()).stderr).toContain(warning);
});

test("a Cluster without a report has an empty list, and says so", async () => {
  api.answers.delete(LIST);
  expect(await list("json")).toEqual({ stdout: "[]\n", stderr: expect.stringContaining("reported no tenants") });
});

test("a tenant without permission is told where its own usage is", async () => {
  api.answers.set(LIST, { status: 403, body: { message: "forbidden" } });
  await expect(list()).rejects.toThrow("kubectl describe configmap tidemark-usage.kafka.main");
});

test.each(["", "null", '{"tenants":[{}]}'])("the damaged list %j is one clear error", async (text) => {
  setList(text);
  await expect(list()).rejects.toThrow("has no valid tenants.json; delete it");
});
