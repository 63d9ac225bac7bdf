import { object, text, whole } from "#base/shape.ts";
import type { KubernetesObject } from "../ports/kubernetes.ts";
import type { ClusterSpec } from "../resources/cluster.ts";
import type { Condition } from "../resources/conditions.ts";
import type { SchemaSpec } from "../resources/schema-resource.ts";
import type { TopicSpec } from "../resources/topic.ts";
import type { UserSpec } from "../resources/user.ts";
import { PAUSE_ANNOTATION } from "./naming.ts";

/** Any version of the operator may have written it: only the conditions are relied on. */
type WrittenStatus = Readonly<Record<string, unknown>> & { readonly conditions?: readonly Condition[] };

export interface ClusterResource extends KubernetesObject {
  readonly spec: ClusterSpec;
  readonly status?: WrittenStatus;
}

export interface TopicResource extends KubernetesObject {
  readonly spec: TopicSpec;
  readonly status?: WrittenStatus;
}

export interface UserResource extends KubernetesObject {
  readonly spec: UserSpec;
  readonly status?: WrittenStatus;
}

export interface SchemaResource extends KubernetesObject {
  readonly spec: SchemaSpec;
  readonly status?: WrittenStatus;
}

const isCluster = object({ spec: object({ replicas: whole(0) }) });
const hasReference = object({ spec: object({ clusterRef: object({ name: text }) }) });

/**
 * The object as a Cluster. The API server has validated it and filled in defaults; null when somebody replaced the
 * definition by one that lets anything through.
 */
export const clusterIn = (read: KubernetesObject | null): ClusterResource | null =>
  isCluster(read) ? (read as ClusterResource) : null;

/** The same for a Topic. */
export const topicIn = (read: KubernetesObject | null): TopicResource | null =>
  hasReference(read) ? (read as TopicResource) : null;

/** The same for a User. */
export const userIn = (read: KubernetesObject | null): UserResource | null =>
  hasReference(read) ? (read as UserResource) : null;

/** The same for a Schema. */
export const schemaIn = (read: KubernetesObject | null): SchemaResource | null =>
  hasReference(read) ? (read as SchemaResource) : null;

/** A person has told the operator to change nothing of this Cluster. */
export const isPaused = ({ metadata }: ClusterResource): boolean => metadata.annotations?.[PAUSE_ANNOTATION] === "true";

/** As an operator has counted last; 0 before that. */
export const partitionCountOf = ({ status }: ClusterResource): number => Number(status?.["partitions"] ?? 0);
