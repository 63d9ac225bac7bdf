import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { openObjectStore } from "#adapters/object-store/open-store.ts";
import { CloudScene, loopbackCertificate } from "#adapters/object-store/testing/cloud-scene.ts";
import type { TokenEndpoint } from "#adapters/object-store/testing/token-endpoint.ts";
import { probeStore } from "#ports/object-store-probe.ts";
import { sasToken, startAzurite } from "../harness/object-store/azurite.ts";
import type { Emulator } from "../harness/object-store/emulator.ts";

let scene: CloudScene;
let issuer: TokenEndpoint;
let azurite: Emulator;

beforeAll(async () => {
  scene = new CloudScene();
  issuer = await scene.startIssuer();
  const { ca, cert, key } = loopbackCertificate;
  const tls = {
    caFile: scene.write("ca.pem", ca),
    certificateFile: scene.write("cert.pem", cert),
    keyFile: scene.write("key.pem", key),
  };
  azurite = await startAzurite(path.join(scene.directory, "azurite"), { tls });
}, 600_000);
afterAll(async () => {
  await azurite?.stop();
  scene.close();
});

async function probeWith(variables: Record<string, string>, prefix = "p") {
  Object.assign(process.env, { AZURE_STORAGE_KEY: "", AZURE_STORAGE_SAS_TOKEN: "" }, variables);
  const store = await openObjectStore(azurite.settings(prefix));
  await probeStore(store, { clusterId: "cluster", name: "one" }).finally(() => store.close());
}

test("an account key signs requests, also for a prefix that must be encoded", async () => {
  await expect(probeWith(azurite.env, "a b/c=d&é")).resolves.toBeUndefined();
});

test("a SAS token for the container passes the probe", async () => {
  await expect(probeWith({ AZURE_STORAGE_SAS_TOKEN: sasToken() })).resolves.toBeUndefined();
});

test("workload identity passes the probe with one exchange", async () => {
  await probeWith({});
  expect(issuer.exchanges).toHaveLength(1);
});

test.each([
  ["a wrong key", { AZURE_STORAGE_KEY: "d3Jvbmc=" }, "credentials"],
  ["an expired SAS token", { AZURE_STORAGE_SAS_TOKEN: sasToken("rwdl", "2020-01-01T00:00:00Z") }, "credentials"],
  ["a read-only SAS token", { AZURE_STORAGE_SAS_TOKEN: sasToken("rl") }, "permissions rwdl"],
])("%s is denied, and is not repeated", async (_, variables, remedy) => {
  const error = await probeWith(variables).catch((thrown) => thrown);
  expect([error.reason, error.message]).toEqual(["AccessDenied", expect.stringContaining(remedy)]);
  expect(error.message).not.toMatch(/d3Jvbmc|sig=|\n/);
});
