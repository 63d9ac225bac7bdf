import type { RegistryFailure, RegistryOperation, RequestOf } from "#contract/registry.ts";
import * as administration from "./administration.ts";
import { declareLevel } from "./declared-level.ts";
import { deleteSubject, deleteVersion } from "./deletion.ts";
import type { Execution, Outcome } from "./execution.ts";
import * as reads from "./reads.ts";
import { checkCompatibility, lookUp, register } from "./registration.ts";
import { Rejection } from "./rejection.ts";
import * as settings from "./settings.ts";

type Operations = {
  readonly [Name in RegistryOperation]: (execution: Execution, request: RequestOf<Name>) => Outcome | Promise<Outcome>;
};

const operations: Operations = {
  ...administration,
  ...reads,
  ...settings,
  register,
  lookUp,
  checkCompatibility,
  deleteSubject,
  deleteVersion,
  declareLevel,
};

/** A broker of a later version may send other operations. */
export const isKnownOperation = (name: string): boolean => Object.hasOwn(operations, name);

/** Decides a request. For a request that changes the registry, the state must not change until the promise settles. */
export const execute = <Name extends RegistryOperation>(
  execution: Execution,
  request: RequestOf<Name>,
): Promise<Outcome | RegistryFailure> => orFailure(() => operations[request.operation as Name](execution, request));

export async function orFailure<Value>(work: () => Value | Promise<Value>): Promise<Value | RegistryFailure> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof Rejection) return error.failure;
    throw error;
  }
}
