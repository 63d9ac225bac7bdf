import { signal } from "@preact/signals";
import { shellCommand } from "#base/shell-command.ts";
import type { NeededAcl } from "#contract/denial-advice.ts";
import { missingAcl } from "../../api/missing-acl.ts";
import type { Problem } from "../../api/problem.ts";
import type { SessionInfo } from "../../api/session.ts";

/** Null while no user is logged in. Pages use `currentSession`. */
export const session = signal<SessionInfo | null>(null);

/** The latest session. It outlasts a logout, so that a page that is about to be removed can still render. */
let latest: SessionInfo | null = null;

export function currentSession(): SessionInfo {
  latest = session.peek() ?? latest;
  if (latest === null) throw new Error("a page was rendered without a session");
  return latest;
}

/** The `tidemark` command with these arguments, for this cluster. */
export const commandFor = (words: readonly string[], names: readonly string[] = []): string =>
  shellCommand([...words, ...currentSession().commandOptions], names);

/**
 * Why the user cannot make a change; null if nothing is known to prevent it. Pass the result to a Button's `blocked`.
 * @param operations  The authorized operations on the ACL's resource; null if they are not known.
 */
export function whyBlocked(acl: NeededAcl, operations: readonly string[] | null | undefined): Problem | null {
  const info = currentSession();
  if (info.isReadOnly) return { kind: "read-only", message: "this console is read-only" };
  return (operations?.includes(acl.operation) ?? true) ? null : missingAcl(acl, info);
}
