import { expect, test } from "@jest/globals";
import type { ApiRequest } from "./api-request.ts";
import { KubernetesObjects, type ObjectsPorts } from "./objects.ts";

test("a command in the Event of a Cluster selects that Cluster", () => {
  const bodies: unknown[] = [];
  const ports = {
    clock: { now: () => 0, monotonic: () => 0 },
    random: { id: () => "id" },
    mayWrite: () => true,
    client: { request: async ({ body }: ApiRequest) => ({ status: 201, body: bodies.push(body) }) },
  };
  new KubernetesObjects(ports as unknown as ObjectsPorts).event(
    { apiVersion: "tidemark.dev/v1alpha1", kind: "Cluster", metadata: { namespace: "kafka", name: "main" } },
    { type: "Warning", reason: "GroupAclsActive", message: "Review them with `tidemark acls list`." },
  );
  expect(bodies).toMatchObject([{ message: "Review them with `tidemark acls list --cluster kafka/main`." }]);
});
