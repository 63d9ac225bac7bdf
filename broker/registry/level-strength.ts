import type { CompatibilityLevel } from "#contract/registry.ts";

/** Whether `level` makes every check of `required`. BACKWARD and FORWARD do not include each other. */
export function includesLevel(level: CompatibilityLevel, required: CompatibilityLevel): boolean {
  if (required === "NONE") return true;
  const [direction, requiredDirection] = [level, required].map((one) => one.replace("_TRANSITIVE", ""));
  const isDeepEnough = level.endsWith("_TRANSITIVE") || !required.endsWith("_TRANSITIVE");
  return isDeepEnough && (direction === requiredDirection || direction === "FULL");
}
