import { isObject } from "../base/shape.ts";

/** The payload of a verified token. */
export type Claims = Readonly<Record<string, unknown>>;

/** A connection keeps all groups of its token, because a later ACL may name one. */
const GROUPS_MAX = 1000;

const isScalar = (value: unknown): value is string | number | boolean =>
  ["string", "number", "boolean"].includes(typeof value);

/** Inherited members, such as `constructor`, are not claims. A claim that is null counts as missing. */
const claimOf = (claims: Claims, name: string): unknown =>
  Object.hasOwn(claims, name) ? (claims[name] ?? undefined) : undefined;

/**
 * Null, or why the token does not have the required values. Values are compared as text, because issuers send both
 * `true` and `"true"`. An array must contain the value.
 */
export function requiredClaimProblem(claims: Claims, required: Readonly<Record<string, string>>): string | null {
  for (const [name, expected] of Object.entries(required)) {
    const claim = claimOf(claims, name);
    if (claim === undefined) return `it lacks the required claim ${name}`;
    const values: readonly unknown[] = Array.isArray(claim) ? claim : [claim];
    const isMet = values.some((value) => isScalar(value) && String(value) === expected);
    if (!isMet) return `its claim ${name} does not have the required value ${JSON.stringify(expected)}`;
  }
  return null;
}

/**
 * The group names at `path`, or why the token must be rejected. Issuers omit an empty claim, so a missing claim means
 * no groups. An incomplete list is never accepted: it could lack a group that has a Deny ACL.
 */
export function groupNamesIn(claims: Claims, path: readonly string[]): { names: string[] } | { problem: string } {
  const claim = `its groups claim ${path.join(".")}`;
  const advice = "configure the issuer to send only the groups that are assigned to this application";
  if (hasOverage(claims, path[0] ?? "")) return { problem: `${claim} was replaced by a reference; ${advice}` };
  const wrongType = { problem: `${claim} is not a string or an array of strings; check groupsClaim` };
  let value: unknown = claims;
  for (const key of path) {
    if (!isObject(value)) return wrongType;
    value = claimOf(value, key);
    if (value === undefined) return { names: [] };
  }
  const values: readonly unknown[] = Array.isArray(value) ? value : [value];
  if (!values.every((name) => typeof name === "string")) return wrongType;
  const names = [...new Set(values)].filter((name) => name !== "");
  return names.length > GROUPS_MAX ? { problem: `${claim} has more than ${GROUPS_MAX} groups; ${advice}` } : { names };
}

/** Source: OpenID Connect Core 1.0, 5.6.2 (distributed claims), and Entra ID's groups overage claim. */
function hasOverage(claims: Claims, name: string): boolean {
  const references = claimOf(claims, "_claim_names");
  if (isObject(references) && Object.hasOwn(references, name)) return true;
  const hasGroups = claimOf(claims, "hasgroups");
  return name === "groups" && (hasGroups === true || hasGroups === "true");
}
