import { kafkaErrorIn } from "../../client/errors.ts";
import { missingAcl, type NeededAcl } from "../api/missing-acl.ts";
import { ProblemError } from "../api/problem.ts";
import type { Viewer } from "./route.ts";

const RESOURCES: Readonly<Record<string, NeededAcl["resource"]>> = {
  TOPIC_AUTHORIZATION_FAILED: "topic",
  GROUP_AUTHORIZATION_FAILED: "group",
  CLUSTER_AUTHORIZATION_FAILED: "cluster",
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: "transactional-id",
};

export const denied = ({ principal, groups, console }: Viewer, acl: NeededAcl): ProblemError =>
  new ProblemError(
    missingAcl(acl, { principal, groups: groups?.() ?? [], commandOptions: console.options.commandOptions }),
  );

/**
 * Runs Kafka requests that need `acls`, and names the missing ACL if a broker denies one. Kafka's error names only the
 * type of the resource, so list at most one ACL of each type.
 */
export async function needing<T>(viewer: Viewer, acls: readonly NeededAcl[], requests: () => Promise<T>): Promise<T> {
  try {
    return await requests();
  } catch (error) {
    const resource = RESOURCES[kafkaErrorIn(error)?.errorName ?? ""];
    const acl = acls.find((one) => one.resource === resource);
    throw acl === undefined ? error : denied(viewer, acl);
  }
}
