import { objectNameOf } from "../../../ports/kubernetes.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import type { Caches } from "../../caches.ts";
import { replicasOf, requestedImageOf, updateRevisionOf } from "../plans/stateful-set-plan.ts";
import type { OperatorSettings } from "./cluster-observed.ts";
import { type BrokerPod, brokerPodOf } from "./pods.ts";

export type Images = Pick<OperatorSettings, "image" | "brokerImage">;

/**
 * The ids of the brokers that may have another release than the operator: those that run, or would start, from another
 * image, and those that are ready. A tag can be reused, but a ready broker has registered, so its row is current.
 */
export function foreignBrokersOf(cluster: ClusterResource, caches: Caches, images: Images): number[] | "unknown" {
  const name = objectNameOf(cluster);
  const unsynced = caches.unsyncedIn(name.namespace);
  if (unsynced.includes("Pod") || unsynced.includes("StatefulSet")) return "unknown";
  const statefulSet = caches.get("StatefulSet", { ...name, name: namesOf(name.name).statefulSet });
  const hasOwnTemplate = requestedImageOf(statefulSet) === images.image;
  // An admission policy may rewrite the image of a pod.
  const isOwn = ({ image, revision }: BrokerPod): boolean =>
    image === images.image || (hasOwnTemplate && revision === updateRevisionOf(statefulSet));
  const pods = caches.of("Pod", name).flatMap((pod) => brokerPodOf(pod) ?? []);
  const running = pods.filter((pod) => pod.isReady || !isOwn(pod)).map(({ broker }) => broker);
  const byTemplate = hasOwnTemplate ? 0 : (replicasOf(statefulSet) ?? 0);
  const bySpec = (cluster.spec.image || images.brokerImage) === images.image ? 0 : cluster.spec.replicas;
  const starting = Array.from({ length: Math.max(byTemplate, bySpec) }, (_, id) => id);
  return [...new Set([...starting, ...running])];
}
