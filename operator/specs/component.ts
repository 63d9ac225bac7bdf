import { SYSTEM_PREFIX } from "#contract/users.ts";
import type { KubernetesObject, ObjectMeta } from "../ports/kubernetes.ts";
import { namespaceOf } from "./context.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { CLUSTER_LABEL, MANAGED_LABELS, namesOf, ownerOf } from "./naming.ts";
import { FIXED_USER, RESTRICTED_CONTAINER } from "./pod.ts";

/*
 * The objects of a Cluster's console or mirror, all named NAME-COMPONENT. The Cluster owns the Service, and the Service
 * owns the others. So deleting the Service removes the component, although the operator may delete neither Secrets nor
 * Deployments. An operator that does not know the component deletes its Service too.
 */

export const COMPONENTS = ["console", "mirror"] as const;
export type Component = (typeof COMPONENTS)[number];

export interface ComponentOf {
  readonly cluster: ClusterResource;
  readonly component: Component;
}

/** No User, token or client certificate can have this name. */
export const componentUserOf = (component: Component): string => `${SYSTEM_PREFIX}${component}`;

/** The pods' labels. They omit CLUSTER_LABEL, because every release takes a pod with that label for a broker. */
export const componentSelectorOf = (component: Component, cluster: string): Record<string, string> => ({
  "app.kubernetes.io/name": `tidemark-${component}`,
  "app.kubernetes.io/instance": cluster,
  "app.kubernetes.io/component": component,
});

/** The options with which kubectl selects the pods. */
export function kubectlSelectorOf(component: Component, cluster: { namespace: string; name: string }): string {
  const labels = Object.entries(componentSelectorOf(component, cluster.name)).map(([key, value]) => `${key}=${value}`);
  return `--namespace ${cluster.namespace} --selector ${labels.join()}`;
}

/** An object with the component's name may belong to another application. */
export const isComponentObject = (
  { metadata: { labels } }: KubernetesObject,
  { cluster, component }: ComponentOf,
): boolean => labels?.[CLUSTER_LABEL] === cluster.metadata.name && labels["app.kubernetes.io/component"] === component;

export function componentMetadataOf({ cluster, component }: ComponentOf, owner: KubernetesObject): ObjectMeta {
  const { name } = cluster.metadata;
  return {
    name: namesOf(name)[component],
    namespace: namespaceOf(cluster),
    labels: {
      ...componentSelectorOf(component, name),
      "app.kubernetes.io/part-of": "tidemark",
      ...MANAGED_LABELS,
      [CLUSTER_LABEL]: name,
    },
    ownerReferences: [ownerOf(owner)],
  };
}

/** No role is bound to it. The namespace's default ServiceAccount may have roles, or a cloud identity. */
export const componentAccountOf = (of: ComponentOf, service: KubernetesObject): KubernetesObject => ({
  apiVersion: "v1",
  kind: "ServiceAccount",
  metadata: componentMetadataOf(of, service),
  automountServiceAccountToken: false,
});

export interface ComponentPod {
  /** The platform chooses the pod's user, unless the Cluster does. */
  readonly hasPlatformUser: boolean;
  readonly container: object;
  readonly volumes: readonly object[];
}

/** A pod that meets the `restricted` Pod Security profile. */
export function componentPodSpecOf({ cluster, component }: ComponentOf, pod: ComponentPod): object {
  const { podSecurityContext, tolerations, imagePullSecrets, imagePullPolicy } = cluster.spec;
  const pulling = imagePullPolicy === undefined ? {} : { imagePullPolicy };
  return {
    serviceAccountName: namesOf(cluster.metadata.name)[component],
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    terminationGracePeriodSeconds: 10,
    securityContext: {
      runAsNonRoot: true,
      ...(podSecurityContext ?? (pod.hasPlatformUser ? {} : FIXED_USER)),
      seccompProfile: { type: "RuntimeDefault" },
    },
    ...(tolerations === undefined ? {} : { tolerations }),
    ...(imagePullSecrets === undefined ? {} : { imagePullSecrets }),
    containers: [{ name: component, ...pulling, ...pod.container, securityContext: RESTRICTED_CONTAINER }],
    volumes: pod.volumes,
  };
}
