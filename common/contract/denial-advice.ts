import { shortList } from "../base/short-list.ts";
import { shellCommand } from "../base/shell-command.ts";
import { resourceText } from "./acl-text.ts";
import {
  type AclFilter,
  type AclRow,
  CLUSTER_NAME,
  EVERY_HOST,
  EVERY_USER,
  filterMatches,
  impliedBy,
  type Operation,
} from "./acls.ts";
import { principalProblem, spelled } from "./matchable.ts";

/*
 * Kafka's authorization errors do not say whether an Allow is missing or a Deny applies. The console and the commands
 * work that out from the ACLs, if the user may describe them. Brokers alone decide, so the result is only displayed.
 */

export const aclResources = {
  topic: "TOPIC",
  group: "GROUP",
  "transactional-id": "TRANSACTIONAL_ID",
  cluster: "CLUSTER",
} as const;

export type AclResource = keyof typeof aclResources;

/** An ACL that an action needs. `operation` is named as in acls.ts. */
export type NeededAcl =
  | { readonly operation: string; readonly resource: Exclude<AclResource, "cluster">; readonly name: string }
  | { readonly operation: string; readonly resource: "cluster" };

/** A denial of which only the type of the resource is known has no operation. */
export type Denial = NeededAcl | { readonly operation: null; readonly resource: AclResource };

export interface DeniedUser {
  /** Null if it is unknown. */
  readonly principal: string | null;
  readonly groups: readonly string[];
  /** False if brokers may derive another principal, or more groups, from the user's token or certificate. */
  readonly isExact: boolean;
}

export interface DenialAdvice {
  /** `none`: the ACLs allow the request. `unknown`: a Deny may apply. */
  readonly cause: "deny" | "no-allow" | "none" | "unknown";
  /** One line. If there is a command, the line introduces it. */
  readonly text: string;
  /** Adds the missing Allow. It is meant for an administrator. */
  readonly command: string | null;
}

interface Circumstances {
  readonly user: DeniedUser;
  /** At least those that match `filterFor`; null if they cannot be described. */
  readonly acls: readonly AclRow[] | null;
  /** The options with which an administrator selects the cluster. They must not name the user's credentials. */
  readonly adminOptions: readonly string[];
}

const NAMED_ACLS_MAX = 3;
const NAMED_GROUPS_MAX = 5;

/** Matches every ACL on the denied resource, also by prefix and wildcard. */
export const filterFor = (denial: Denial): AclFilter => ({
  resourceType: aclResources[denial.resource],
  resourceName: "name" in denial ? denial.name : denial.resource === "cluster" ? CLUSTER_NAME : null,
  patternType: "MATCH",
  principal: null,
  host: null,
  operation: null,
  permission: null,
});

/** "READ on topic orders". */
export const neededText = (acl: NeededAcl): string =>
  `${acl.operation} on ${acl.resource === "cluster" ? "the cluster" : `${acl.resource.replace("-", " ")} ${acl.name}`}`;

function aclText(acl: AclRow): string {
  const verb = acl.permission === "DENY" ? "Deny" : "Allow";
  const host = acl.host === EVERY_HOST ? "" : ` from ${acl.host}`;
  return `${verb} ${acl.operation} on ${resourceText(acl)} for ${acl.principal}${host}`;
}

const aclsText = (acls: readonly AclRow[]): string => shortList(acls.map(aclText), NAMED_ACLS_MAX);

/** An Allow also grants the operations that it implies. A Deny denies only its own. */
function covers(acl: AclRow, operation: string | null): boolean {
  if (operation === null || acl.operation === "ALL" || acl.operation === operation) return true;
  return acl.permission === "ALLOW" && impliedBy[operation as Operation]?.includes(acl.operation) === true;
}

