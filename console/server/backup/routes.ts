import { object } from "#base/shape.ts";
import { type BackupState, backupState } from "../../../client/admin/backup-requests.ts";
import type { BackupOverview } from "../../api/backup.ts";
import { needing } from "../authorization.ts";
import { query, type Route } from "../route.ts";

const overviewOf = ({ status, restore }: BackupState): BackupOverview => ({
  backup: status && {
    windowMs: status.windowMs,
    window: status.window,
    ageMs: status.ageMs < 0 ? null : status.ageMs,
    problem: status.problem,
  },
  restoringTopicCount: restore?.restoringTopicCount ?? 0,
  restoreFailure: restore?.failure?.message ?? null,
  pausedTopicCount: restore?.pausedTopicCount ?? 0,
});

export const backupRoutes: readonly Route[] = [
  query("backup.overview", object({}), (_, { viewer }) =>
    needing(viewer, [{ operation: "DESCRIBE", resource: "cluster" }], async () =>
      overviewOf(await backupState(viewer.admin)),
    ),
  ),
];
