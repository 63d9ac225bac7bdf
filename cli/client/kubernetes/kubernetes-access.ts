import type { KubeConfig, V1Status } from "@kubernetes/client-node";
import { TidemarkError } from "#base/errors.ts";
import { ApiClient } from "../../../operator/adapters/kubernetes/api-client.ts";
import type { ApiAnswer } from "../../../operator/adapters/kubernetes/api-request.ts";
import { credentialsOf } from "../../../operator/adapters/kubernetes/kube-config.ts";
import { collectionPath, objectPath } from "../../../operator/adapters/kubernetes/paths.ts";
import type { ObjectName } from "../../../operator/ports/kubernetes.ts";
import { type Listener, listenersOf } from "../../../operator/specs/broker-json.ts";
import type { ClusterResource } from "../../../operator/specs/custom-resources.ts";
import { namesOf } from "../../../operator/specs/naming.ts";
import { securedCluster } from "../../../operator/specs/secured-cluster.ts";
import { isExternal } from "../../../operator/specs/services.ts";
import type { BrokerAccess } from "../../../client/access.ts";
import type { ClientSecurity } from "../../../client/security.ts";
import { addressOf, directDial } from "../../../client/network/dial.ts";
import { isAnyReachable } from "../reachable.ts";
import { securityAt } from "./admin-credentials.ts";
import { ForwardedBrokers } from "./forwarded-brokers.ts";
import { forwarded, trustAt } from "./listener-trust.ts";
import { type Kubeconfig, type KubeconfigOptions, readKubeconfig } from "./kubeconfig.ts";

export interface AccessOptions extends KubeconfigOptions {
  /** How clients connect; null: as the Cluster demands it. */
  readonly security: ClientSecurity | null;
}

const RESPONSE_TIMEOUT_MS = 10_000;
const REACHED_MS_MAX = 2000;

/**
 * The brokers of a Cluster on Kubernetes: at the addresses of a listener for outside if that can be reached from here,
 * else through the API server.
 * @param cluster  NAMESPACE/NAME; a NAME alone is in the context's namespace.
 * @throws TidemarkError BAD_INPUT, REFUSED, PEER_UNREACHABLE, each with what is missing.
 */
export function kubernetesAccess(cluster: string, options: AccessOptions): Promise<BrokerAccess> {
  return withCluster(cluster, options, async ({ kubeconfig, place, resource, ask }) => {
    const outside = await reachedFromHere(resource);
    const listener = outside?.listener ?? insideListener(resource);
    const security = options.security ?? {
      ...(await trustAt(listener, place, ask)),
      ...(await securityAt(listener, place, ask)),
    };
    if (outside === null) {
      return await forwardedAccess(kubeconfig, { place, resource, listener, security: forwarded(security) });
    }
    const { brokers } = outside;
    return { brokers, name: brokers.join(","), dial: directDial, security, close: () => {} };
  });
}

/** The name of a Cluster that has not been read yet, and its API server. */
export interface ClusterApi {
  readonly kubeconfig: Kubeconfig;
  readonly place: ObjectName;
  /** Reads a path of the API server. */
  readonly ask: (path: string) => Promise<ApiAnswer>;
}

export interface FoundCluster extends ClusterApi {
  /** With the defaults of its security level. */
  readonly resource: ClusterResource;
}

/** Reads the Cluster, and keeps the connection to the API server open while `use` runs. */
export function withCluster<T>(
  cluster: string,
  options: KubeconfigOptions,
  use: (found: FoundCluster) => Promise<T>,
): Promise<T> {
  return withClusterApi(cluster, options, async (api) => use(await findCluster(api)));
}

/** @throws TidemarkError BAD_INPUT if the Cluster does not exist; REFUSED or PEER_UNREACHABLE if it cannot be read. */
export async function findCluster({ kubeconfig, place, ask }: ClusterApi): Promise<FoundCluster> {
  return { kubeconfig, place, resource: securedCluster(await clusterAt(kubeconfig, place, ask)), ask };
}

/** Keeps the connection to the API server open while `use` runs. */
export async function withClusterApi<T>(
  cluster: string,
  options: KubeconfigOptions,
  use: (api: ClusterApi) => Promise<T>,
): Promise<T> {
  const kubeconfig = readKubeconfig(options, process.env);
  const place = placeOf(cluster, { option: "--cluster", namespace: kubeconfig.namespace });
  const client = await clientOf(kubeconfig.config, kubeconfig.context);
  const ask = (path: string): Promise<ApiAnswer> =>
    client.request({ method: "GET", path, timeoutMs: RESPONSE_TIMEOUT_MS });
  try {
    return await use({ kubeconfig, place, ask });
  } finally {
    client.close();
  }
}

function insideListener(resource: ClusterResource): Listener {
  const listeners = listenersOf(resource);
  return listeners.find((one) => !isExternal(one)) ?? listeners[0]!;
}

