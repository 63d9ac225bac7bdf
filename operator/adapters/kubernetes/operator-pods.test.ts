import { expect, test } from "@jest/globals";
import type { ApiRequest } from "./api-request.ts";
import { areOperatorsAlike } from "./operator-pods.ts";

const mesh = { name: "mesh", image: "mesh:1", imageID: "sha256:mesh" };
const pod = (name: string, { image = "tidemark:2", imageID = "sha256:2", phase = "Running" } = {}) => ({
  metadata: { name, labels: { "app.kubernetes.io/name": "tidemark-operator", "app.kubernetes.io/instance": "t" } },
  spec: { containers: [mesh, { name: "operator", image }] },
  status: { phase, containerStatuses: imageID === "" ? [] : [mesh, { name: "operator", imageID }] },
});

const asked: string[] = [];
const look = (pods: readonly ReturnType<typeof pod>[], status = 200) =>
  areOperatorsAlike(
    {
      async request({ path }: ApiRequest) {
        asked.push(path);
        const found = path.includes("?") ? { items: pods } : pods[0];
        return { status, body: status === 200 ? found : null, message: "forbidden" };
      },
    },
    { podNamespace: "ops", podName: "me" },
  );

test("the operators are alike when all pods of the installation run the same image", async () => {
  expect(await look([pod("me"), pod("other")])).toBe(true);
  expect(asked.at(-1)).toContain("/namespaces/ops/pods?labelSelector=app.kubernetes.io%2Fname%3Dtidemark-operator");
  expect(await look([pod("me"), pod("begins", { imageID: "" })])).toBe(true);
  expect(await look([pod("me"), pod("gone", { imageID: "sha256:1", phase: "Failed" })])).toBe(true);
});

test("a pod with another image is not alike, also before it has started", async () => {
  expect(await look([pod("me"), pod("old", { imageID: "sha256:1" })])).toBe(false);
  expect(await look([pod("me"), pod("old", { image: "tidemark:1", imageID: "" })])).toBe(false);
});

test("pods that cannot be read are not alike", async () => {
  expect(await look([], 403)).toBe(false);
});
