import { until } from "#testing/until.ts";
import type { AdminClient } from "../../../client/admin/admin-client.ts";
import { GroupAdmin } from "../../../client/admin/group-admin.ts";
import { annotateMirrors } from "../../../client/admin/mirror-requests.ts";
import { mirrorStatus } from "../../../client/admin/mirror-status.ts";
import { throwIfError } from "../../../client/errors.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { withAdminOf } from "../clients.ts";
import { archive } from "./archive.ts";
import { CUTOVER_OPTIONS, GAP, GROUPS, RECORDS, STALLED, TOPICS } from "./cutover.ts";

/*
 * Writes cutover.tar.gz, the data directory of a mirror's target; cutover-backup.tar.gz, an object store with its
 * backup; and cutover-source.tar.gz, the data directory of its source. Run it in a checkout of the release.
 */

type Group = keyof typeof GROUPS;

const [source, target, store] = [new LiveSite(), new LiveSite(), new LiveSite()];
const groups = Object.keys(GROUPS) as Group[];

async function commit(site: LiveSite, group: Group, offset: bigint): Promise<void> {
  const send = async (admin: AdminClient): Promise<true> => {
    await new GroupAdmin(admin).commit(group, GROUPS[group], [{ topic: TOPICS.copying, partition: 0, offset }]);
    return true;
  };
  await until(`group ${group} has committed`, () => withAdminOf(site.folder, send), { retriesErrors: true });
}

async function isCopied(admin: AdminClient): Promise<boolean> {
  const topics = (await mirrorStatus(admin))?.topics ?? [];
  const complete = topics.filter(({ partitions }) => partitions[0]?.highWatermark === RECORDS.length);
  const offsets = await Promise.all(groups.map((group) => new GroupAdmin(admin).committed(group, GROUPS[group])));
  return complete.length === Object.keys(TOPICS).length && offsets.every(([first]) => first?.offset === 1n);
}

/** Sends the requests with which the mirror reports gaps and a stall. */
async function annotate(admin: AdminClient): Promise<void> {
  const { topics } = (await mirrorStatus(admin, [TOPICS.stalled, TOPICS.promoted]))!;
  const annotations = topics.map(({ name, topicId }) => ({
    topicId,
    gap: GAP,
    ...(name === TOPICS.stalled && STALLED),
  }));
  throwIfError(await annotateMirrors(admin, annotations));
}

try {
  const [sourceUp, up] = await Promise.all([source.started(...CUTOVER_OPTIONS), target.started(...CUTOVER_OPTIONS)]);
  for (const topic of Object.values(TOPICS)) {
    await source.json("topics", "create", topic, "--partitions", "1");
    await source.produce(topic, RECORDS);
  }
  for (const group of groups) await commit(source, group, 1n);
  const mirror = target.run(["mirror", "run", "--data", target.folder, "--from", source.clusterFile().bootstrap]);
  await until("everything is copied", () => withAdminOf(target.folder, isCopied), { retriesErrors: true });
  await target.stop(mirror);
  await source.stop(sourceUp);
  archive(source, "cutover-source.tar.gz");

  await commit(target, "moved", 2n);
  await withAdminOf(target.folder, annotate);
  await target.command(["mirror", "promote", TOPICS.promoted, "--force", "--yes"]);
  await target.stop(up);
  // Before the backup is turned on, because the data directory would then have the path of the object store.
  archive(target, "cutover.tar.gz");

  const backingUp = await target.started(...CUTOVER_OPTIONS, "--store", store.folder, "--backup");
  // A pin waits for a restore point that has all records.
  await target.json("backup", "pin", "cutover");
  await target.stop(backingUp);
  archive(store, "cutover-backup.tar.gz");
} finally {
  await Promise.all([source.dispose(), target.dispose(), store.dispose()]);
}
