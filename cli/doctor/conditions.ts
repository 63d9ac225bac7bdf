import type { ClusterConditionType, Condition } from "../../operator/resources/conditions.ts";
import { isStale } from "../kubernetes-status.ts";
import { type Finding, failed, Unknown } from "./check.ts";
import { type ClientEffect, type Fix, fixOf } from "./fix.ts";
import type { ResourceFacts } from "./kubernetes-facts.ts";

type ConditionType = ClusterConditionType | "BackupReady" | "NewerBackupExists" | "ResourcesComplete";

/** Whether the operator has confirmed the Cluster's status recently. */
export const isReported = ({ cluster: { status = {} }, nowMs }: ResourceFacts): boolean =>
  (status.conditions ?? []).length > 0 && !isStale(status, nowMs);

/** Undefined if the Cluster does not have it. @throws Unknown if the status is outdated. */
export function currentCondition(facts: ResourceFacts, type: ConditionType): Condition | undefined {
  const { status, metadata } = facts.cluster;
  if (!isReported(facts)) throw new Unknown("the Cluster's status is missing or stale");
  if (Number(status?.["observedGeneration"]) < Number(metadata.generation)) {
    throw new Unknown("the operator has not yet reported on the current spec");
  }
  return status?.conditions?.find((one) => one.type === type);
}

/** What a condition with the wrong status means, and how to fix it. */
export interface Advice {
  readonly consequence: string;
  readonly fix: (condition: Condition) => Fix;
}

/** The operator's message names the cause, and often the next step. `caution` adds what that step needs or costs. */
export const followMessage =
  (effect: ClientEffect, caution?: string): Advice["fix"] =>
  ({ reason }) => {
    const text = `Follow the message; docs/reference/conditions.md explains ${reason}.`;
    return fixOf(effect, caution === undefined ? text : `${text} ${caution}`);
  };

export function findingOf(condition: Condition, { consequence, fix }: Advice): Finding {
  const { type, status, reason, message } = condition;
  return failed(`${type} is ${status} (${reason}): ${message}`, consequence, fix(condition));
}

/** Yields a finding if the condition is False. @throws Unknown unless it is True or False. */
export function* expectTrue(facts: ResourceFacts, type: ConditionType, advice: Advice): Generator<Finding, Condition> {
  const condition = currentCondition(facts, type);
  if (condition === undefined) throw new Unknown(`the Cluster has no condition ${type}`);
  if (condition.status === "Unknown") throw new Unknown(`${type} is Unknown: ${condition.message}`);
  if (condition.status === "False") yield findingOf(condition, advice);
  return condition;
}

/** Yields a finding if a condition that need not be present has this status. */
export function* rejectStatus(
  facts: ResourceFacts,
  type: ConditionType,
  { status, ...advice }: Advice & { status: "True" | "False" },
): Generator<Finding, void> {
  const condition = currentCondition(facts, type);
  if (condition?.status === status) yield findingOf(condition, advice);
}
