import type { DeclaredLevelBody, RequestOf } from "#contract/registry.ts";
import { type Change, put, remove } from "./entries.ts";
import { authorize, type Execution, madeInOf, type Outcome, requireWritable } from "./execution.ts";
import { includesLevel } from "./level-strength.ts";
import { reject } from "./rejection.ts";
import { contextOf, prefixOf, subjectOf } from "./subjects.ts";

/**
 * A namespace's Schema may change the level that it has set before, but never weakens a level that was set in any other
 * way. If an administrator raises an inherited level later, the Schema's weaker level is removed.
 */
export function declareLevel(execution: Execution, request: RequestOf<"declareLevel">): Outcome {
  const { state, access } = execution;
  const { namespace } = request;
  const scope = subjectOf(request.subject);
  authorize(execution, "Write", scope);
  const config = state.ownConfig(scope);
  const earlier = config?.declared;
  const isOwn = earlier?.namespace === namespace;
  // An administrator takes an equal level over. Otherwise, the tenant that declared it first could still weaken it.
  const isReplacing = isOwn || (earlier !== undefined && config?.level === request.level && access.mayAlterCluster);
  const replaced = isReplacing ? earlier?.replaced : state.ownLevel(scope);
  const context = prefixOf(contextOf(scope));
  const required = replaced ?? state.inheritedLevel(scope);
  const isAllowed = request.level === undefined || required === undefined || includesLevel(request.level, required);
  const declared = isAllowed && request.level !== replaced ? request.level : undefined;
  const level = declared ?? replaced ?? state.level(context);
  const body: DeclaredLevelBody = { level, isAllowed };
  const isStored = declared === undefined ? !isReplacing : isOwn && state.ownLevel(scope) === declared;
  if (isStored) return { body };
  if (declared !== undefined) {
    const mayStore = access.sees(scope, "AlterConfigs") && !state.mode(scope).startsWith("READONLY");
    // As for a producer: the level that is in effect needs no permission, and is then not stored.
    if (!mayStore && level === state.level(scope)) return { body };
    authorize(execution, "AlterConfigs", scope);
  }
  requireWritable(execution, scope);
  if (state.mode(scope) === "IMPORT") reject("notPermitted", `Subject ${scope} is in import mode.`);
  const inheritsLevel = (declared ?? replaced) === undefined;
  const normalize = config?.normalize;
  const change: Change =
    config !== undefined && inheritsLevel && normalize === undefined
      ? remove(config)
      : put({
          kind: "level",
          scope,
          level,
          normalize,
          madeIn: madeInOf(execution, "AlterConfigs", scope),
          ...(inheritsLevel && { inheritsLevel }),
          ...(declared !== undefined && { declared: { namespace, replaced } }),
        });
  return { body, changes: [change] };
}
