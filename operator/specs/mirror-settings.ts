import { type AclRow, CLUSTER_NAME, EVERY_HOST, EVERY_NAME, type Operation } from "#contract/acls.ts";
import { isExclusion, orAll } from "#contract/name-patterns.ts";
import { principalOf } from "#contract/users.ts";
import type { MirrorSpec } from "../resources/mirror.ts";
import { type Listener, listenersOf } from "./broker-json.ts";
import { componentUserOf } from "./component.ts";
import { acceptsAnonymous, acceptsLogin, bestListener, passwordMechanismOf } from "./component-listener.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { protectionOf } from "./protection.ts";

/** The mirror stores its own state in the offsets of groups with this prefix. */
const OWN_GROUPS = "tidemark-mirror-*";

/** The listener that the mirror connects to; null without a mirror, or if no listener suits. */
export function mirrorListenerOf(cluster: ClusterResource): Listener | null {
  if (cluster.spec.mirror === undefined) return null;
  // The operator grants nothing to User:ANONYMOUS, because every client of that listener would get the same rights.
  const mayBeAnonymous = protectionOf(cluster).authorization !== "Enforce";
  const suits = (listener: Listener): boolean =>
    (acceptsLogin(listener) && passwordMechanismOf(listener) !== null) ||
    (mayBeAnonymous && acceptsAnonymous(listener));
  return bestListener(listenersOf(cluster).filter(suits)) ?? null;
}

/** An ACL cannot express every pattern, so it covers the text before the first `*`. */
function allow(resourceType: AclRow["resourceType"], patterns: readonly string[], operation: Operation): AclRow[] {
  const covered = patterns.filter((pattern) => !isExclusion(pattern)).map((pattern) => pattern.replace(/\*.*/s, "*"));
  return [...new Set(covered)].map((pattern) => {
    const isPrefix = pattern !== EVERY_NAME && pattern.endsWith("*");
    return {
      resourceType,
      resourceName: isPrefix ? pattern.slice(0, -1) : pattern,
      patternType: isPrefix ? "PREFIXED" : "LITERAL",
      principal: principalOf(componentUserOf("mirror")),
      host: EVERY_HOST,
      operation,
      permission: "ALLOW",
    };
  });
}

/** Alter on the cluster allows the mirror's own APIs. Committing an offset requires Read on the group and the topic. */
export const mirrorAclsOf = ({ topics, groups, schemaRegistry }: MirrorSpec): AclRow[] => [
  ...allow("CLUSTER", [CLUSTER_NAME], "ALTER"),
  ...allow("TOPIC", [EVERY_NAME], "DESCRIBE"),
  ...allow("TOPIC", orAll(topics), "DESCRIBE_CONFIGS"),
  ...allow("TOPIC", orAll(topics), "READ"),
  ...allow("GROUP", [...orAll(groups), OWN_GROUPS], "READ"),
  ...allow("GROUP", [OWN_GROUPS], "DELETE"),
  // Subjects have the ACLs of topics (docs/adr/0073), and a referenced subject can have any name.
  ...allow("TOPIC", schemaRegistry === undefined ? [] : [EVERY_NAME], "WRITE"),
  ...allow("TOPIC", schemaRegistry === undefined ? [] : [EVERY_NAME], "ALTER_CONFIGS"),
];
