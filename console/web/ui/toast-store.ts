import { signal } from "@preact/signals";
import type { Problem } from "../../api/problem.ts";

export type Toast = { readonly problem: Problem } | { readonly text: string };

/** The one message in the corner of the window. */
export const toast = signal<Toast | null>(null);

/** Confirms a completed action for a few seconds. */
export function showDone(text: string): void {
  toast.value = { text };
}

/** Shows a failure that has no place on the page, until it is dismissed. */
export function showProblem(problem: Problem): void {
  toast.value = { problem };
}
