import type { CoreV1Event, KubeConfig, V1Pod } from "@kubernetes/client-node";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { ApiClient } from "../../../operator/adapters/kubernetes/api-client.ts";
import { collectionPath, objectPath } from "../../../operator/adapters/kubernetes/paths.ts";
import { dataOf, fieldsOf, type Kind, type KubernetesObject, kinds } from "../../../operator/ports/kubernetes.ts";
import { BROKER_HTTP_PORT } from "../../../operator/resources/listeners.ts";
import { CLUSTER_LABEL, INSTANCE_LABEL, namesOf } from "../../../operator/specs/naming.ts";
import type { ClusterApi, FoundCluster } from "../../client/kubernetes/kubernetes-access.ts";
import { type BundleContents, REQUEST_TIMEOUT_MS, RESPONSE_BYTES_MAX } from "./bundle-contents.ts";
import { podMetrics } from "./pod-metrics.ts";

/* What a bundle reads from the API server. It includes no Secret, ConfigMap or MetadataShard. */

const OWNED_KINDS: readonly Kind[] = [
  "StatefulSet",
  "Deployment",
  "Service",
  "PersistentVolumeClaim",
  "PodDisruptionBudget",
  "NetworkPolicy",
];
const NAME_LABEL = "app.kubernetes.io/name";
const POD_NAMES = "tidemark,tidemark-console,tidemark-mirror";
/** The namespace of the installation instructions. */
const OPERATOR_NAMESPACE = "tidemark";
/** Tidemark's containers. The log of a sidecar may contain anything. */
const CONTAINERS: readonly string[] = ["broker", "console", "mirror", "operator"];
const METRICS_PORTS: Readonly<Record<string, number>> = { broker: BROKER_HTTP_PORT, operator: 8080 };
const LOG_LINES_MAX = 10_000;
/** Tidemark's operator, and the components of Kubernetes. */
const EVENT_SOURCE = /^(?:tidemark-operator|kubelet|default-scheduler|controllermanager|[a-z-]+-controller)$/;

const containerOf = (pod: KubernetesObject): string | undefined =>
  fieldsOf<V1Pod>(pod).spec?.containers.find(({ name }) => CONTAINERS.includes(name))?.name;

/** Null if the Secret cannot be read. */
export async function internalTokenOf({ place, ask }: ClusterApi): Promise<string | null> {
  const { status, body } = await ask(objectPath({ kind: "Secret", ...place, name: namesOf(place.name).secret }));
  const encoded = status === 200 ? dataOf(body as KubernetesObject)["current"] : undefined;
  return encoded === undefined ? null : Buffer.from(encoded, "base64").toString().trim();
}

export class KubernetesSources {
  readonly #contents: BundleContents;
  readonly #cluster: ClusterApi;
  readonly #config: KubeConfig;
  readonly #client: ApiClient;

  constructor(contents: BundleContents, cluster: ClusterApi) {
    this.#contents = contents;
    this.#cluster = cluster;
    this.#config = cluster.kubeconfig.config;
    this.#client = new ApiClient(this.#config);
  }

