import type { KubeConfig, V1Pod } from "@kubernetes/client-node";
import { isTidemarkError } from "#base/errors.ts";
import { objectPath } from "../../../operator/adapters/kubernetes/paths.ts";
import { dataOf, fieldsOf, type Kind, type KubernetesObject, kinds } from "../../../operator/ports/kubernetes.ts";
import { BROKER_HTTP_PORT, DEFAULT_LISTENERS } from "../../../operator/resources/listeners.ts";
import { CLUSTER_LABEL, INSTANCE_LABEL, namesOf } from "../../../operator/specs/naming.ts";
import type { ClusterApi, FoundCluster } from "../../client/kubernetes/kubernetes-access.ts";
import { CONTAINERS } from "./allowed-fields.ts";
import { ApiReader } from "./api-reader.ts";
import { type AttemptOptions, type BundleContents, LOG_SHORTENED } from "./bundle-contents.ts";
import { collectEvents } from "./kubernetes-events.ts";
import { ObjectList } from "./object-list.ts";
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
const METRICS_PORTS: Readonly<Record<string, number>> = { broker: BROKER_HTTP_PORT, operator: 8080 };
const LOG_LINES_MAX = 10_000;
/** For a second request, if the log was too large or too slow. */
const SHORT_LOG_LINES = 500;

const fileOf = (kind: Kind): string => `resources/${kinds[kind].plural}.json`;

const containerOf = (pod: KubernetesObject): string | undefined =>
  fieldsOf<V1Pod>(pod).spec?.containers.find(({ name }) => CONTAINERS.includes(name))?.name;

/** A pod that is not ready may be on an unreachable node, where each request takes its whole timeout. */
const optionsFor = (pod: KubernetesObject): AttemptOptions => ({
  mayHang: !fieldsOf<V1Pod>(pod).status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True"),
});

/** Null if the Secret cannot be read. */
export async function internalTokenOf({ place, ask }: ClusterApi): Promise<string | null> {
  const { status, body } = await ask(objectPath({ kind: "Secret", ...place, name: namesOf(place.name).secret }));
  const encoded = status === 200 ? dataOf(body as KubernetesObject)["current"] : undefined;
  return encoded === undefined ? null : Buffer.from(encoded, "base64").toString().trim();
}

export class KubernetesSources {
  readonly #contents: BundleContents;
  readonly #place: ClusterApi["place"];
  readonly #config: KubeConfig;
  readonly #api: ApiReader;

  constructor(contents: BundleContents, cluster: ClusterApi) {
    this.#contents = contents;
    this.#place = cluster.place;
    this.#config = cluster.kubeconfig.config;
    this.#api = new ApiReader(this.#config);
  }

