import { kafkaErrors } from "#base/error-codes.ts";
import type { Operation } from "#contract/acls.ts";
import type { ConfigResource, Outcome } from "#contract/admin-calls.ts";
import { resourceTypes } from "#protocol/resource-types.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { Call } from "../handler.ts";

/** The kind of a resource that has configuration here; undefined for other types. */
export function resourceKind(type: number): ConfigResource["kind"] | undefined {
  if (type === resourceTypes.topic) return "topic";
  if (type === resourceTypes.group) return "group";
  return type === resourceTypes.broker ? "broker" : undefined;
}

/** Whether Kafka has such resources. */
export const isResourceType = (type: number): boolean => Object.values<number>(resourceTypes).includes(type);

/**
 * Null when the client may do so to the configuration of a resource. Topics and groups have rights of their own. For
 * everything else the rights to the cluster count.
 */
export function configDenial(
  call: Call<unknown>,
  operation: Operation,
  { resourceType: type, resourceName: name }: { readonly resourceType: number; readonly resourceName: string },
): Outcome | null {
  const kind = resourceKind(type);
  const isTopic = kind === "topic";
  if (!isTopic && kind !== "group") return clusterDenial(call, operation);
  if (call.may(operation, isTopic ? "TOPIC" : "GROUP", name)) return null;
  const errorCode = isTopic ? kafkaErrors.TOPIC_AUTHORIZATION_FAILED : kafkaErrors.GROUP_AUTHORIZATION_FAILED;
  return {
    errorCode,
    errorMessage: `The request requires the ${operation} permission on ${isTopic ? "the topic" : "the group"}.`,
  };
}

export const unknownResourceType = (type: number): string =>
  `resource type ${type} is not supported; use topic (2), broker (4) or group (32)`;
