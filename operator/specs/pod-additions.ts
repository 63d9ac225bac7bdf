import type { ClusterSpec } from "../resources/cluster.ts";
import { CUSTOM_VOLUME_PREFIX } from "../resources/container-fields.ts";
import { type PodAdditions, podAdditionsProblem } from "../resources/pod-additions.ts";

export type TemplateAdditions = Readonly<Record<"env" | "volumes" | "volumeMounts" | "sidecars", readonly object[]>>;

const prefixed = (items: readonly { readonly name: string }[] = []): object[] =>
  items.map((item) => ({ ...item, name: `${CUSTOM_VOLUME_PREFIX}${item.name}` }));

/** A `fieldRef` is atomic in server-side apply, so it must include the default that the API server adds. */
const variablesOf = (env: PodAdditions["env"] = []): object[] =>
  env.map((variable) => {
    const fieldRef = variable.valueFrom?.fieldRef;
    return fieldRef ? { ...variable, valueFrom: { fieldRef: { apiVersion: "v1", ...fieldRef } } } : variable;
  });

/** A Cluster's additions to the pod template. They are empty for an invalid spec, which is planned but not applied. */
export function templateAdditionsOf(spec: ClusterSpec): TemplateAdditions {
  const valid: PodAdditions = podAdditionsProblem(spec) === null ? spec : {};
  return {
    env: variablesOf(valid.env),
    volumes: prefixed(valid.volumes),
    volumeMounts: prefixed(valid.volumeMounts),
    sidecars: (valid.sidecars ?? []).map(({ env, ports, volumeMounts, ...rest }) => ({
      ...rest,
      ...(env && { env: variablesOf(env) }),
      ...(ports && { ports: ports.map((port) => ({ protocol: "TCP", ...port })) }),
      ...(volumeMounts && { volumeMounts: prefixed(volumeMounts) }),
    })),
  };
}
