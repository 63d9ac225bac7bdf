import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { describeMirroredGroups } from "#protocol/apis/32055-describe-mirrored-groups.ts";
import { until } from "#testing/until.ts";
import type { AdminClient } from "../../../client/admin/admin-client.ts";
import { mirrorStatus } from "../../../client/admin/mirror-status.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { withAdminOf } from "../clients.ts";
import { unpack } from "./archive.ts";
import { CUTOVER_OPTIONS, GAP, GROUPS, RECORDS, STALLED, TOPICS } from "./cutover.ts";
import { fixtureOf } from "./fixtures.ts";

let site: LiveSite;
let store: LiveSite;
beforeEach(() => {
  [site, store] = [new LiveSite(), new LiveSite()];
});
afterEach(() => Promise.all([site.dispose(), store.dispose()]));

async function expectContent(admin: AdminClient): Promise<void> {
  for (const topic of Object.values(TOPICS)) expect(await site.consume(topic)).toEqual(RECORDS);
  const offsetCount = GAP.toOffset - GAP.fromOffset;
  expect(await mirrorStatus(admin)).toMatchObject({
    topics: [
      { name: TOPICS.stalled, mirror: { ...STALLED, gaps: [{ ...GAP, offsetCount }] } },
      { name: TOPICS.copying, mirror: { state: "copying" } },
      { name: TOPICS.promoted, mirror: null },
    ],
    promotions: [{ name: TOPICS.promoted, missedOffsets: offsetCount }],
  });
  const described = await until("the coordinator has loaded the groups", async () => {
    const { groups } = await admin.request(describeMirroredGroups, { groupIds: Object.keys(GROUPS) });
    return groups.every(({ errorCode }) => errorCode === 0) && groups;
  });
  expect(described).toMatchObject([
    { groupId: "followed", hasMoved: false, offsets: [{ offset: 1, mark: { hasMoved: false, copiedOffset: 1 } }] },
    { groupId: "moved", hasMoved: true, offsets: [{ offset: 2, mark: { hasMoved: true, copiedOffset: 1 } }] },
    { groupId: "workers", hasMoved: false, offsets: [{ mark: { hasMoved: false, copiedOffset: 1 } }] },
  ]);
}

test("a data directory of 0.5.0 opens with the mirror's group marks, stall, gaps and accepted issues", async () => {
  unpack(fixtureOf("4fb9bcd", "cutover.tar.gz"), site);
  await site.started(...CUTOVER_OPTIONS);
  await withAdminOf(site.folder, expectContent);
});

test("a backup of 0.5.0 restores the mirror's group marks, stall, gaps and accepted issues", async () => {
  unpack(fixtureOf("4fb9bcd", "cutover-backup.tar.gz"), store);
  await site.started(...CUTOVER_OPTIONS, "--restore", store.folder);
  await withAdminOf(site.folder, expectContent);
});