async function forwardedAccess(
  { config }: Kubeconfig,
  {
    place: { namespace, name },
    resource,
    listener,
    security,
  }: { place: ObjectName; resource: ClusterResource; listener: Listener; security: ClientSecurity },
): Promise<BrokerAccess> {
  const brokers = await ForwardedBrokers.open({
    config,
    namespace,
    name: `Cluster ${namespace}/${name}`,
    port: listener.port,
    security,
    podOf: namesOf(name).pod,
    brokers: Array.from({ length: resource.spec.replicas }, (_, ordinal) => ordinal),
  });
  const close = (): void => brokers.close();
  return {
    brokers: brokers.addresses,
    name: `Cluster ${namespace}/${name}`,
    dial: brokers,
    security,
    close,
  };
}

/** Parses the NAMESPACE/NAME or NAME of an option. @throws TidemarkError BAD_INPUT */
export function placeOf(text: string, { option, namespace }: { option: string; namespace: string }): ObjectName {
  const [, own = namespace, name] = /^(?:([a-z0-9.-]+)\/)?([a-z0-9.-]+)$/.exec(text) ?? [];
  if (name !== undefined) return { namespace: own, name };
  throw new TidemarkError("BAD_INPUT", `${option} ${text}: must be NAMESPACE/NAME or NAME`);
}

async function clusterAt(
  { config, context }: Kubeconfig,
  place: ObjectName,
  ask: (path: string) => Promise<ApiAnswer>,
): Promise<ClusterResource> {
  const answer = await ask(objectPath({ kind: "Cluster", ...place }));
  if (answer.status === 200) return answer.body as ClusterResource;
  if (answer.status === 404) throw await notThere(place, context, answer, ask);
  throw refusalOf(answer, config, context);
}

async function clientOf(config: KubeConfig, context: string): Promise<ApiClient> {
  try {
    // Reports an invalid URL or unusable credentials as bad input, and not as an unreachable server.
    await credentialsOf(config);
    return new ApiClient(config);
  } catch (cause) {
    const says = `context ${context} of the kubeconfig cannot be used: ${reasonOf(cause)}`;
    throw new TidemarkError("BAD_INPUT", says, { cause });
  }
}

function reasonOf(cause: unknown): string {
  if (!Error.isError(cause)) return String(cause);
  // Its message quotes what the command printed: that may be a token.
  if (cause.name === "SyntaxError") return "its user's exec credential plugin did not print valid JSON";
  return cause.message.split("\n", 1)[0] || "no reason given";
}

/** Names those that are there, as far as we may see them. */
async function notThere(
  { namespace, name }: ObjectName,
  context: string,
  { body }: ApiAnswer,
  ask: (path: string) => Promise<ApiAnswer>,
): Promise<TidemarkError> {
  const { details } = (body ?? {}) as V1Status;
  // A server that does not know the kind says nothing of an object.
  if (details === undefined) {
    return new TidemarkError("BAD_INPUT", `the Cluster CRD is not installed in context ${context}; install the chart`);
  }
  const listed = await ask(collectionPath("Cluster", namespace));
  const { items = [] } = (listed.body ?? {}) as { items?: readonly ClusterResource[] };
  const names = items.map(({ metadata }) => metadata.name).sort((a, b) => (a < b ? -1 : 1));
  const others = names.length === 0 ? `there is none in namespace ${namespace}` : `available: ${names.join(", ")}`;
  const known = listed.status === 200 ? `; ${others}` : "";
  return new TidemarkError("BAD_INPUT", `there is no Cluster ${namespace}/${name}${known}`);
}

function refusalOf({ status, message }: ApiAnswer, config: KubeConfig, context: string): TidemarkError {
  const server = `the API server of context ${context} (${withoutUser(config.getCurrentCluster()?.server)})`;
  if (status === 0) return new TidemarkError("PEER_UNREACHABLE", `${server} is unreachable: ${message}`);
  if (status === 401) return new TidemarkError("REFUSED", `${server} rejected the kubeconfig's credentials`);
  // Of what is forbidden it says itself who may not do what.
  return new TidemarkError("REFUSED", `${server} rejected the request: ${message}`);
}

/** The URL of a server as it may be shown: a name and a password in it are for the server alone. */
const withoutUser = (url: string | undefined): string => (url ?? "").replace(/\/\/[^/]*@/, "//");

/** The first external listener that responds, with its bootstrap addresses; null if none does. */
async function reachedFromHere(cluster: ClusterResource): Promise<{ listener: Listener; brokers: string[] } | null> {
  const { listeners = [] } = (cluster.status ?? {}) as { listeners?: { name: string; bootstrap: string }[] };
  for (const listener of listenersOf(cluster).filter(isExternal)) {
    const brokers = (listeners.find(({ name }) => name === listener.name)?.bootstrap ?? "")
      .split(",")
      .filter((one) => one !== "");
    if (brokers.length > 0 && (await isAnyReachable(brokers.map(addressOf), REACHED_MS_MAX)))
      return { listener, brokers };
  }
  return null;
}
