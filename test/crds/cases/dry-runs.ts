import { nodeClock } from "#adapters/node-clock.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { silent } from "#base/logging.ts";
import { until } from "#testing/until.ts";
import { ApiClient } from "../../../operator/adapters/kubernetes/api-client.ts";
import { KubernetesObjects } from "../../../operator/adapters/kubernetes/objects.ts";
import type { Kubernetes, KubernetesObject } from "../../../operator/ports/kubernetes.ts";
import { createClaim } from "../../../operator/reconcilers/cluster/actions/create-claim.ts";
import { lacksExpansion } from "../../../operator/reconcilers/cluster/actions/refusals.ts";
import { objectionTo } from "../../../operator/reconcilers/cluster/actions/successor.ts";
import { claimOf } from "../../../operator/reconcilers/cluster/plans/storage-plan.ts";
import type { ApiServer } from "../../harness/kubernetes/api-server.ts";
import type { Behaviour } from "./behaviour.ts";

const GIB = 2 ** 30;
const MERGE = "application/merge-patch+json";

const claim = (namespace: string, name: string, storage: string): KubernetesObject => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name, namespace },
  spec: { accessModes: ["ReadWriteOnce"], storageClassName: "fixed", resources: { requests: { storage } } },
});

/** Runs `use` in a new namespace that has the bound PVC `old` of 10Gi. */
async function inNamespace(
  server: ApiServer,
  namespace: string,
  use: (kubernetes: Kubernetes, uid: string) => Promise<string | null>,
): Promise<string | null> {
  const client = new ApiClient(server.kubeConfig());
  const ports = { clock: nodeClock, random: nodeRandom, logger: silent, client, mayWrite: () => true };
  const kubernetes = new KubernetesObjects(ports);
  try {
    await server.call({ method: "POST", path: "/api/v1/namespaces", body: { metadata: { name: namespace } } });
    const old = await kubernetes.create(claim(namespace, "old", "10Gi"));
    if (old.kind !== "done") return old.message;
    const path = `/api/v1/namespaces/${namespace}/persistentvolumeclaims/old/status`;
    const status = { phase: "Bound", capacity: { storage: "10Gi" } };
    await server.call({ method: "PATCH", path, contentType: MERGE, body: { status } });
    return await use(kubernetes, old.value.metadata.uid ?? "");
  } finally {
    client.close();
  }
}

/** No controller runs, so the test writes the quota's status. Resolves when admission enforces the quota. */
async function limitTo15Gi(server: ApiServer, kubernetes: Kubernetes, namespace: string): Promise<void> {
  const path = `/api/v1/namespaces/${namespace}/resourcequotas`;
  const hard = { "requests.storage": "15Gi" };
  await server.call({ method: "POST", path, body: { metadata: { name: "storage" }, spec: { hard } } });
  const status = { hard, used: { "requests.storage": "10Gi" } };
  await server.call({ method: "PATCH", path: `${path}/storage/status`, contentType: MERGE, body: { status } });
  await until("the quota is enforced", async () => {
    const outcome = await kubernetes.create(claim(namespace, "large", "1Ti"), { isDryRun: true });
    return outcome.kind === "refused" && outcome.message.includes("exceeded quota");
  });
}

/** The operator interprets the messages of these rejections. */
export const dryRuns: readonly Behaviour[] = [
  {
    says: "a successor is admitted if it fits into the quota that the deletion frees",
    judge: (server) =>
      inNamespace(server, "successors", async (kubernetes) => {
        await limitTo15Gi(server, kubernetes, "successors");
        const freedQuota = { "requests.storage": 10 * GIB };
        const admitted: string[] = [];
        for (const size of ["5Gi", "15Gi", "16Gi"]) {
          const objection = await objectionTo({ object: claim("successors", "old", size), freedQuota }, kubernetes);
          if (objection === null) admitted.push(size);
        }
        return admitted.join() === "5Gi,15Gi" ? null : `the admitted sizes are ${admitted}`;
      }),
  },
  {
    says: "a PVC gets the size that a quota has left",
    judge: (server) =>
      inNamespace(server, "smaller", async (kubernetes) => {
        await limitTo15Gi(server, kubernetes, "smaller");
        const { outcome } = await createClaim({ object: claim("smaller", "new", "10Gi"), sizeMin: "2Gi" }, kubernetes);
        const result = outcome.kind === "done" ? claimOf(outcome.value).requested : outcome.message;
        return result === "5Gi" ? null : `the result is ${result}`;
      }),
  },
  {
    says: "a dry run shows that a class cannot expand volumes",
    judge: (server) =>
      inNamespace(server, "expansion", async (kubernetes, uid) => {
        const reference = { kind: "PersistentVolumeClaim", namespace: "expansion", name: "old", uid } as const;
        const expansion = { spec: { resources: { requests: { storage: "20Gi" } } } };
        const outcome = await kubernetes.patch(reference, expansion, { isDryRun: true });
        return outcome.kind === "refused" && lacksExpansion(outcome.message) ? null : JSON.stringify(outcome);
      }),
  },
];
