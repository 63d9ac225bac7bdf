import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { RestoreLoaded } from "#contract/backup-control.ts";
import { isPending, restorePinName } from "#contract/restore.ts";
import { apply } from "../apply.ts";
import { cancelledPurges, inheritedGenerations } from "../backup/abandoned-backup.ts";
import { withNewBackupGeneration } from "../backup/backup-row.ts";
import { emptyStart, importObstacle } from "../backup/pending-restore.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { withOutdatedElr } from "../standing/transitions.ts";
import { partitionOf, type State } from "../state.ts";

/** Brokers repeat their reports, so a report that is outdated or already applied changes nothing. */
export function decideBackupReported(state: State, event: Extract<Event, { kind: "backupReported" }>): Decision {
  const { broker, report, nowMs } = event;
  switch (report.type) {
    case "restoreLoaded":
      return decided(afterLoad(state, broker, report));
    case "restoreUnpinned":
      return decided(afterUnpin(state, report.name));
    case "nothingToRestore":
      return decided(afterEmptySearch(state, report.location));
    case "backupConflict":
      return decided(state.backup?.generation === report.generation ? afterConflict(state, nowMs) : []);
  }
}

function afterEmptySearch(state: State, searched: string): Change[] {
  const { restore, location = searched } = state.backupOptions;
  if (!isPending(state.restore) || location !== searched || importObstacle(state) !== null) return [];
  const isAutomatic = restore?.automatic === "only" && state.restore.automatic !== undefined;
  return isAutomatic || restore?.backupCheck !== undefined ? emptyStart(state) : [];
}

function afterConflict(state: State, nowMs: number): Change[] {
  const row = { ...withNewBackupGeneration(state, state.backup!), conflictAtMs: nowMs };
  const inherited = inheritedGenerations(state);
  return [{ kind: "backup", row }, ...inherited, ...cancelledPurges(apply(state, inherited, state.version))];
}

function afterLoad(state: State, broker: BrokerId, { partitions }: RestoreLoaded): Change[] {
  const changes = new Map<string, Change[]>();
  for (const loaded of partitions) {
    const row = partitionOf(state, loaded);
    if (row?.awaitsRestore !== true || row.leader !== broker || row.leaderEpoch !== loaded.leaderEpoch) continue;
    // Only the ISR is known to have the loaded records, so no other replica stays eligible.
    const draft = { ...withOutdatedElr(row), awaitsRestore: undefined };
    changes.set(partitionKey(row), rowChanges(state, row, { draft }));
  }
  return [...changes.values()].flat();
}

function afterUnpin({ clusterId, restore, backup }: State, name: string): Change[] {
  if (restore?.phase === "unpinning" && name === restorePinName(clusterId)) {
    return [{ kind: "restore", row: { ...restore, phase: "done" } }];
  }
  if (backup?.unpins?.some((pin) => pin.name === name) !== true) return [];
  return [{ kind: "backup", row: { ...backup, unpins: backup.unpins.filter((pin) => pin.name !== name) } }];
}
