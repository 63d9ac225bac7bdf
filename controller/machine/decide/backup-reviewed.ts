import { isPending, type RestoreRow } from "#contract/restore.ts";
import { applyAll, draftOf } from "../apply.ts";
import { wantedBackupRow } from "../backup/backup-row.ts";
import { emptyStart, isEmptyStartRequested, wantedPendingRow } from "../backup/pending-restore.ts";
import { type CopiedHistory, endedRestores } from "../backup/restore-end.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { State } from "../state.ts";

const NOTHING_COPIED: CopiedHistory = new Map();

/**
 * Level-triggered: ends the restores that are complete, and makes the rows of backup and restore follow the host's
 * options and the brokers.
 */
export function decideBackupReviewed(state: State, copied: CopiedHistory = NOTHING_COPIED): Decision {
  if (isEmptyStartRequested(state)) return decided(emptyStart(state));
  const changes: Change[] = endedRestores(state, copied);
  const draft = draftOf(state);
  applyAll(draft, changes);
  const restore = wantedRestoreRow(draft);
  if (restore !== draft.restore) changes.push({ kind: "restore", row: restore });
  const backup = wantedBackupRow(draft);
  if (backup !== null && backup !== draft.backup) changes.push({ kind: "backup", row: backup });
  return decided(changes);
}

function wantedRestoreRow(state: State): RestoreRow | null {
  const { restore: row } = state;
  if (isPending(row)) return wantedPendingRow(state, row);
  if (row?.phase !== "restoring" || state.topics.values().some(({ restore }) => restore?.scope === "cluster"))
    return row;
  return { ...row, phase: row.unpinnedUntilMs === null ? "unpinning" : "done" };
}