/** A user's own ACL would outlast the membership, so the command names a group. Only a person can tell which one. */
function remedyFor(acl: NeededAcl, { user, adminOptions }: Circumstances): Pick<DenialAdvice, "text" | "command"> {
  const [group, ...others] = user.groups.filter((one) => principalProblem(one) === null);
  const principal = group ?? user.principal;
  const inResource = "an administrator can add the Allow to the user's User resource";
  if (principal === null) return { text: `${inResource}, or as an ACL for its principal`, command: null };
  const resourceOption = acl.resource === "cluster" ? "--on-cluster" : `--${acl.resource}=${acl.name}`;
  const command = shellCommand(["acls", "add", resourceOption, ...adminOptions], [principal, spelled(acl.operation)]);
  if (group === undefined) return { text: `${inResource}, if it has one, or run`, command };
  const choice = others.length === 0 ? "" : ` (the user's other groups are ${shortList(others, NAMED_GROUPS_MAX)})`;
  return { text: `an administrator can allow every member of ${group}${choice} with`, command };
}

/** Why an Allow of the user may not apply. */
function limitText(acl: AclRow): string {
  const { condition } = acl;
  if (condition === undefined) return `${aclText(acl)} does not apply to other addresses`;
  const topics = `topics that namespace ${condition.namespace} created, or whose spec.sharedWith lists it`;
  return `${aclText(acl)} applies only to ${topics}`;
}

const DENY_REMEDY =
  "no Allow overrides a Deny, so ask an administrator; " +
  "if the Deny comes from a User resource, that resource must change, or the operator restores the Deny";

/** Why a broker has denied a request, and what to do. It advises no Allow that a Deny is known to override. */
export function denialAdvice(denial: Denial, circumstances: Circumstances): DenialAdvice {
  const { user, acls } = circumstances;
  const filter = filterFor(denial);
  const relevant = (acls ?? []).filter((acl) => filterMatches(filter, acl) && covers(acl, denial.operation));
  const isOwn = ({ principal }: AclRow): boolean => [EVERY_USER, user.principal, ...user.groups].includes(principal);
  const denies = relevant.filter((acl) => acl.permission === "DENY" && (isOwn(acl) || !user.isExact));
  // The client does not know the address that brokers see.
  const certain = denies.filter((acl) => isOwn(acl) && acl.host === EVERY_HOST && denial.operation !== null);
  if (certain.length > 0) {
    return { cause: "deny", text: `a Deny ACL rejects this: ${aclsText(certain)}; ${DENY_REMEDY}`, command: null };
  }
  const suspected = denies.toSorted((a, b) => Number(isOwn(b)) - Number(isOwn(a)));
  const doubt =
    acls === null
      ? "a Deny ACL may also be the cause, but you cannot list the ACLs"
      : denies.length > 0
        ? `a Deny ACL may be the cause: ${aclsText(suspected)}`
        : null;
  if (denial.operation === null) {
    const text = doubt === null ? "an Allow ACL is missing; no Deny applies" : `an Allow ACL may be missing; ${doubt}`;
    return { cause: doubt === null ? "no-allow" : "unknown", text, command: null };
  }
  const allows = relevant.filter((acl) => acl.permission === "ALLOW" && isOwn(acl));
  const unlimited = allows.filter(({ host, condition }) => host === EVERY_HOST && condition === undefined);
  if (unlimited.length > 0 && doubt !== null) {
    return { cause: "unknown", text: `${doubt}; ${DENY_REMEDY}`, command: null };
  }
  if (unlimited.length > 0) {
    const text = `the ACLs now allow ${neededText(denial)}; retry, or find the denial in the broker's log`;
    return { cause: "none", text, command: null };
  }
  const { text, command } = remedyFor(denial, circumstances);
  const clauses = [
    `this needs an ACL that allows ${neededText(denial)}`,
    ...allows.slice(0, NAMED_ACLS_MAX).map(limitText),
    ...(doubt === null ? [text] : [doubt, `if no Deny applies, ${text}`]),
  ];
  return { cause: doubt === null ? "no-allow" : "unknown", text: clauses.join("; "), command };
}