  /** Each file waits only for what it needs. The Cluster resource may be unreadable. */
  async collect(found: Promise<Pick<FoundCluster, "resource">>): Promise<void> {
    const contents = this.#contents;
    const clusters = (await contents.json(fileOf("Cluster"), async () => [(await found).resource])) ?? [];
    const ordinals = Array.from({ length: clusters[0]?.spec.replicas ?? 0 }, (_, ordinal) => ordinal);
    const listeners = clusters[0]?.spec.listeners?.map(({ name }) => name ?? DEFAULT_LISTENERS[0].name) ?? [];
    const pods = this.#pods(ordinals.map(namesOf(this.#place.name).pod));
    const operators = this.#operatorPods();
    const others = [...OWNED_KINDS.map((kind) => this.#owned(kind)), this.#members("Topic"), this.#members("User")];
    const objects = Promise.all([pods, ...others]).then((lists) => [...clusters, ...lists.flat()]);
    await Promise.all([
      contents.json("status.json", async () => (await found).resource.status ?? {}),
      contents.json("kubernetes-version.json", () => this.#api.get<object>("/version")),
      collectEvents(contents, this.#api, { place: this.#place, ordinals, listeners, objects }),
      ...[pods, operators].map(async (list) => this.#logsAndMetrics(await list)),
      Promise.all([pods, operators]).then((lists) => this.#nodes(lists.flat())),
    ]);
    this.#api.close();
  }

  #list(file: string, isWanted: (object: KubernetesObject) => boolean = () => true): ObjectList {
    return new ObjectList(this.#contents, this.#api, { file, isWanted });
  }

  async #owned(kind: Kind): Promise<KubernetesObject[]> {
    const { namespace, name } = this.#place;
    const list = this.#list(fileOf(kind));
    await list.read({ kind, namespace, selectors: { labelSelector: `${CLUSTER_LABEL}=${name}` } });
    return list.addToBundle();
  }

  /** If the list fails, the brokers' pods are read by name. */
  async #pods(brokerPods: readonly string[]): Promise<KubernetesObject[]> {
    const { namespace, name } = this.#place;
    const list = this.#list(fileOf("Pod"));
    const selectors = { labelSelector: `${NAME_LABEL} in (${POD_NAMES}),${INSTANCE_LABEL}=${name}` };
    const isListed = await list.read({ kind: "Pod", namespace, selectors });
    if (!isListed) await Promise.all(brokerPods.map((pod) => list.get({ kind: "Pod", namespace, name: pod })));
    const pods = list.addToBundle();
    const lacks = (files: readonly string[], reason: string): void => {
      for (const file of files) this.#contents.lacks(file, reason);
    };
    if (pods.length === 0) {
      lacks(["logs/", "metrics/"], isListed ? "the Cluster has no pods" : "the Cluster's pods could not be listed");
      return pods;
    }
    for (const pod of new Set(brokerPods).difference(new Set(pods.map(({ metadata }) => metadata.name)))) {
      lacks([`logs/${pod}.log`, `metrics/${pod}.txt`], `the pod ${isListed ? "does not exist" : "could not be read"}`);
    }
    return pods;
  }

  async #operatorPods(): Promise<KubernetesObject[]> {
    const file = "resources/operator-pods.json";
    const list = this.#list(file);
    const selectors = { labelSelector: `${NAME_LABEL}=tidemark-operator` };
    await list.readAnywhere({ kind: "Pod", selectors }, [this.#place.namespace, OPERATOR_NAMESPACE]);
    if (!list.isEmpty) return list.addToBundle();
    this.#contents.lacks(file, "there is no operator pod");
    return [];
  }

  /** The Topics or Users of the Cluster. */
  async #members(kind: Kind): Promise<KubernetesObject[]> {
    const { namespace, name } = this.#place;
    const list = this.#list(fileOf(kind), ({ metadata, spec }) => {
      const { clusterRef } = (spec ?? {}) as { clusterRef?: { name: string; namespace?: string } };
      return clusterRef?.name === name && (clusterRef.namespace ?? metadata.namespace) === namespace;
    });
    await list.readAnywhere({ kind }, [namespace]);
    return list.addToBundle();
  }

  async #nodes(pods: readonly KubernetesObject[]): Promise<void> {
    const file = fileOf("Node");
    const names = new Set(pods.flatMap((pod) => fieldsOf<V1Pod>(pod).spec?.nodeName ?? []));
    if (names.size === 0) return this.#contents.lacks(file, "no collected pod is assigned to a node");
    const list = this.#list(file);
    await Promise.all([...names].map((name) => list.get({ kind: "Node", namespace: "", name })));
    // The list of images is long, and describes other applications.
    list.addToBundle((node) => [{ ...node, status: { ...(node["status"] as object), images: undefined } }]);
  }

  async #logsAndMetrics(pods: readonly KubernetesObject[]): Promise<void> {
    // The logs are requested first, because they matter more if time runs out.
    await Promise.all([...pods.flatMap((pod) => this.#logs(pod)), ...pods.map((pod) => this.#metrics(pod))]);
  }

  #logs(pod: KubernetesObject): Promise<void>[] {
    const container = containerOf(pod);
    if (container === undefined) return [];
    const { namespace = "", name } = pod.metadata;
    const path = `${objectPath({ kind: "Pod", namespace, name })}/log?container=${container}`;
    const state = fieldsOf<V1Pod>(pod).status?.containerStatuses?.find((one) => one.name === container);
    const current = this.#log(pod, { file: `logs/${name}.log`, path });
    if (state?.lastState?.terminated === undefined) return [current];
    return [current, this.#log(pod, { file: `logs/${name}.previous.log`, path: `${path}&previous=true` })];
  }

  #log(pod: KubernetesObject, { file, path }: { file: string; path: string }): Promise<void> {
    const tail = async (lines: number): Promise<string> => {
      const text = await this.#api.get<string>(`${path}&tailLines=${lines}`, { isText: true });
      if (text.split("\n").length > lines) this.#contents.lacks(file, LOG_SHORTENED);
      return text;
    };
    const read = (): Promise<string> =>
      tail(LOG_LINES_MAX).catch((error: unknown) => {
        if (!isTidemarkError(error) || !error.isRetriable) throw error;
        return tail(SHORT_LOG_LINES);
      });
    return this.#contents.log(file, read, optionsFor(pod));
  }

  async #metrics(pod: KubernetesObject): Promise<void> {
    const port = METRICS_PORTS[containerOf(pod) ?? ""];
    if (port === undefined) return;
    const { namespace = "", name } = pod.metadata;
    const read = (): Promise<string> => podMetrics(this.#config, { namespace, pod: name, port });
    await this.#contents.metrics(`metrics/${name}.txt`, read, optionsFor(pod));
  }
}
