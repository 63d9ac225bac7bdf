import type { VNode } from "preact";
import { printable } from "#base/printable.ts";
import type { EnteredValue } from "../../api/setting-values.ts";

/** The hint of a field for a duration or size, with what the form has understood, or why it has not. */
export function EnteredHint({ entered: { meaning, problem }, hint }: { entered: EnteredValue; hint: string }): VNode {
  if (problem !== undefined) return <span class="bad">{printable(problem)}</span>;
  return <span>{meaning === undefined ? hint : `${hint}. Entered: ${meaning}`}</span>;
}
