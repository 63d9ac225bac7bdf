import { type Kind, kinds } from "../../ports/kubernetes.ts";

/** Path of the API group and version of a kind. */
export const groupPath = (kind: Kind): string =>
  kinds[kind].apiVersion === "v1" ? "/api/v1" : `/apis/${kinds[kind].apiVersion}`;

/** Path of all objects of a kind, in one namespace or in all. */
export function collectionPath(kind: Kind, namespace: string | null): string {
  const { plural } = kinds[kind];
  const group = groupPath(kind);
  return namespace === null ? `${group}/${plural}` : `${group}/namespaces/${encodeURIComponent(namespace)}/${plural}`;
}

export const objectPath = ({ kind, namespace, name }: { kind: Kind; namespace: string; name: string }): string =>
  `${collectionPath(kind, namespace === "" ? null : namespace)}/${encodeURIComponent(name)}`;

export function selectorQuery(labels: Readonly<Record<string, string>> | undefined): Record<string, string> {
  const parts = Object.entries(labels ?? {}).map(([key, value]) => `${key}=${value}`);
  return parts.length === 0 ? {} : { labelSelector: parts.join(",") };
}
