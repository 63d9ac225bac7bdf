import { sleep } from "#base/clock.ts";
import type { RestoreTarget } from "#contract/backup.ts";
import type { AdminHost } from "./own-backups.ts";

/** With one more flush, this leaves a few seconds of a client's request timeout. */
const WAIT_MS_MAX = 6000;
const RETRY_MS = 200;

/**
 * A request that selects no restore point means "now", but the latest one trails by up to an interval. This waits until
 * a complete restore point has every change that was committed before the call. Resolves to null then, or to one line
 * that says why there is none.
 */
export async function catchUp(host: AdminHost, { timeMs, name, clusterId }: RestoreTarget): Promise<string | null> {
  const { clock, session, cluster } = host;
  const current = [undefined, session.clusterId, `${session.clusterId}/${cluster.backup?.generation}`];
  if (timeMs !== undefined || name !== undefined || !current.includes(clusterId)) return null;
  const [startMs, untilMs] = [Math.floor(clock.now()), clock.monotonic() + WAIT_MS_MAX];
  for (;;) {
    await host.flush();
    const response = await session.admin({ kind: "describeBackup" });
    const status = response.kind === "describeBackup" ? response.backup : undefined;
    if (status === null) return cluster.backup === null ? null : "backup is off, so later changes are not backed up";
    if ((status?.progress?.coveredMs ?? 0) >= startMs) return null;
    if (clock.monotonic() >= untilMs) {
      const cause =
        status === undefined ? "no controller responds" : (status.waiting ?? status.progress?.failure)?.message;
      return `the latest changes are not backed up yet${cause === undefined ? "" : ` (${cause})`}`;
    }
    await sleep(clock, RETRY_MS);
  }
}
