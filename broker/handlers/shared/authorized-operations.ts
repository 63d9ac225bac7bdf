import { CLUSTER_NAME, type Operation, operations, type ResourceType } from "#contract/acls.ts";
import type { Call } from "../handler.ts";

/** Operations that there are on resources of a type. Source: Kafka's `AclEntry.supportedOperations`. */
const supported = {
  TOPIC: ["READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"],
  GROUP: ["READ", "DELETE", "DESCRIBE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS"],
  CLUSTER: ["CREATE", "ALTER", "DESCRIBE", "CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS", "IDEMPOTENT_WRITE"],
} as const satisfies { readonly [T in ResourceType]?: readonly Operation[] };

/** The answer when it was not asked for. */
export const NOT_REQUESTED = -0x8000_0000;
const NONE = 0;

/** What the client may do to a resource, as bits: that of an operation is its number (KIP-430). */
export const operationsOn = (call: Pick<Call<unknown>, "sees">, type: keyof typeof supported, name: string): number =>
  supported[type].reduce((bits, one) => (call.sees(one, type, name) ? bits | (1 << operations[one]) : bits), 0);

/** The same of the cluster, where the client may see it at all. */
export const operationsOnCluster = (call: Pick<Call<unknown>, "sees">): number =>
  call.sees("DESCRIBE", "CLUSTER", CLUSTER_NAME) ? operationsOn(call, "CLUSTER", CLUSTER_NAME) : NONE;
