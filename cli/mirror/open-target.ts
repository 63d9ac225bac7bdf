import { TidemarkError } from "#base/errors.ts";
import { ALLOW_OPEN_VARIABLE, ENFORCED_VARIABLE } from "#contract/mirror.ts";
import { isAwsIam } from "../../client/security.ts";
import type { KnownProtection } from "../../mirror/context.ts";
import type { Source } from "./source.ts";

export interface OpenTargetOptions {
  readonly allowOpen?: boolean;
}

/** Commander would take any value for true, also `false`. @throws TidemarkError BAD_INPUT */
function isVariableTrue(name: string): boolean {
  const value = process.env[name] || "false";
  if (value === "true" || value === "false") return value === "true";
  throw new TidemarkError("BAD_INPUT", `${name} must be true or false`);
}

export const allowsOpen = ({ allowOpen }: OpenTargetOptions): boolean =>
  isVariableTrue(ALLOW_OPEN_VARIABLE) || allowOpen === true;

export const knownProtectionOf = (source: Source["access"]): KnownProtection => ({
  sourceUsesIam: isAwsIam(source.security.sasl),
  targetEnforcesAcls: isVariableTrue(ENFORCED_VARIABLE),
});
