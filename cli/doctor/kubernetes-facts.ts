import type { V1ClusterRole, V1Deployment, V1PersistentVolumeClaim, V1Pod } from "@kubernetes/client-node";
import { collectionPath, objectPath, selectorQuery } from "../../operator/adapters/kubernetes/paths.ts";
import type { KubernetesObject } from "../../operator/ports/kubernetes.ts";
import type { ClusterResource, TopicResource } from "../../operator/specs/custom-resources.ts";
import { CLUSTER_LABEL, namesOf } from "../../operator/specs/naming.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import type { FoundCluster } from "../client/kubernetes/kubernetes-access.ts";
import { type BrokerFacts, readBrokerFacts } from "./broker-facts.ts";
import { type Fact, known, Unknown } from "./check.ts";
import { READ_TIMEOUT_MS, readFact } from "./read-fact.ts";

export interface ResourceFacts {
  readonly nowMs: number;
  readonly cluster: ClusterResource;
  readonly brokerPods: Fact<readonly V1Pod[]>;
  readonly topicResources: Fact<readonly TopicResource[]>;
  /** The Deployment of the operator that watches the Cluster's namespace. */
  readonly operator: Fact<V1Deployment>;
  readonly hasFlowSchema: Fact<boolean>;
  readonly hasAlertRules: Fact<boolean>;
  /** This fact and the following ones decide only which fix is printed. */
  readonly hasPrometheusCrds: Fact<boolean>;
  readonly nodes: Fact<readonly KubernetesObject[]>;
  /** The PersistentVolume of broker 0. */
  readonly firstVolume: Fact<KubernetesObject>;
  /** From the chart's ClusterRoles, as "VERB RESOURCE". Null if the chart creates no roles. */
  readonly operatorPermissions: Fact<readonly string[] | null>;
}

export type KubernetesFacts = ResourceFacts & BrokerFacts;

type Api = Pick<FoundCluster, "place" | "resource" | "ask">;
type Labels = Readonly<Record<string, string>>;

const RBAC_PATH = "/apis/rbac.authorization.k8s.io/v1";
const PROMETHEUS_PATH = "/apis/monitoring.coreos.com/v1";
const PAGE_SIZE = "500";
/** The chart puts it on all of its objects. */
const CHART_LABELS = { "app.kubernetes.io/name": "tidemark-operator" };

/** Empty if the API server does not know the kind. @throws Unknown */
async function list<T>({ ask }: Api, path: string, labels?: Labels): Promise<T[]> {
  const pages: T[][] = [];
  let next = "";
  do {
    const query = new URLSearchParams({ ...selectorQuery(labels), limit: PAGE_SIZE, ...(next && { continue: next }) });
    const { status, body, message } = await ask(`${path}?${query}`);
    if (status === 404) return [];
    if (status !== 200) throw new Unknown(message);
    const page = body as { items?: T[]; metadata?: { continue?: string } };
    pages.push(page.items ?? []);
    next = page.metadata?.continue ?? "";
  } while (next !== "");
  return pages.flat();
}

/** Null if the API server does not have it. @throws Unknown */
async function get<T>({ ask }: Api, path: string): Promise<T | null> {
  const { status, body, message } = await ask(path);
  if (status === 404) return null;
  if (status !== 200) throw new Unknown(message);
  return body as T;
}

async function firstVolumeOf(api: Api): Promise<KubernetesObject> {
  const { namespace, name: cluster } = api.place;
  const path = objectPath({ kind: "PersistentVolumeClaim", namespace, name: namesOf(cluster).claim(0) });
  const name = (await get<V1PersistentVolumeClaim>(api, path))?.spec?.volumeName;
  if (name === undefined) throw new Unknown("its PVC is not bound");
  const volume = await get<KubernetesObject>(api, objectPath({ kind: "PersistentVolume", namespace: "", name }));
  return known(volume ?? new Unknown("it does not exist"));
}

async function brokerPodsOf(api: Api): Promise<V1Pod[]> {
  const { namespace, name } = api.place;
  const pods = await list<V1Pod>(api, collectionPath("Pod", namespace), { [CLUSTER_LABEL]: name });
  return pods.filter(({ metadata }) => metadata?.name?.startsWith(`${namesOf(name).statefulSet}-`));
}

async function topicResourcesOf(api: Api): Promise<TopicResource[]> {
  const { namespace, name } = api.place;
  const { from, names = [], selector } = api.resource.spec.allowedNamespaces ?? {};
  const namespaces = from === "All" || selector !== undefined ? [null] : [...new Set([namespace, ...names])];
  const lists = await Promise.all(namespaces.map((one) => list<TopicResource>(api, collectionPath("Topic", one))));
  return lists.flat().filter(({ metadata, spec: { clusterRef }, status }) => {
    if (status?.conditions?.some(({ reason }) => reason === "NamespaceNotAllowed") === true) return false;
    return clusterRef.name === name && (clusterRef.namespace ?? metadata.namespace) === namespace;
  });
}

