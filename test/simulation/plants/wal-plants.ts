import type { InjectedBug } from "./injected-bug.ts";

/** Bugs in the write-ahead log. */
export const walBugs: readonly InjectedBug[] = [
  {
    name: "stale-entry-replayed",
    replaces: "broker/storage/wal/wal-link.ts",
    story: "entries stay live when their segment is truncated or compacted",
    needs: "wal",
  },
  {
    name: "ring-reused-before-sync",
    replaces: "broker/storage/wal/reclaim.ts",
    story: "the ring's space is reused although the segments are not synced",
    needs: "wal",
  },
  {
    name: "ack-before-wal-flush",
    replaces: "broker/storage/wal/ring.ts",
    story: "a commit is acknowledged before its fsync has finished",
    needs: "wal",
  },
  {
    name: "wal-damage-taken-for-torn",
    replaces: "broker/storage/wal/live-entries.ts",
    story: "a damaged entry is skipped, as if it had never been acknowledged",
    needs: ["wal", "damage"],
  },
  {
    name: "damage-reported-as-tear",
    replaces: "broker/storage/directory/data-folder.ts",
    story: "a registration calls every incomplete log torn",
    needs: ["wal", "damage"],
  },
];
