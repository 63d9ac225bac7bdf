import { assert } from "#base/assert.ts";

/** In the phases that end with -ing, a request is in flight or a fetcher has the partition. In the others it waits. */
export type Phase =
  "unlocated" | "locating" | "reporting" | "located" | "fetching" | "outOfRange" | "listing" | "stopped";

/** The work that a waiting partition needs: read the target's position, fetch, or list the source's offsets. */
export type Step = "locate" | "fetch" | "list";

/** `resetTarget` discards what is known of the target's log, and `resetSource` what is known of the source's. */
export type PhaseEvent = Step | "located" | "gap" | "gapStored" | "outOfRange" | "resetSource" | "resetTarget" | "stop";

const ALWAYS = { resetTarget: "unlocated", stop: "stopped" } as const;

/** Null: the event changes nothing. An event that a phase does not list is a bug. */
const TRANSITIONS: Readonly<Record<Phase, Partial<Record<PhaseEvent, Phase | null>>>> = {
  unlocated: { ...ALWAYS, resetSource: null, locate: "locating" },
  locating: { ...ALWAYS, resetSource: null, located: "located", gap: "reporting" },
  reporting: { ...ALWAYS, resetSource: null, gapStored: "located" },
  located: { ...ALWAYS, resetSource: "located", fetch: "fetching" },
  fetching: { ...ALWAYS, resetSource: "located", outOfRange: "outOfRange" },
  outOfRange: { ...ALWAYS, resetSource: "located", list: "listing" },
  listing: { ...ALWAYS, resetSource: "located" },
  stopped: { resetTarget: null, resetSource: null, stop: null },
};

export const NEXT_STEPS: Readonly<Partial<Record<Phase, Step>>> = {
  unlocated: "locate",
  located: "fetch",
  outOfRange: "list",
};

export function phaseAfter(phase: Phase, event: PhaseEvent): Phase | null {
  const next = TRANSITIONS[phase][event];
  assert(next !== undefined, `a partition in the phase ${phase} does not get the event ${event}`);
  return next;
}