async function operatorOf(api: Api): Promise<V1Deployment> {
  const { namespace } = api.place;
  const watchesCluster = ({ spec }: V1Deployment): boolean => {
    const variables = spec?.template.spec?.containers.flatMap(({ env = [] }) => env) ?? [];
    const watched = variables.find(({ name }) => name === "WATCH_NAMESPACES")?.value ?? "";
    return watched === "" || watched.split(",").includes(namespace);
  };
  // The Cluster's namespace comes first, because a user may be limited to it.
  for (const scope of [namespace, null]) {
    const found = (await list<V1Deployment>(api, collectionPath("Deployment", scope), CHART_LABELS)).find(
      watchesCluster,
    );
    if (found !== undefined) return found;
  }
  throw new Unknown(`no Deployment of the chart watches namespace ${namespace}`);
}

/** The objects of the operator's release in a collection, whose path may depend on the release's namespace. */
async function ofRelease<T>(api: Api, { metadata }: V1Deployment, pathIn: (namespace: string) => string): Promise<T[]> {
  const { namespace = "", labels = {} } = metadata ?? {};
  const instance = "app.kubernetes.io/instance";
  return await list<T>(api, pathIn(namespace), { ...CHART_LABELS, [instance]: labels[instance] ?? "" });
}

async function permissionsOf(api: Api, operator: V1Deployment): Promise<string[] | null> {
  const roles = await ofRelease(api, operator, (namespace) => `${RBAC_PATH}/namespaces/${namespace}/roles`);
  if (roles.length === 0) return null;
  const clusterRoles = await ofRelease<V1ClusterRole>(api, operator, () => `${RBAC_PATH}/clusterroles`);
  // A release in another namespace can have the same name.
  const own = clusterRoles.find(
    ({ metadata }) => metadata?.name === `tidemark-operator-${operator.metadata?.namespace}`,
  );
  return (own?.rules ?? []).flatMap(({ verbs, resources = [] }) =>
    verbs.flatMap((verb) => resources.map((resource) => `${verb} ${resource}`)),
  );
}

export async function readResourceFacts(api: Api, deadline: AbortSignal): Promise<ResourceFacts> {
  const operator = operatorOf(api);
  const isInstalled = async (pathIn: (namespace: string) => string): Promise<boolean> =>
    (await ofRelease(api, await operator, pathIn)).length > 0;
  const flowSchemas = (): string => "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas";
  const rules = (namespace: string): string => `${PROMETHEUS_PATH}/namespaces/${namespace}/prometheusrules`;
  const hasPrometheusCrds = async (): Promise<boolean> => (await get(api, PROMETHEUS_PATH)) !== null;
  const permissions = async (): Promise<string[] | null> => permissionsOf(api, await operator);
  const read = <T>(what: string, reading: Promise<T>): Promise<Fact<T>> => readFact(what, reading, deadline);
  const readings = {
    brokerPods: read("the brokers' pods", brokerPodsOf(api)),
    topicResources: read("the Topics", topicResourcesOf(api)),
    operator: read("the operator's Deployment", operator),
    hasFlowSchema: read("the operator's FlowSchemas", isInstalled(flowSchemas)),
    hasAlertRules: read("the operator's PrometheusRule", isInstalled(rules)),
    hasPrometheusCrds: read("the Prometheus operator's CRDs", hasPrometheusCrds()),
    nodes: read("the nodes", list<KubernetesObject>(api, collectionPath("Node", null))),
    firstVolume: read("the volume of broker 0", firstVolumeOf(api)),
    operatorPermissions: read("the operator's roles", permissions()),
  };
  const found = await Promise.all(Object.entries(readings).map(async ([key, reading]) => [key, await reading]));
  const facts = Object.fromEntries(found) as { [Key in keyof typeof readings]: Awaited<(typeof readings)[Key]> };
  return { nowMs: Date.now(), cluster: api.resource, ...facts };
}

export async function readKubernetesFacts(api: Api, options: ClientOptions): Promise<KubernetesFacts> {
  const deadline = AbortSignal.timeout(READ_TIMEOUT_MS);
  const count = api.resource.status?.["topics"];
  const topicCount = typeof count === "number" ? count : new Unknown("the Cluster's status does not count them");
  const [resources, brokers] = await Promise.all([
    readResourceFacts(api, deadline),
    readBrokerFacts(options, { deadline, topicCount, hasAuthorizer: api.resource.spec.authorization !== undefined }),
  ]);
  return { ...resources, ...brokers };
}
