import { isObject, parseJson } from "#base/shape.ts";
import type { KubernetesObject } from "../ports/kubernetes.ts";
import type { TenantLimits } from "../resources/tenants.ts";
import { listenersOf } from "./broker-json.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { HTTP_ENDPOINT } from "./listener-endpoints.ts";
import { SECURITY_RECORD_ANNOTATION } from "./naming.ts";
import { type LostProtection, lostProtections, type Protection, protectionOf } from "./protection.ts";
import { securedCluster } from "./secured-cluster.ts";
import type { SourceRestriction } from "./source-restrictions.ts";

/** What the operator last required of a Cluster's clients. It is stored outside the Cluster (ADR 36). */
export interface SecurityRecord {
  readonly protection: Protection;
  /** `spec.allowedNamespaces.limits`, if it had entries. */
  readonly limits?: readonly TenantLimits[];
  readonly sources?: readonly SourceRestriction[];
}

/** @param tokenSecret  the Secret with the internal token. @returns null if there is no valid record. */
export function securityRecordIn(tokenSecret: KubernetesObject | null): SecurityRecord | null {
  // If the record was edited by hand and is not valid, the operator infers it from the running configuration again.
  const record = parseJson(tokenSecret?.metadata.annotations?.[SECURITY_RECORD_ANNOTATION] ?? "null");
  const ports = isObject(record) && isObject(record["protection"]) ? record["protection"]["ports"] : null;
  return Array.isArray(ports) && ports.every(isObject) ? (record as SecurityRecord) : null;
}

/**
 * The protections that the spec has lost without an explicit instruction.
 * @param cluster  as it was applied, before `security` is written out.
 * @param secured  the same Cluster with `security` written out.
 */
export function removedProtections(
  before: Protection,
  cluster: ClusterResource,
  secured: ClusterResource = securedCluster(cluster),
): LostProtection[] {
  const { security, http } = cluster.spec;
  const isExplicit = ({ name, port }: LostProtection): boolean => {
    if (port === null) return security === "Open";
    if (port === HTTP_ENDPOINT) return (http?.security ?? security) === "Open";
    const listener = listenersOf(cluster).find((one) => one.name === port);
    // `certificates: {mode: Requested}` admits anonymous clients on purpose.
    if (name === "authentication" && listener?.authentication !== undefined) return true;
    return (listener?.security ?? security) === "Open";
  };
  return lostProtections({ before, after: protectionOf(secured) }).filter((lost) => !isExplicit(lost));
}

/** The recorded tenant limits if the spec has lost the field; `limits: []` removes them on purpose. */
export const removedLimits = (record: SecurityRecord | null, { spec }: ClusterResource): readonly TenantLimits[] =>
  spec.allowedNamespaces?.limits === undefined && Array.isArray(record?.limits) ? record.limits : [];
