import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { BackupOptions, RestoreOptions } from "#contract/backup-options.ts";
import { BACKED_UP, BackupCluster, having, LOCATION, offerOf, RESTORED } from "../testing/backup-cluster.ts";

const BROKERS = [having({ store: LOCATION }), having({ store: LOCATION })];
const NOTHING = { type: "nothingToRestore", location: LOCATION };

const automatic = (different: Partial<RestoreOptions> = {}): BackupOptions => ({
  ...BACKED_UP,
  restore: { ...RESTORED.restore, automatic: "only", ...different },
});

test("brokers without a source restore from the cluster's own store", async () => {
  const cluster = await BackupCluster.of(automatic(), BROKERS);
  expect(cluster.state).toMatchObject({ backup: null, restore: { phase: "resolving", automatic: { name: "shop" } } });
  expect(await cluster.admin(offerOf({}, { isInOwnStore: true }))).toMatchObject({ errorCode: 0 });
  await cluster.report(1, NOTHING);
  expect([cluster.topic().restore?.isInOwnStore, cluster.state.restore?.phase]).toEqual([true, "restoring"]);
  expect(await cluster.rejectionOf(3, BROKERS[0]!)).toBeNull();
});

test.each(["there is no backup", "the setting is removed"])("the cluster starts empty if %s", async (cause) => {
  const cluster = await BackupCluster.of(automatic(), BROKERS);
  await (cause === "there is no backup" ? cluster.report(1, NOTHING) : cluster.configure(BACKED_UP));
  await cluster.takeOver(automatic());
  expect(cluster.state).toMatchObject({ restore: null, backup: { isEnabled: true, ancestors: [] } });
  expect(cluster.controller.status().restore).toBeUndefined();
});

test("a broker that has an outdated request decides nothing", async () => {
  const cluster = await BackupCluster.of(automatic({ hasOutdatedBrokers: true }), BROKERS);
  await cluster.report(1, NOTHING);
  expect(await cluster.admin(offerOf())).toMatchObject({ errorCode: kafkaErrors.BROKER_NOT_AVAILABLE });
});
