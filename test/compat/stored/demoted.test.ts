import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { unpack } from "./archive.ts";
import { DEMOTED, DEMOTED_OPTIONS, RECORDS } from "./demoted.ts";
import { fixtureOf } from "./fixtures.ts";
import { storedStateOf } from "./stored-state.ts";

let site: LiveSite;
let store: LiveSite;
beforeEach(() => {
  [site, store] = [new LiveSite(), new LiveSite()];
});
afterEach(() => Promise.all([site.dispose(), store.dispose()]));

/** The reason for the demotion of each broker, by broker id. */
async function demotionReasons(): Promise<(string | undefined)[]> {
  const { brokers } = await site.status();
  return brokers.toSorted((a, b) => a.id - b.id).map(({ demotion }) => demotion?.reason);
}

test("a data directory of 0.6.0 keeps its demotions and healsByDefault, and its brokers can rejoin", async () => {
  unpack(fixtureOf("4770da8", "demoted.tar.gz"), site);
  expect((await storedStateOf(site.folder)).history.healsByDefault).toBe(true);

  const up = await site.started(...DEMOTED_OPTIONS);
  expect(await demotionReasons()).toEqual([undefined, undefined, "Requested", "SessionExpired"]);
  await until("only the other brokers are in sync", async () => {
    return (await site.partition("orders"))?.isr.toSorted((a, b) => a - b).join() === "0,1";
  });
  for (const broker of Object.values(DEMOTED)) {
    expect(await site.told("brokers", "reinstate", String(broker))).toMatchObject({ code: 0 });
  }
  await until("every replica is in sync", () => site.isWhole());
  expect(await site.consume("orders")).toEqual(Object.values(RECORDS));
  await site.stop(up);
  expect((await storedStateOf(site.folder)).history.healsByDefault).toBe(true);
});

test("a backup that 0.6.0 wrote during demotions restores every record, on brokers that are not demoted", async () => {
  unpack(fixtureOf("4770da8", "demoted-backup.tar.gz"), store);
  const up = await site.started(...DEMOTED_OPTIONS, "--restore", store.folder);
  expect(await site.consume("orders")).toEqual(Object.values(RECORDS));
  expect(await demotionReasons()).toEqual([undefined, undefined, undefined, undefined]);
  await site.stop(up);
  expect((await storedStateOf(site.folder)).history.healsByDefault).toBe(true);
});
