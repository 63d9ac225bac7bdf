import type { V1Deployment, V1Pod } from "@kubernetes/client-node";
import { collectionPath, selectorQuery } from "../../operator/adapters/kubernetes/paths.ts";
import type { ClusterResource, TopicResource } from "../../operator/specs/custom-resources.ts";
import { CLUSTER_LABEL, namesOf } from "../../operator/specs/naming.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import type { FoundCluster } from "../client/kubernetes/kubernetes-access.ts";
import { type BrokerFacts, readBrokerFacts } from "./broker-facts.ts";
import { type Fact, Unknown } from "./check.ts";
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
}

export type KubernetesFacts = ResourceFacts & BrokerFacts;

type Api = Pick<FoundCluster, "place" | "resource" | "ask">;
type Labels = Readonly<Record<string, string>>;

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

async function brokerPodsOf(api: Api): Promise<V1Pod[]> {
  const { namespace, name } = api.place;
  const pods = await list<V1Pod>(api, collectionPath("Pod", namespace), { [CLUSTER_LABEL]: name });
  return pods.filter(({ metadata }) => metadata?.name?.startsWith(`${namesOf(name).statefulSet}-`));
}

async function topicResourcesOf(api: Api): Promise<TopicResource[]> {
  const { namespace, name } = api.place;
  const { from, names = [] } = api.resource.spec.allowedNamespaces ?? {};
  const namespaces = from === "All" ? [null] : [...new Set([namespace, ...names])];
  const lists = await Promise.all(namespaces.map((one) => list<TopicResource>(api, collectionPath("Topic", one))));
  return lists.flat().filter(({ metadata, spec: { clusterRef } }) => {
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

export async function readResourceFacts(api: Api, deadline: AbortSignal): Promise<ResourceFacts> {
  const operator = operatorOf(api);
  const isInstalled = async (pathIn: (namespace: string) => string): Promise<boolean> => {
    const { namespace = "", labels = {} } = (await operator).metadata ?? {};
    const instance = "app.kubernetes.io/instance";
    return (await list(api, pathIn(namespace), { ...CHART_LABELS, [instance]: labels[instance] ?? "" })).length > 0;
  };
  const flowSchemas = (): string => "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas";
  const rules = (namespace: string): string => `/apis/monitoring.coreos.com/v1/namespaces/${namespace}/prometheusrules`;
  const [brokerPods, topicResources, deployment, hasFlowSchema, hasAlertRules] = await Promise.all([
    readFact("the brokers' pods", brokerPodsOf(api), deadline),
    readFact("the Topics", topicResourcesOf(api), deadline),
    readFact("the operator's Deployment", operator, deadline),
    readFact("the operator's FlowSchemas", isInstalled(flowSchemas), deadline),
    readFact("the operator's PrometheusRule", isInstalled(rules), deadline),
  ]);
  const found = { brokerPods, topicResources, operator: deployment, hasFlowSchema, hasAlertRules };
  return { nowMs: Date.now(), cluster: api.resource, ...found };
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
