import { printable } from "#base/printable.ts";
import { hasRestoredPassword, managedPrincipalOf } from "#contract/users.ts";
import type { UserConditionType } from "../../resources/conditions.ts";
import { aclText } from "../../resources/user-acls.ts";
import { hasCertificate, hasPassword, hasSecret, isGroup, secretNameOf, usernameOf } from "../../resources/user.ts";
import { securedCluster } from "../../specs/secured-cluster.ts";
import { clusterNameOf } from "../cluster-reference.ts";
import { conditionsOf, type ConditionState, type ConditionStates, condition } from "../conditions.ts";
import { isSettling } from "../settling.ts";
import type { Status } from "../status-writer.ts";
import { summaryOf } from "../summary.ts";
import { warningsOf } from "./user-warnings.ts";
import { kafkaNameOf, type UserObserved, type UserPlan } from "./user-plan.ts";

const NAMED_MAX = 10;
/** Of a list in the status. */
const OTHERS_MAX = 16;
const TEXT_LENGTH_MAX = 1000;

/** The result of applying the plan. */
export interface UserOutcome {
  /** What is in the way; null when all is done. */
  readonly problem: ConditionState | null;
  /** The Secret is there. */
  readonly isBound: boolean;
}

/** Bars that pass by themselves. */
const PASSING: readonly string[] = ["ControllerNotReady", "WaitingForRestore"];

function readyOf(observed: UserObserved, plan: UserPlan, { problem }: UserOutcome): ConditionState {
  const { user, cluster } = observed;
  if (plan.blocker !== null) {
    return condition(
      PASSING.includes(plan.blocker.reason) ? "Unknown" : "False",
      plan.blocker.reason,
      plan.blocker.message,
    );
  }
  if (problem !== null) return problem;
  if (plan.refused.length > 0) {
    const texts = plan.refused.map(aclText);
    const more = texts.length > NAMED_MAX ? ` and ${texts.length - NAMED_MAX} more` : "";
    const named = `${texts.slice(0, NAMED_MAX).join(", ")}${more}`;
    const message =
      `The Cluster does not allow namespace ${user.metadata.namespace} these ACLs: ${named}. Allow them in the ` +
      "Cluster's spec.allowedNamespaces.access, where an entry without allow grants only Read, Write and Describe on " +
      "topics, or create the topic with a Topic in this namespace, or ask its owner to list this namespace in " +
      "spec.sharedWith. All other ACLs are applied." +
      (observed.standing.areLimitsEnforced ? "" : " ACLs on a prefix or a shared topic need brokers of 0.8.0.");
    return condition("False", "AccessNotAllowed", message);
  }
  const name = kafkaNameOf(user);
  const login = loginText(observed);
  const isFree = cluster !== null && securedCluster(cluster).spec.authorization === undefined;
  const rights = isFree
    ? "The Cluster has no authorization: every client has full access."
    : `${managedPrincipalOf(name)} has the requested ACLs.`;
  const restored = hasRestoredPassword(observed.current?.row)
    ? "The password from before the restore is also valid, until the password is next changed."
    : "";
  return condition("True", "InForce", `${login} ${rights} ${restored}`.trim());
}

/** `kubectl get` shows only this message, so it names the conditions that have more to say. */
function withHint(ready: ConditionState, warnings: ConditionStates<string>): ConditionState {
  const types = Object.keys(warnings).filter((type) => warnings[type]?.status === "False");
  if (ready.status !== "True" || types.length === 0) return ready;
  return { ...ready, message: `Warning: see ${types.join(", ")}. ${ready.message}` };
}

function loginText({ user, access }: UserObserved): string {
  const secret = `Secret ${secretNameOf(user)}`;
  if (hasPassword(user.spec) || hasCertificate(user.spec))
    return `User ${kafkaNameOf(user)} can authenticate with ${secret}.`;
  if (!hasSecret(user.spec)) return "";
  return `Pods can authenticate with ${secret} and a token for the audience ${access?.accountAudience}.`;
}

/** ACLs of the same user that tools have made. */
function otherAclsOf({ user, current }: UserObserved): string[] {
  const principal = managedPrincipalOf(kafkaNameOf(user));
  const others = (current?.acls ?? [])
    .filter((acl) => acl.principal === principal && acl.isManaged !== true)
    .map(aclText);
  const texts = others.map((text) => printable(text).slice(0, TEXT_LENGTH_MAX)).sort();
  if (texts.length <= OTHERS_MAX) return texts;
  return [...texts.slice(0, OTHERS_MAX - 1), `and ${texts.length - OTHERS_MAX + 1} more`];
}

export function userStatus(observed: UserObserved, plan: UserPlan, outcome: UserOutcome & { now: string }): Status {
  const { user } = observed;
  const { generation = 0 } = user.metadata;
  const warnings = warningsOf(observed, plan);
  const ready = withHint(readyOf(observed, plan, outcome), warnings);
  const settling = { isSettling: isSettling(ready, { resource: user, cluster: observed.cluster, now: outcome.now }) };
  const states: ConditionStates<UserConditionType> = { Ready: ready, ...warnings, ...summaryOf(ready, [], settling) };
  const others = otherAclsOf(observed);
  const binding = outcome.isBound ? { name: secretNameOf(user) } : user.status?.["binding"];
  return {
    observedGeneration: generation,
    username: isGroup(user.spec) ? managedPrincipalOf(usernameOf(user)) : kafkaNameOf(user),
    ...(binding === undefined ? {} : { binding }),
    ...(others.length === 0 ? {} : { otherAcls: others }),
    ...(plan.blocker?.takesOverFrom !== undefined && { takesOverFrom: plan.blocker.takesOverFrom }),
    conditions: conditionsOf(states, {
      previous: user.status?.conditions ?? [],
      generation,
      now: outcome.now,
      cluster: clusterNameOf(user),
    }),
  };
}
