import type { TopicId } from "#base/ids.ts";
import { instantText } from "#base/instant.ts";
import type { ClusterDescription } from "#contract/backup.ts";
import type { BackupMetadata } from "#contract/backup-metadata.ts";
import { unlessBad } from "../../remote/format/bad-object.ts";
import { parsePointId } from "../format/backup-keys.ts";
import { gapsOf } from "../format/coverage.ts";
import type { RestorePoint } from "../format/restore-point.ts";
import { findLosses, type Loss, lossesAgain } from "./losses.ts";
import type { ListedPoint, StoredBackup } from "./stored-backup.ts";

/* What to restore instead of a damaged restore point. */

const LISTED_POINTS_MAX = 100_000;
/** The search tries this many restore points one by one, and then doubles its step. */
const SINGLE_STEPS = 16;

interface Damage {
  readonly losses: readonly Loss[];
  /** Only this topic is wanted. */
  readonly topicId?: TopicId | undefined;
}

/** The remedies for a restore point with losses, as the end of a line. Rejects with ObjectStoreError. */
export async function nextSteps(
  { backup, point, metadata }: { backup: StoredBackup; point: RestorePoint; metadata: BackupMetadata },
  damage: Damage,
): Promise<string> {
  const other = (await intactPointAdvice(backup, point.id, damage)) ?? ancestorAdvice(metadata);
  const partial = "restore what is intact with --allow-partial (on Kubernetes, allowPartial)";
  return other === null ? `no intact restore point was found; ${partial}` : `${other}, or ${partial}`;
}

/** Null for a cluster that no restore has created. */
export function ancestorAdvice({ ancestors: [parent] }: Pick<ClusterDescription, "ancestors">): string | null {
  if (parent === undefined) return null;
  return `for the records up to ${instantText(parent.timeMs)}, restore the ancestor, cluster ${parent.clusterId}`;
}

/** Names the newest intact restore point before a damaged one, or else after it. Null if none is found. */
export async function intactPointAdvice(
  backup: StoredBackup,
  damagedId: string,
  damage: Damage,
): Promise<string | null> {
  const { timeMs } = parsePointId(damagedId)!;
  const points: ListedPoint[] = [];
  for await (const point of backup.points()) if (points.push(point) === LISTED_POINTS_MAX) break;
  const pins = (await backup.pins()).sort((one, other) => other.timeMs - one.timeMs);
  const others = [points, pins].map((all) => all.filter(({ id, isPartial }) => id !== damagedId && !isPartial));
  for (const isEarlier of [true, false]) {
    for (const all of others) {
      const candidates = all.filter((point) => (isEarlier ? point.timeMs <= timeMs : point.timeMs > timeMs));
      const found = await firstIntact(candidates, (point) => unlessBad(isIntact(backup, point, damage)));
      if (found === undefined) continue;
      const which = isEarlier ? "the newest intact restore point before it" : "a later restore point that is intact";
      return `choose ${which}, ${found.id} of ${instantText(found.timeMs)}`;
    }
  }
  return null;
}

/** The restore points that name one object are consecutive, so a long run of damaged ones can be bisected. */
async function firstIntact(
  points: readonly ListedPoint[],
  check: (point: ListedPoint) => Promise<boolean | null>,
): Promise<ListedPoint | undefined> {
  let [damaged, intact] = [-1, points.length];
  while (intact - damaged > 1) {
    const further = Math.min(damaged < SINGLE_STEPS ? damaged + 1 : 2 * damaged, intact - 1);
    const index = intact === points.length ? further : Math.floor((damaged + intact) / 2);
    if (await check(points[index]!)) intact = index;
    else damaged = index;
  }
  return points[intact];
}

/** Its objects exist, and those with the offsets of the known losses have intact content. */
async function isIntact(backup: StoredBackup, listed: ListedPoint, { losses, topicId }: Damage): Promise<boolean> {
  const point = await backup.readListed(listed);
  if (point === null) return false;
  const entries = point.partitions.filter((entry) => topicId === undefined || entry.topicId === topicId);
  // A restore point from before the first topic is no remedy.
  if (entries.length === 0 || (await lossesAgain(backup, entries, losses)).length > 0) return false;
  if (gapsOf(point, await backup.readMetadata(point)).length > 0) return false;
  return (await findLosses(backup, entries)).length === 0;
}
