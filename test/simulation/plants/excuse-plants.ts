import type { InjectedBug } from "./injected-bug.ts";

/** Bugs that lose more than a power loss or a permitted election excuses. */
export const excuseBugs: readonly InjectedBug[] = [
  {
    name: "no-background-sync",
    replaces: "broker/storage/write/background-sync.ts",
    story: "brokers ignore log.unsynced.max.age.ms",
    needs: ["outages", "lull"],
  },
  {
    name: "writes-during-fsync-never-synced",
    replaces: "broker/storage/write/background-sync.ts",
    story: "records that are written during an fsync stay unsynced until the next write",
    needs: ["outages", "lull"],
  },
  {
    name: "expired-wait-elects-worst-log",
    replaces: "controller/machine/next-row/leader.ts",
    also: { name: "no-undisputed-log", replaces: "controller/machine/next-row/undisputed-log.ts" },
    story: "after a loss, an election that does not wait for an absent replica chooses the worst log",
    needs: ["outages", "write-back"],
  },
  {
    name: "pending-copy-released-before-sync",
    replaces: "broker/set-aside/pending-copies.ts",
    story: "a broker deletes a pending copy before its log has synced the same records",
    needs: ["outages", "write-back"],
  },
  {
    name: "healing-forgets-lossy-epoch",
    replaces: "controller/machine/next-row/removal.ts",
    story: "healing clears the lossy epoch, so the replaced broker deletes the last copy of lost records",
    needs: ["healing", "outages", "last-copy"],
  },
];
