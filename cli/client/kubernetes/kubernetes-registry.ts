import { TidemarkError } from "#base/errors.ts";
import { isPasswordMechanism } from "#contract/users.ts";
import { mechanismsOf } from "../../../operator/resources/security.ts";
import { httpApiPortOf, type Listener, listenersOf } from "../../../operator/specs/broker-json.ts";
import type { ClusterResource } from "../../../operator/specs/custom-resources.ts";
import { namesOf } from "../../../operator/specs/naming.ts";
import { endpointOf, type RegistryAccess } from "../registry-endpoints.ts";
import { securityAt } from "./admin-credentials.ts";
import { type AccessOptions, withCluster } from "./kubernetes-access.ts";
import { forwarded, trustAt } from "./listener-trust.ts";
import { PodRelay } from "./pod-relay.ts";

/** Any broker serves the registry, so a few are enough to survive a rolling restart. */
const PODS_MAX = 5;

/**
 * The schema registry of a Cluster on Kubernetes, through the API server.
 * @throws TidemarkError BAD_INPUT, REFUSED, PEER_UNREACHABLE
 */
export function kubernetesRegistry(cluster: string, options: AccessOptions): Promise<RegistryAccess> {
  return withCluster(cluster, options, async ({ kubeconfig, place, resource, ask }) => {
    const name = `Cluster ${place.namespace}/${place.name}`;
    const { http, replicas } = resource.spec;
    if (http?.schemaRegistry === undefined) {
      throw new TidemarkError("REFUSED", `${name} has no schema registry; set spec.http.schemaRegistry: {}`);
    }
    const security = forwarded({
      ...(options.security?.tls === undefined ? await trustAt(http, place, ask) : {}),
      ...(options.security ?? (await securityAt(loginListenerOf(resource), place, ask))),
    });
    const target = { namespace: place.namespace, port: httpApiPortOf(resource)! };
    const pods = Array.from({ length: Math.min(replicas, PODS_MAX) }, (_, ordinal) => namesOf(place.name).pod(ordinal));
    const relays = await Promise.all(pods.map((pod) => PodRelay.to(kubeconfig.config, { ...target, pod })));
    const scheme = http.tls === undefined ? "http" : "https";
    return {
      name,
      endpoints: relays.map(({ port }) => endpointOf(`${scheme}://127.0.0.1:${port}`, security)),
      fault: () => relays.find(({ fault }) => fault !== null)?.fault ?? null,
      close() {
        for (const relay of relays) relay.close();
      },
    };
  });
}

/** The HTTP API accepts the passwords of any listener. Without such a listener, it admits whom the first one admits. */
function loginListenerOf(resource: ClusterResource): Listener {
  const listeners = listenersOf(resource);
  const acceptsPasswords = ({ authentication }: Listener): boolean =>
    authentication !== undefined && mechanismsOf(authentication).some(isPasswordMechanism);
  return listeners.find(acceptsPasswords) ?? listeners.find((one) => one.authentication === undefined) ?? listeners[0]!;
}
