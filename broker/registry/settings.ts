import type { RegistryMode, RequestOf } from "#contract/registry.ts";
import { type Change, put, remove } from "./entries.ts";
import { authorize, authorizeCluster, type Execution, madeInOf, type Outcome, requireWritable } from "./execution.ts";
import { beforeImports } from "./ids.ts";
import { reject, rejectSubject } from "./rejection.ts";
import { contextOf, isSubject, prefixOf, scopeOf } from "./subjects.ts";

/* Compatibility levels and modes. A subject inherits those of its context, and a context those of the registry. */

/** Every caller may read the settings of the registry and of a context. */
function readableScope(execution: Execution, given: string | undefined): string {
  const scope = scopeOf(given);
  if (isSubject(scope)) authorize(execution, "Describe", scope);
  return scope;
}

function alterableScope(execution: Execution, given: string | undefined): string {
  const scope = scopeOf(given);
  if (isSubject(scope)) authorize(execution, "AlterConfigs", scope);
  else authorizeCluster(execution, "change the settings of the registry or a context");
  return scope;
}

export function getConfig(execution: Execution, request: RequestOf<"getConfig">): Outcome {
  const { state } = execution;
  const scope = readableScope(execution, request.subject);
  const inherits = scope === "" || request.defaultToGlobal === true;
  if (!inherits && state.ownConfig(scope) === undefined) {
    reject("levelNotConfigured", `Subject '${scope}' does not have subject-level compatibility configured`);
  }
  const compatibilityLevel = state.level(scope);
  const inheritsLevel = !inherits && state.ownLevel(scope) === undefined;
  const normalize = inherits ? state.normalize(scope) : state.ownConfig(scope)?.normalize;
  return {
    body: {
      compatibilityLevel,
      ...(normalize !== undefined && { normalize }),
      ...(inheritsLevel && { inheritsLevel }),
    },
  };
}

/** The setting must not rewrite a Protobuf text: only a request says which message indexes its client writes. */
export function setNormalize(execution: Execution, request: RequestOf<"setNormalize">): Outcome {
  const { state } = execution;
  const scope = alterableScope(execution, request.subject);
  requireWritable(execution, scope);
  const { normalize } = request;
  const level = state.level(scope);
  const inheritsLevel = state.ownLevel(scope) === undefined;
  const declared = state.ownConfig(scope)?.declared;
  const madeIn = madeInOf(execution, "AlterConfigs", scope);
  return {
    body: { compatibility: level, normalize },
    changes: [put({ kind: "level", scope, level, inheritsLevel, normalize, madeIn, declared })],
  };
}

export function setConfig(execution: Execution, request: RequestOf<"setConfig">): Outcome {
  const { state, access } = execution;
  const scope = scopeOf(request.subject);
  const stored = state.ownConfig(scope)?.normalize;
  const { subject, level, normalize = stored } = request;
  const body = { compatibility: level, ...(request.normalize !== undefined && { normalize }) };
  // KafkaJS's client sets the default level after a subject's first registration. A producer's request is not stored,
  // because the subject would stop following the registry's level.
  const isProducer = isSubject(scope) && !access.sees(scope, "AlterConfigs") && access.sees(scope, "Write");
  if (isProducer && state.level(scope) === level) return { body };
  requireWritable(execution, alterableScope(execution, subject));
  // A Schema's level is stored again without `declared`, so that the Schema cannot weaken it any more.
  const isDeclared = state.ownConfig(scope)?.declared !== undefined;
  if (state.ownLevel(scope) === level && normalize === stored && !isDeclared) return { body };
  const madeIn = madeInOf(execution, "AlterConfigs", scope);
  return { body, changes: [put({ kind: "level", scope, level, normalize, madeIn })] };
}

export function deleteConfig(execution: Execution, request: RequestOf<"deleteConfig">): Outcome {
  const { state } = execution;
  const scope = alterableScope(execution, request.subject);
  requireWritable(execution, scope);
  const own = state.ownConfig(scope);
  if (own === undefined && scope !== "") rejectSubject(scope);
  return { body: { compatibilityLevel: state.level(scope) }, changes: own === undefined ? [] : [remove(own)] };
}

export function getMode(execution: Execution, request: RequestOf<"getMode">): Outcome {
  const { state } = execution;
  const scope = readableScope(execution, request.subject);
  if (scope !== "" && request.defaultToGlobal !== true && state.ownMode(scope) === undefined) {
    reject("modeNotConfigured", `Subject '${scope}' does not have subject-level mode configured`);
  }
  return { body: { mode: state.mode(scope) } };
}

export function setMode(execution: Execution, { subject, mode, force }: RequestOf<"setMode">): Outcome {
  const { state } = execution;
  const scope = alterableScope(execution, subject);
  const floor = importBoundary(execution, scope, mode);
  if (mode === "IMPORT" && state.mode(scope) !== "IMPORT" && force !== true) {
    const isInScope = (one: string): boolean => (isSubject(scope) ? one : prefixOf(contextOf(one))) === scope;
    if (state.subjects().some((one) => (scope === "" || isInScope(one)) && state.versions(one).length > 0)) {
      reject("notPermitted", "Cannot import since found existing subjects; set force=true to import beside them.");
    }
  }
  const madeIn = madeInOf(execution, "AlterConfigs", scope);
  const changes = state.ownMode(scope)?.mode === mode ? [] : [put({ kind: "mode", scope, mode, madeIn }), ...floor];
  return { body: { mode }, changes };
}

export function deleteMode(execution: Execution, request: RequestOf<"deleteMode">): Outcome {
  const scope = alterableScope(execution, request.subject);
  const own = execution.state.ownMode(scope);
  if (own === undefined) return scope === "" ? { body: { mode: "READWRITE" } } : rejectSubject(scope);
  return { body: { mode: own.mode }, changes: [remove(own), ...importBoundary(execution, scope, own.mode)] };
}

/** Only an administrator starts or ends an import. Other subjects issue ids meanwhile, so both raise the floor. */
function importBoundary(execution: Execution, scope: string, mode: RegistryMode): Change[] {
  const { state, nowMs } = execution;
  if (![mode, state.mode(scope), state.ownMode(scope)?.mode].includes("IMPORT")) return [];
  authorizeCluster(execution, "start or end an import");
  return beforeImports(state, nowMs);
}
