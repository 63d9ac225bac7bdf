import { randomUUID } from "node:crypto";
import type { KubernetesObject } from "../../operator/ports/kubernetes.ts";
import { customResource } from "../harness/custom-resource.ts";
import { until } from "../harness/kubernetes/shell.ts";
import type { ControlPlane } from "../harness/played-cluster/control-plane.ts";

const LIMIT_MS = 120_000;

/**
 * Bytes of MetadataShards that are written in a namespace while `act` runs. Etcd keeps the whole object anew for each
 * write, with its labels and managed fields, and a watch shows exactly that.
 */
export async function writtenBytes(plane: ControlPlane, namespace: string, act: () => Promise<void>): Promise<number> {
  const shards = `/apis/tidemark.dev/v1alpha1/namespaces/${namespace}/metadatashards`;
  const { body } = await plane.server.call({ method: "GET", path: `${shards}?limit=1` });
  const { resourceVersion } = body["metadata"] as { resourceVersion: string };
  // A watch keeps the order of writes: when it shows this object, it has shown all before.
  const name = `end-${randomUUID()}`;
  let sizeBytes = 0;
  let hasSeenEnd = false;
  const watch = plane.client.watch({
    path: shards,
    query: { resourceVersion },
    silenceMsMax: LIMIT_MS,
    onEvent(type, object) {
      hasSeenEnd ||= (object as KubernetesObject).metadata.name === name;
      if (!hasSeenEnd && type !== "DELETED") sizeBytes += Buffer.byteLength(JSON.stringify(object));
    },
  });
  try {
    await act();
    const spec = { kind: "Rows", controllerEpoch: 0, sequence: 0, writer: "nobody", data: "" };
    await plane.create(shards, customResource("MetadataShard", { name }, spec));
    await until("the watch has shown every write", () => hasSeenEnd, { limitMs: LIMIT_MS });
    return sizeBytes;
  } finally {
    watch.close();
  }
}
