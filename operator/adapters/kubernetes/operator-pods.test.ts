import { expect, test } from "@jest/globals";
import type { ApiRequest } from "./api-request.ts";
import { olderOperator } from "./operator-pods.ts";

const mesh = { name: "mesh", image: "mesh:1", imageID: "sha256:mesh" };
const pod = (name: string, { image = "tidemark:2", imageID = "sha256:2", phase = "Running" } = {}) => ({
  metadata: { name, labels: { "app.kubernetes.io/name": "tidemark-operator", "app.kubernetes.io/instance": "t" } },
  spec: { containers: [mesh, { name: "operator", image }] },
  status: { phase, containerStatuses: imageID === "" ? [] : [mesh, { name: "operator", imageID }] },
});

const asked: string[] = [];
const look = (pods: readonly ReturnType<typeof pod>[], status = 200) =>
  olderOperator(
    {
      async request({ path }: ApiRequest) {
        asked.push(path);
        const found = path.includes("?") ? { items: pods } : pods[0];
        return { status, body: status === 200 ? found : null, message: "forbidden" };
      },
    },
    { podNamespace: "ops", podName: "me" },
  );

test("nobody is older when all pods of the installation run what this one runs", async () => {
  expect(await look([pod("me"), pod("other")])).toBeNull();
  expect(asked.at(-1)).toContain("/namespaces/ops/pods?labelSelector=app.kubernetes.io%2Fname%3Dtidemark-operator");
  expect(await look([pod("me"), pod("begins", { imageID: "" })])).toBeNull();
  expect(await look([pod("me"), pod("gone", { imageID: "sha256:1", phase: "Failed" })])).toBeNull();
});

test("a pod with another image is named, and so is one that has yet to begin", async () => {
  const named = { reason: expect.stringContaining("operator pod old runs another"), isSeen: true };
  expect(await look([pod("me"), pod("old", { imageID: "sha256:1" })])).toEqual(named);
  expect(await look([pod("me"), pod("old", { image: "tidemark:1", imageID: "" })])).toEqual(named);
});

test("without the right to see pods the answer says to upgrade the chart", async () => {
  expect(await look([], 403)).toEqual({ reason: expect.stringMatching(/forbidden.*upgrade the chart/), isSeen: false });
});
