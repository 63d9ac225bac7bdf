import { afterAll, afterEach, beforeAll, expect, test } from "@jest/globals";
import type { Locator, Page, Route } from "playwright-core";
import { GroupAdmin } from "../../client/admin/group-admin.ts";
import { LATEST } from "../../client/topic-metadata.ts";
import { unknownOutcome } from "../../console/api/changes.ts";
import type { RunningConsole } from "../../console/server/console-server.ts";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

const TOPIC = "orders.with-a-name-that-is-longer-than-the-screen-of-a-phone";

let site: ConsoleSite;
let browser: TestBrowser;
let running: RunningConsole;
let groups: GroupAdmin;

beforeAll(async () => {
  const topics = { [TOPIC]: { partitions: 1 }, notes: { partitions: 1 } };
  [site, browser] = await Promise.all([ConsoleSite.start({ brokers: 1, topics }), TestBrowser.launch()]);
  running = await site.console();
  groups = new GroupAdmin(site.admin);
  const times = ["2026-01-15T12:00Z", "2026-07-15T12:00Z", new Date().toISOString()];
  await site.write(
    TOPIC,
    times.map((time) => ({ value: time, timestampMs: Date.parse(time) })),
  );
});

afterEach(() => browser.closePages());
afterAll(() => Promise.all([browser.close(), site.dispose()]));

const button = (page: Page, name: string): Locator => page.getByRole("button", { name, exact: true });
const submitButton = (page: Page): Locator => page.locator("dialog [type=submit]");
const committed = async (id: string): Promise<number> => Number((await groups.committed(id, "classic"))[0]!.offset);
const noteCount = async (): Promise<number> =>
  Number((await site.admin.listOffsets([{ topic: "notes", partition: 0 }], LATEST))[0]!.offset);

/** The group starts at offset 1. */
async function openReset(id: string): Promise<Page> {
  await groups.commit(id, "classic", [{ topic: TOPIC, partition: 0, offset: 1n }]);
  const page = await browser.open(running, { path: `groups/${id}` });
  await button(page, "Reset offsets").click();
  return page;
}

async function confirmReset(page: Page, target: string): Promise<void> {
  await page.getByRole("radio", { name: target }).check();
  await button(page, "Preview").click();
  await button(page, "Confirm reset").click();
}

/** Lets the server handle the next such request `times` times, and then calls `respond` in its place. */
const intercept = (page: Page, name: string, times: number, respond: (route: Route) => Promise<void>) =>
  page.route(
    `**/api/${name}`,
    async (route) => {
      for (let sent = 0; sent < times; sent++) expect((await route.fetch()).status()).toBe(200);
      await respond(route);
    },
    { times: 1 },
  );

/** A dialog that has started a request is busy or closed. */
const expectIdle = async (page: Page): Promise<void> =>
  expect(await page.locator("dialog form[aria-busy=false]").count()).toBe(1);

test("Confirm never appears under the pointer, and the second click of a double click does nothing", async () => {
  const page = await openReset("clicks");
  // Whether the buttons of two steps have the same place depends on the window and on the number of partitions.
  const place = JSON.stringify({ position: "absolute", top: "200px", right: "24px" });
  await page.evaluate(`void Object.assign(document.querySelector(".dialog-actions").style, ${place})`);
  const before = (await button(page, "Preview").boundingBox())!;
  const [x, y] = [before.x + before.width / 2, before.y + before.height / 2];
  await page.mouse.click(x, y);
  const after = (await button(page, "Confirm reset").boundingBox())!;
  expect(after.y).toBeGreaterThan(y);
  await page.mouse.move(x, after.y + after.height / 2);
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  await expectIdle(page);
  expect(await committed("clicks")).toBe(1);
});

test("a held or repeated Enter does not confirm what it has opened", async () => {
  const page = await openReset("keys");
  await button(page, "Preview").focus();
  await page.keyboard.down("Enter");
  await button(page, "Confirm reset").focus();
  await page.keyboard.down("Enter");
  await page.keyboard.up("Enter");
  await expectIdle(page);
  await page.keyboard.press("Enter");
  await expectText(page, "Reset the offsets of 1 partition");

  await page.goto(`${running.url}topics/${TOPIC}?record=0:0`);
  await page.getByRole("button", { name: "Resend", disabled: false }).press("Enter");
  await submitButton(page).waitFor();
  await page.keyboard.press("Enter");
  await expectIdle(page);
});

test("after two resets, Undo restores the original offsets, or only undoes the last reset", async () => {
  const page = await openReset("twice");
  await confirmReset(page, "Earliest");
  await button(page, "Reset offsets").click();
  await confirmReset(page, "Latest");
  await button(page, "Undo").click();
  await page.getByLabel("Restore the offsets from before").selectOption({ index: 1 });
  await button(page, "Restore offsets").click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  expect(await committed("twice")).toBe(0);
  await button(page, "Reset offsets").click();
  await confirmReset(page, "Latest");
  await expectText(page, "You can also undo 1 earlier reset.");
  await button(page, "Undo").click();
  await button(page, "Restore offsets").click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  expect(await committed("twice")).toBe(1);
});

