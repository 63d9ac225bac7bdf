import { assert } from "#base/assert.ts";

/** The lifecycle of a broker's write-ahead log. Only in `active` do logs join a ring and write to it. */
export type WalState =
  /** The broker is still recovering its logs. */
  | "new"
  /** There is no ring, and no work in progress. */
  | "idle"
  /** The file of a ring is being written. */
  | "creating"
  | "active"
  /** The ring takes no more entries. The broker syncs the members' segments, and then deletes it. */
  | "stopping"
  /** The broker retries the deletion of a file that an error has left. */
  | "cleaning"
  /** The broker shuts down, and waits for the work of the previous state. */
  | "closing"
  | "closed";

const SUCCESSORS: Readonly<Record<WalState, readonly WalState[]>> = {
  new: ["idle", "closing"],
  idle: ["creating", "cleaning", "closing"],
  // To `idle` if the disk has too little space, and to `stopping` after a failure.
  creating: ["active", "idle", "stopping", "closing"],
  active: ["stopping", "closing"],
  stopping: ["idle", "closing"],
  cleaning: ["idle", "closing"],
  closing: ["closed"],
  // Another close retries a deletion that has failed.
  closed: ["closing"],
};

export function assertTransition({ from, to }: { from: WalState; to: WalState }): void {
  assert(SUCCESSORS[from].includes(to), `the write-ahead log does not go from ${from} to ${to}`);
}
