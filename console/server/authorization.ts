import { type DenialAdvice, denialAdvice, filterFor, type NeededAcl } from "#contract/denial-advice.ts";
import { visibleAcls } from "../../client/admin/acl-requests.ts";
import { isInDoubt } from "../../client/admin/change-request.ts";
import { deniedResourceOf, kafkaErrorIn } from "../../client/errors.ts";
import { hasExactPrincipal } from "../../client/security.ts";
import { missingAcl } from "../api/missing-acl.ts";
import { ProblemError } from "../api/problem.ts";
import type { Viewer } from "./route.ts";

export const denied = (viewer: Viewer, acl: NeededAcl): ProblemError => new ProblemError(missingAcl(acl, viewer));

/** Reads the ACLs as the viewer, so the advice reveals none that the viewer may not describe. */
export async function explainDenial(viewer: Viewer, acl: NeededAcl): Promise<DenialAdvice> {
  const { principal, groups, access, admin, console } = viewer;
  // Only a console that knows how brokers read a token has its groups.
  const isExact = groups !== undefined || hasExactPrincipal(access.security);
  return denialAdvice(acl, {
    user: { principal, groups: groups?.() ?? [], isExact },
    acls: await visibleAcls(admin, filterFor(acl)),
    adminOptions: console.options.adminOptions ?? console.options.commandOptions,
  });
}

/**
 * Runs Kafka requests that need `acls`, and names the missing ACL if a broker denies one. Kafka's error names only the
 * type of the resource, so list at most one ACL of each type.
 */
export async function needing<T>(viewer: Viewer, acls: readonly NeededAcl[], requests: () => Promise<T>): Promise<T> {
  try {
    return await requests();
  } catch (error) {
    const resource = deniedResourceOf(kafkaErrorIn(error)?.errorName ?? "");
    const acl = acls.find((one) => one.resource === resource);
    throw acl === undefined || isInDoubt(error) ? error : denied(viewer, acl);
  }
}