test("a reset whose response is lost has an unknown outcome, and can be undone", async () => {
  const page = await openReset("lost");
  await intercept(page, "groups.reset", 1, (route) => route.abort());
  await confirmReset(page, "Latest");
  await expectText(page, "The outcome is unknown");
  expect(await page.getByRole("dialog").innerText()).not.toMatch(/nothing (was|has) changed/i);
  await inspect(page, "unknown-outcome");
  await button(page, "Cancel").click();
  await expectText(page, "You tried to reset the offsets of 1 partition");
  expect(await committed("lost")).toBe(3);
  await button(page, "Undo").click();
  await page.getByRole("dialog").getByRole("cell", { name: "3", exact: true }).waitFor();
  await button(page, "Restore offsets").click();
  await expectText(page, "Restored the previous offsets");
  expect(await committed("lost")).toBe(1);
});

test("a record is written once, whatever happens to its request and response", async () => {
  const page = await browser.open(running, { path: "topics/notes" });
  await button(page, "Produce").click();
  await intercept(page, "records.produce", 0, (route) => route.fulfill({ status: 502, body: "Bad Gateway" }));
  await submitButton(page).click();
  await button(page, "Check the outcome").click();
  await expectText(page, "Nothing was changed: the request did not reach the console's server");

  const json = unknownOutcome("the request timed out on the broker");
  await intercept(page, "records.produce", 0, (route) => route.fulfill({ status: 503, json }));
  await submitButton(page).click();
  await page.getByRole("link", { name: "Show the newest records in a new tab" }).waitFor();
  expect(await submitButton(page).isDisabled()).toBe(true);
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await button(page, "Produce").click();
  await expectText(page, "This draft was sent before");
  expect(await submitButton(page).isDisabled()).toBe(true);
  await page.getByLabel("Allow sending the request again").check();

  await intercept(page, "records.produce", 2, (route) => route.fulfill({ status: 504, body: "Gateway Timeout" }));
  await submitButton(page).click();
  await expectText(page, "The outcome is unknown: HTTP 504");
  expect(await submitButton(page).isDisabled()).toBe(true);
  await intercept(page, "changes.outcome", 0, (route) => route.abort());
  await button(page, "Check the outcome").click();
  await expectText(page, "The outcome is unknown: the check failed too");
  await button(page, "Check the outcome").click();
  await expectText(page, "Wrote offset 0 of partition 0 in notes");
  expect(await noteCount()).toBe(1);
});

test("a time has the UTC offset of its own date", async () => {
  await groups.commit("zones", "classic", [{ topic: TOPIC, partition: 0, offset: 1n }]);
  const page = await browser.open(running, { path: "groups/zones", timezoneId: "Europe/Berlin" });
  await button(page, "Reset offsets").click();
  await page.getByRole("radio", { name: "Time" }).check();
  for (const [time, zone, utc] of [
    ["2026-07-15T12:00", "UTC+2", "2026-07-15T10:00"],
    ["2026-01-15T12:00", "UTC+1", "2026-01-15T11:00"],
    // Clocks skip this hour.
    ["2026-03-29T02:30", "UTC+1", "2026-03-29T01:30"],
    // Clocks repeat this hour.
    ["2026-10-25T02:30", "UTC+2", "2026-10-25T00:30"],
  ] as const) {
    await page.locator("[type=datetime-local]").fill(time);
    await expectText(page, `--to=${utc}`);
    await expectText(page, `Time (${zone})`);
  }
  await page.goto(`${running.url}topics/${TOPIC}?start=since&at=0`);
  await expectText(page, "13:00:00.000 UTC+1");
  await expectText(page, "14:00:00.000 UTC+2");
  await inspect(page, "two-zones");
  await page.getByLabel("Time in UTC+1").fill("2026-07-01T00:00");
  await page.getByLabel("Time in UTC+2").waitFor();
});

test("the preview of a reset fits a phone", async () => {
  const page = await openReset("phone");
  await page.setViewportSize({ width: 390, height: 844 });
  await button(page, "Preview").click();
  await expectText(page.getByRole("group", { name: "New offsets" }), "Repeats 1");
  const overflowing = `[...document.querySelectorAll("dialog, dialog *")]
    .filter((one) => one.clientWidth > 1 && one.scrollWidth > one.clientWidth)
    .map((one) => one.outerHTML.slice(0, 100))`;
  expect(await page.evaluate(overflowing)).toEqual([]);
  await inspect(page, "reset-preview");
});
