import { setTimeout as pause } from "node:timers/promises";
import { TidemarkError } from "#base/errors.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { backupState } from "../../client/admin/backup-requests.ts";
import { warn } from "../terminal/exit.ts";
import { StatusLine } from "../terminal/progress-line.ts";
import { isTransient } from "./status-report.ts";

const POLL_INTERVAL_MS = 100;
/** While several topics are restored, a failure may be another topic's. It counts after this long without progress. */
const SHARED_FAILURE_MS = 30_000;

/**
 * Resolves when every partition of a restored topic serves. Its history is copied afterwards.
 * @throws TidemarkError if the topic cannot be loaded, or is deleted.
 */
export async function whenLoaded(client: AdminClient, name: string): Promise<void> {
  const line = new StatusLine();
  let progress = { text: "", sinceMs: 0 };
  let warning = "";
  try {
    for (let partitions = await client.createdPartitions(name); ;) {
      // Metadata has no leader for a partition that is loading.
      const loaded = partitions.filter(({ leader }) => leader >= 0).length;
      const text = `${loaded} of ${partitions.length} partitions are loaded`;
      if (text !== progress.text) progress = { text, sinceMs: performance.now() };
      if (loaded === partitions.length) return;
      line.show(() => text);
      const { failure = null, restoringTopicCount } = (await backupState(client)).restore ?? {};
      if (failure !== null) {
        const isOurs = restoringTopicCount === 1 || performance.now() - progress.sinceMs > SHARED_FAILURE_MS;
        if (isOurs && !isTransient(failure)) throw blocked(name, failure.message);
        if (failure.message !== warning) warn(`warning: a restore is blocked, and keeps retrying: ${failure.message}`);
        warning = failure.message;
      }
      await pause(POLL_INTERVAL_MS);
      partitions = (await client.cluster([name])).topics.get(name) ?? [];
      if (partitions.length === 0) throw new TidemarkError("REFUSED", `topic ${name} was deleted during its restore`);
    }
  } finally {
    if (progress.text !== "") line.close(() => progress.text);
  }
}

function blocked(name: string, cause: string): TidemarkError {
  const remedy = `${name} stays offline until that is fixed; delete it to retry with --point or --allow-partial`;
  return new TidemarkError("REFUSED", `${cause.replace(/\.$/, "")}; ${remedy}`);
}
