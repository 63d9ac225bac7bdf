import type { Change } from "./changes.ts";
import type { Event } from "./events.ts";

/** An event and its share of one commit. */
export interface Step {
  readonly event: Event;
  readonly changes: readonly Change[];
}