  /** The other files do not depend on the Cluster resource, which may be unreadable. */
  async collect(found: Promise<Pick<FoundCluster, "resource">>): Promise<void> {
    const contents = this.#contents;
    const { namespace, name } = this.#cluster.place;
    const listed = (kind: Kind, list: () => Promise<KubernetesObject[]>): Promise<KubernetesObject[] | null> =>
      contents.json(`resources/${kinds[kind].plural}.json`, list);
    const podSelector = `${NAME_LABEL} in (${POD_NAMES}),${INSTANCE_LABEL}=${name}`;
    const [pods, operators, ...others] = await Promise.all([
      listed("Pod", () => this.#list("Pod", namespace, podSelector)),
      contents.json("resources/operator-pods.json", () => this.#operatorPods()),
      contents.json("resources/clusters.json", async () => [(await found).resource]),
      ...OWNED_KINDS.map((kind) => listed(kind, () => this.#list(kind, namespace, `${CLUSTER_LABEL}=${name}`))),
      ...(["Topic", "User"] as const).map((kind) => listed(kind, () => this.#members(kind))),
    ]);
    const allPods = [...(pods ?? []), ...(operators ?? [])];
    if (pods === null) {
      for (const file of ["logs/", "metrics/"]) contents.skip(file, "the Cluster's pods could not be listed");
    }
    await Promise.all([
      contents.json("status.json", async () => (await found).resource.status ?? {}),
      contents.json("kubernetes-version.json", () => this.#get<object>("/version")),
      contents.json("events.json", () => this.#events([pods, ...others].flatMap((objects) => objects ?? []))),
      allPods.length === 0 ? null : listed("Node", () => this.#nodes(allPods)),
      // A pod on an unreachable node takes the whole timeout of each request, so all logs come before all metrics.
      ...allPods.flatMap((pod) => this.#logs(pod)),
      ...allPods.map((pod) => this.#metrics(pod)),
    ]);
    this.#client.close();
  }

  async #get<T>(path: string, isText = false): Promise<T> {
    const limits = { timeoutMs: REQUEST_TIMEOUT_MS, bytesMax: RESPONSE_BYTES_MAX };
    const { status, body, message } = await this.#client.request({ method: "GET", path, isText, ...limits });
    if (status === 200) return body as T;
    throw new TidemarkError(status === 403 ? "REFUSED" : "PEER_UNREACHABLE", message);
  }

  async #list(kind: Kind, namespace: string | null, labelSelector = ""): Promise<KubernetesObject[]> {
    const path = `${collectionPath(kind, namespace)}?${new URLSearchParams({ labelSelector }).toString()}`;
    const { items } = await this.#get<{ items: KubernetesObject[] }>(path);
    return items.map((item) => ({ ...item, kind }));
  }

  /** Lists all namespaces or, if the user may not, those of the candidates that the user may read. */
  async #listAnywhere(kind: Kind, candidates: readonly string[], labelSelector = ""): Promise<KubernetesObject[]> {
    try {
      return await this.#list(kind, null, labelSelector);
    } catch (error) {
      if (!isTidemarkError(error) || error.code !== "REFUSED") throw error;
      const lists = await Promise.allSettled(
        [...new Set(candidates)].map((one) => this.#list(kind, one, labelSelector)),
      );
      if (lists.every(({ status }) => status === "rejected")) throw error;
      return lists.flatMap((list) => (list.status === "fulfilled" ? list.value : []));
    }
  }

  async #operatorPods(): Promise<KubernetesObject[]> {
    const candidates = [this.#cluster.place.namespace, OPERATOR_NAMESPACE];
    const pods = await this.#listAnywhere("Pod", candidates, `${NAME_LABEL}=tidemark-operator`);
    if (pods.length > 0) return pods;
    throw new TidemarkError("REFUSED", "there is no operator pod in the namespaces that the user may read");
  }

  /** The Topics or Users of the Cluster. */
  async #members(kind: Kind): Promise<KubernetesObject[]> {
    const { namespace, name } = this.#cluster.place;
    return (await this.#listAnywhere(kind, [namespace])).filter(({ metadata, spec }) => {
      const { clusterRef } = spec as { clusterRef: { name: string; namespace?: string } };
      return clusterRef.name === name && (clusterRef.namespace ?? metadata.namespace) === namespace;
    });
  }

  async #nodes(pods: readonly KubernetesObject[]): Promise<KubernetesObject[]> {
    const names = new Set(pods.flatMap((pod) => fieldsOf<V1Pod>(pod).spec?.nodeName ?? []));
    const paths = [...names].map((name) => objectPath({ kind: "Node", namespace: "", name }));
    const nodes = await Promise.all(paths.map((path) => this.#get<KubernetesObject>(path)));
    // The list of images is long, and describes other applications.
    return nodes.map((node) => ({ ...node, status: { ...(node["status"] as object), images: undefined } }));
  }

  /** The Events of the Cluster, of these objects, and of broker pods that no longer exist. */
  async #events(objects: readonly KubernetesObject[]): Promise<object[]> {
    const { namespace, name } = this.#cluster.place;
    const keys = new Set([`Cluster/${name}`, ...objects.map(({ kind, metadata }) => `${kind}/${metadata.name}`)]);
    return (await this.#list("Event", namespace)).flatMap((object) => {
      const { involvedObject, source, reportingComponent, message, ...event } = fieldsOf<CoreV1Event>(object);
      const key = `${involvedObject?.kind}/${involvedObject?.name}`;
      if (!keys.has(key) && key.replace(/-\d+$/, "") !== `Pod/${namesOf(name).statefulSet}`) return [];
      const component = source?.component || reportingComponent || "";
      // The kubelet quotes the commands and the output of a sidecar's probes and hooks.
      const container = /\{(.*)\}/.exec(involvedObject?.fieldPath ?? "")?.[1];
      const isAllowed = EVENT_SOURCE.test(component) && (container === undefined || CONTAINERS.includes(container));
      return { ...event, involvedObject, component, ...(isAllowed && { message }) };
    });
  }

  #logs(pod: KubernetesObject): Promise<void>[] {
    const container = containerOf(pod);
    if (container === undefined) return [];
    const { namespace = "", name } = pod.metadata;
    const query = `container=${container}&tailLines=${LOG_LINES_MAX}`;
    const path = `${objectPath({ kind: "Pod", namespace, name })}/log?${query}`;
    const state = fieldsOf<V1Pod>(pod).status?.containerStatuses?.find((one) => one.name === container);
    const current = this.#contents.log(`logs/${name}.log`, () => this.#get(path, true));
    if (state?.lastState?.terminated === undefined) return [current];
    return [current, this.#contents.log(`logs/${name}.previous.log`, () => this.#get(`${path}&previous=true`, true))];
  }

  async #metrics(pod: KubernetesObject): Promise<void> {
    const port = METRICS_PORTS[containerOf(pod) ?? ""];
    if (port === undefined) return;
    const { namespace = "", name } = pod.metadata;
    await this.#contents.metrics(`metrics/${name}.txt`, () => podMetrics(this.#config, { namespace, pod: name, port }));
  }
}
