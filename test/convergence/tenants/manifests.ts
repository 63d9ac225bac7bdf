import type { KubernetesObject } from "../../../operator/ports/kubernetes.ts";
import { topicObject, userObject, type World } from "../../../operator/reconcilers/testing/world.ts";
import type { ClusterSpec } from "../../../operator/resources/cluster.ts";
import type { TopicSpec } from "../../../operator/resources/topic.ts";
import { type Edit, HOME, TENANTS, type Terms, type TopicValues } from "./scenario.ts";

/* Writes a scenario's edits as resources. */

const CREATORS = [HOME, ...TENANTS];
const CREATOR_KEY = "max.message.bytes";
const FIRST_CREATOR = 1_000_000;
const clusterRef = { name: "shop", namespace: HOME };

/** Every creator signs its topic in a setting, so that the checks need not trust `madeIn`. */
export const configOf = (namespace: string, { retentionMs }: TopicValues): Record<string, string> => ({
  [CREATOR_KEY]: String(FIRST_CREATOR + CREATORS.indexOf(namespace)),
  ...(retentionMs !== undefined && { "retention.ms": String(retentionMs) }),
});

export const creatorIn = (config: Readonly<Record<string, string>>): string =>
  CREATORS[Number(config[CREATOR_KEY]) - FIRST_CREATOR]!;

export function allowedNamespacesOf(
  tenants: ReadonlyMap<string, Terms>,
): NonNullable<ClusterSpec["allowedNamespaces"]> {
  const grants = (field: "access" | "adoption") =>
    [...tenants].flatMap(([name, { [field]: topic }]) => (topic ? { namespaces: [name], topics: [topic] } : []));
  const limits = [...tenants].map(([name, { topicPrefixes, maxPartitions, replicationFactor, maxRetentionMs }]) => ({
    namespaces: [name],
    ...(topicPrefixes && { topicPrefixes: [...topicPrefixes] }),
    ...(maxPartitions && { maxPartitions }),
    ...(replicationFactor && { replicationFactor }),
    ...(maxRetentionMs && { topicConfig: [{ key: "retention.ms", max: maxRetentionMs }] }),
  }));
  return { from: "Names", names: [...tenants.keys()], access: grants("access"), adoption: grants("adoption"), limits };
}

type ResourceEdit = Exclude<Edit, { kind: "tenant" }>;

function objectOf(edit: ResourceEdit): KubernetesObject | null {
  const { namespace, name } = edit;
  if (edit.kind === "user") {
    const access = edit.permissions?.map(({ topics, allow }) => ({ topics: [topics], allow: [allow] }));
    return access ? userObject({ clusterRef, authentication: { type: "None" }, access }, { namespace, name }) : null;
  }
  if (edit.spec === null) return null;
  const { isRetained, retentionMs: _, ...fields } = edit.spec;
  const deletionPolicy = isRetained ? "Retain" : "Delete";
  const spec = { clusterRef, ...fields, config: configOf(namespace, edit.spec), deletionPolicy } as TopicSpec;
  return topicObject(spec, { namespace, name });
}

export function writeResource({ kubernetes }: World, edit: ResourceEdit): void {
  const object = objectOf(edit);
  const reference = {
    kind: edit.kind === "user" ? "User" : "Topic",
    namespace: edit.namespace,
    name: edit.name,
  } as const;
  if (object === null) kubernetes.remove(reference);
  else kubernetes.put({ ...kubernetes.see(reference.kind, reference.name, reference.namespace), ...object });
}
