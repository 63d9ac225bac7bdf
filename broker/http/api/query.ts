import type { Format } from "./media-types.ts";
import { badRequest, type ApiError } from "./api-error.ts";

const FORMATS: readonly string[] = ["json", "text", "binary"] satisfies Format[];

/** The format that a query asks for. Refuses queries with other parameters than `names`. */
export function formatIn(query: URLSearchParams, names: readonly string[]): Format | ApiError {
  const problem = namesProblem(query, names);
  if (problem !== null) return problem;
  const format = query.get("format") ?? "json";
  return FORMATS.includes(format) ? (format as Format) : badRequest(`format must be one of ${FORMATS.join(", ")}`);
}

/** Null when a query has no other parameters than `names`, and each at most once. */
export function namesProblem(query: URLSearchParams, names: readonly string[]): ApiError | null {
  for (const name of new Set(query.keys())) {
    if (!names.includes(name)) {
      const known = names.length === 0 ? "this endpoint has no parameters" : `valid parameters: ${names.join(", ")}`;
      return badRequest(`unknown parameter ${JSON.stringify(name.slice(0, 64))}; ${known}`);
    }
    if (query.getAll(name).length > 1) return badRequest(`${name} is given more than once`);
  }
  return null;
}
