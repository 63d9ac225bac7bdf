import type { V1Pod } from "@kubernetes/client-node";
import { fieldsOf, type KubernetesObject } from "../../ports/kubernetes.ts";
import type { ApiAnswer, Requester } from "./api-request.ts";
import { collectionPath, objectPath, selectorQuery } from "./paths.ts";

const TIMEOUT_MS = 5000;
/** Of the operator's Deployment and its ReplicaSets: what all of its pods have in common, of every release. */
const COMMON_LABELS = ["app.kubernetes.io/name", "app.kubernetes.io/instance"];

/** Its name in the chart, in every release. */
const CONTAINER = "operator";

/** A tag can stand for several programs; which one it is, is known once the container was started. */
function isSameProgram(a: KubernetesObject, b: KubernetesObject): boolean {
  const [ours, theirs] = [imageOf(a), imageOf(b)];
  const areStarted = ours.imageID !== "" && theirs.imageID !== "";
  return areStarted ? ours.imageID === theirs.imageID : ours.image === theirs.image;
}

/** A pod may have further containers: a service mesh adds its own. */
function imageOf(pod: KubernetesObject): { image: string; imageID: string } {
  const { spec, status } = fieldsOf<V1Pod>(pod);
  const image = spec?.containers.find(({ name }) => name === CONTAINER)?.image ?? "";
  const imageID = status?.containerStatuses?.find(({ name }) => name === CONTAINER)?.imageID ?? "";
  return { image, imageID };
}

const isOver = (pod: KubernetesObject): boolean => /Succeeded|Failed/.test(fieldsOf<V1Pod>(pod).status?.phase ?? "");

/** Whether all of the operator's pods run the same program as this one. False if the pods cannot be read. */
export async function areOperatorsAlike(
  client: Requester,
  { podNamespace: namespace, podName: name }: { podNamespace: string; podName: string },
): Promise<boolean> {
  const ask = (path: string): Promise<ApiAnswer> => client.request({ method: "GET", path, timeoutMs: TIMEOUT_MS });
  const own = await ask(objectPath({ kind: "Pod", namespace, name }));
  if (own.status !== 200) return false;
  const me = own.body as KubernetesObject;
  const common = Object.fromEntries(COMMON_LABELS.map((label) => [label, me.metadata.labels?.[label] ?? ""]));
  const query = new URLSearchParams(selectorQuery(common));
  const listed = await ask(`${collectionPath("Pod", namespace)}?${query}`);
  if (listed.status !== 200) return false;
  const { items } = listed.body as { items: readonly KubernetesObject[] };
  return items.every((pod) => isOver(pod) || isSameProgram(pod, me));
}
