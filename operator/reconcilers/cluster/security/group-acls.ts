import { printable } from "#base/printable.ts";
import { superUserWarnings, unmatchedGroup } from "#contract/token-naming.ts";
import type { ClusterControl } from "../../../ports/cluster-control.ts";
import { groupPrefixesOf, issuersOf } from "../../../resources/security.ts";
import { aclText } from "../../../resources/user-acls.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import type { ReconcilerPorts } from "../../ports.ts";

/** Kubernetes limits the message of an Event to 1,024 bytes. */
const LIST_LENGTH_MAX = 700;

function listText(items: readonly string[]): string {
  const all = printable(items.join("; "));
  return all.length > LIST_LENGTH_MAX ? `${all.slice(0, LIST_LENGTH_MAX)}…` : all;
}

/** The message of an Event about `authorization.superUsers`; null if they fit the listeners. */
export function superUsersWarningOf({ spec }: ClusterResource): string | null {
  const warnings = superUserWarnings(spec.authorization?.superUsers ?? [], issuersOf(spec));
  return warnings.length === 0 ? null : `Check spec.authorization.superUsers: ${listText(warnings)}.`;
}

/**
 * `groupsClaim` activates the `Group:` ACLs that a tool or a mirror stored earlier, unless they lack the listener's
 * `prefix`. Events list both kinds when this operator first sees the fields, and when a prefix changes.
 */
export class GroupAclsNotice {
  readonly #kubernetes: ReconcilerPorts["kubernetes"];
  #reportedPrefixes = "[]";

  constructor({ kubernetes }: ReconcilerPorts) {
    this.#kubernetes = kubernetes;
  }

  async update(cluster: ClusterResource, control: ClusterControl): Promise<void> {
    const prefixes = groupPrefixesOf(cluster.spec);
    const key = JSON.stringify(prefixes);
    if (key === this.#reportedPrefixes) return;
    const acls = await control.read("unmanagedGroupAcls");
    if (acls === null) return;
    this.#reportedPrefixes = key;
    const issuers = issuersOf(cluster.spec);
    const active = acls.filter(({ principal }) => unmatchedGroup(principal, issuers) === null);
    if (active.length > 0) {
      const list = listText(active.map((acl) => `${acl.principal}: ${aclText(acl)}`));
      const message =
        `With groupsClaim, group ACLs that no User manages take effect (${active.length}): ${list}. ` +
        "Review them with `tidemark acls list`.";
      this.#kubernetes.event(cluster, { type: "Warning", reason: "GroupAclsActive", message });
    }
    const problems = new Set(acls.flatMap(({ principal }) => unmatchedGroup(principal, issuers) ?? []));
    if (problems.size === 0) return;
    const message = `Group ACLs that no User manages have no effect, even a Deny: ${listText([...problems])}.`;
    this.#kubernetes.event(cluster, { type: "Warning", reason: "GroupAclsIneffective", message });
  }
}
