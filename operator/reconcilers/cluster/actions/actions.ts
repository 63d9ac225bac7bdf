import type { AdminRequest } from "#contract/admin-calls.ts";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import type { MoveRequest } from "../../reassignment-requests.ts";
import type { BrokerPod } from "../observation/pods.ts";
import type { Successor } from "./successor.ts";

/** One thing that a plan wants done. `key` says what it is for: a refusal is remembered and shown under it. */
export type Action =
  | {
      readonly kind: "apply";
      readonly key: string;
      readonly object: KubernetesObject;
      /** If the object has another resourceVersion, the plan is stale: nothing is applied, and no pod deleted. */
      readonly ifVersion?: string | undefined;
      /** If this action fails, the later actions are skipped. */
      readonly isRequired?: boolean;
      /** As for `create`. */
      readonly needsCurrentClaims?: boolean;
    }
  /** See `Kubernetes.releaseRetained`. */
  | { readonly kind: "releaseRetained"; readonly key: string; readonly object: ObjectIdentity }
  /** Creates a PVC, unless one of that name exists. */
  | {
      readonly kind: "create";
      readonly key: string;
      readonly object: KubernetesObject;
      /** No StatefulSet would create the PVC instead. */
      readonly isRequired?: boolean;
      /** If the PVC is rejected, a smaller one is created, down to this size. */
      readonly sizeMin?: string;
      /** The action waits while the cache lacks the creation or deletion of a PVC. */
      readonly needsCurrentClaims?: boolean;
    }
  | {
      readonly kind: "delete";
      readonly key: string;
      readonly object: ObjectIdentity;
      /** What the object owns stays. */
      readonly isOrphaning?: boolean;
      /** The object is deleted only if a dry run admits its successor. */
      readonly successor?: Successor;
      /** Only the successor is checked, so that its rejection stays reported until the deletion is due. */
      readonly isPostponed?: boolean;
      /** Message of the Event about it; null for none. */
      readonly says: string | null;
    }
  | {
      readonly kind: "patch";
      readonly key: string;
      readonly object: ObjectIdentity;
      readonly patch: object;
      /** As for `create`. */
      readonly needsCurrentClaims?: boolean;
      /** Message of the Event about the automatic expansion that this patch belongs to. */
      readonly says?: string | undefined;
    }
  /** An administrative request to the cluster's controller. */
  | { readonly kind: "ask"; readonly key: string; readonly request: AdminRequest }
  /** A request that moves partitions: the controller answers how many are left. */
  | {
      readonly kind: "move";
      readonly key: string;
      readonly request: MoveRequest;
      readonly needsCurrentClaims?: boolean;
    };

/** One very object: another one of the same name has another uid, and is left alone. */
export interface ObjectIdentity {
  readonly kind: "Pod" | "PersistentVolumeClaim" | "Secret" | "StatefulSet" | "Service" | OtherKind;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** Left alone as well when it has changed since this version. */
  readonly resourceVersion?: string;
}
type OtherKind = "PodDisruptionBudget" | "NetworkPolicy" | "PodMonitor" | "TLSRoute";

/** Keys of the actions whose refusals have conditions of their own. */
export const CONFIG_KEY = "config";
export const PLACEHOLDER_KEY = "placeholder";
export const RECREATION_KEY = "recreate StatefulSet";
export const claimKey = (name: string): string => `PVC ${name}`;
export const resizeKey = (claim: { readonly name: string }, size: string): string => `resize ${claim.name} to ${size}`;
export const demotionKey = (broker: number): string => `demotion of broker ${broker}`;
/** The refusal is remembered although the action is no longer planned. */
export const outlastsPlan = (key: string): boolean =>
  key === CONFIG_KEY || key === PLACEHOLDER_KEY || key.startsWith("resize ") || key.startsWith("demotion ");
export const hasOwnCondition = (key: string): boolean => outlastsPlan(key) || key === RECREATION_KEY;

export const apply = (object: KubernetesObject): Extract<Action, { kind: "apply" }> => ({
  kind: "apply",
  key: `${object.kind} ${object.metadata.name}`,
  object,
});

export const ask = (key: string, request: AdminRequest): Action => ({ kind: "ask", key, request });

export const identityOf = (object: KubernetesObject): ObjectIdentity => ({
  kind: object.kind as ObjectIdentity["kind"],
  namespace: object.metadata.namespace ?? "",
  name: object.metadata.name,
  uid: object.metadata.uid ?? "",
});

export const podIdentity = (cluster: ClusterResource, pod: BrokerPod): ObjectIdentity => ({
  kind: "Pod",
  namespace: cluster.metadata.namespace ?? "",
  name: pod.name,
  uid: pod.uid,
});

/** A volume claim of a broker. */
export const claimIdentity = (
  cluster: ClusterResource,
  { name, uid }: { readonly name: string; readonly uid: string },
): ObjectIdentity => ({
  kind: "PersistentVolumeClaim",
  namespace: cluster.metadata.namespace ?? "",
  name,
  uid,
});

/** Deletes the PVC only if it still has this uid. */
export const deleteClaim = (
  cluster: ClusterResource,
  claim: { readonly name: string; readonly uid: string },
  says: string,
): Extract<Action, { kind: "delete" }> => ({
  kind: "delete",
  key: claimKey(claim.name),
  object: claimIdentity(cluster, claim),
  says,
});
