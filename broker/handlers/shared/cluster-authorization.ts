import { kafkaErrors } from "#base/error-codes.ts";
import { CLUSTER_NAME, type Operation } from "#contract/acls.ts";
import type { Call } from "../handler.ts";

/** The same shape as the controller's "no": a request that changes something is refused by either in one way. */
export interface ClusterDenial {
  readonly kind: "failed";
  readonly errorCode: number;
  readonly errorMessage: string;
}

/** Null when the client may do it to the cluster. */
export const clusterDenial = (call: Call<unknown>, operation: Operation): ClusterDenial | null =>
  call.may(operation, "CLUSTER", CLUSTER_NAME)
    ? null
    : {
        kind: "failed",
        errorCode: kafkaErrors.CLUSTER_AUTHORIZATION_FAILED,
        errorMessage: `The request requires the ${operation} permission on the cluster.`,
      };

/** Whether the client has the permission on the cluster. A denial is not logged: a per-resource ACL may suffice. */
export const isAllowedOnCluster = (call: Call<unknown>, operation: Operation): boolean =>
  call.holds(operation, "CLUSTER", CLUSTER_NAME);
