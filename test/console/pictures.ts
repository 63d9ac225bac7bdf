/*
 * Writes the screenshots of docs/how-to/console.md, from a real cluster.
 * With a directory as its argument, it writes them
 * there, and adds every page in both themes and widths.
 */
import { mkdirSync } from "node:fs";
import path from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "playwright-core";
import { expectText, inspect, TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";
import { openShop, SHOP_TOPICS } from "./shop.ts";

/** Enough to fill the plots, and for a consumer to count as stuck. */
const HISTORY_MS = 95_000;
const OTHER_PAGES = [
  ...["topics", "topics/orders/partitions", "topics/orders/groups", "topics/orders/settings"],
  ...["groups", "transactions", "brokers", "brokers/0", "access"],
];

const reviewDirectory = process.argv[2];
const directory = reviewDirectory ?? "docs/console";
mkdirSync(directory, { recursive: true });
if (reviewDirectory !== undefined) process.env["CONSOLE_SHOTS"] = reviewDirectory;

async function review(page: Page, name: string): Promise<void> {
  await page.locator(".loading").first().waitFor({ state: "detached" });
  if (reviewDirectory !== undefined) await inspect(page, name).catch((error: unknown) => console.error(String(error)));
}

async function shoot(page: Page, name: string, colorScheme: "light" | "dark"): Promise<void> {
  await review(page, name);
  await page.emulateMedia({ colorScheme });
  await pause(300);
  await page.screenshot({ path: path.join(directory, `${name}.png`) });
  await page.emulateMedia({ colorScheme: "light" });
}

const users = { billing: { access: [{ topics: ["orders"], groups: ["billing"], roles: ["Consumer"] }] } };
const site = await ConsoleSite.start({ brokers: 5, topics: SHOP_TOPICS, users, args: ["--no-restart"] });
const browser = await TestBrowser.launch();
try {
  const closeShop = await openShop(site);
  const running = await site.console();
  const overview = await browser.open(running);
  const history = pause(HISTORY_MS);

  const group = await browser.open(running, { path: "groups/billing" });
  await pause(10_000);
  const page = await browser.open(running, { path: "topics/orders" });
  await page.locator("[data-filter]").fill("declined");
  await page.keyboard.press("Enter");
  await pause(1000);
  await page
    .getByText(/^order-\d+/)
    .nth(2)
    .click();
  await page.locator(".side-panel").getByText("currency").waitFor();
  await shoot(page, "records", "light");
  for (const below of reviewDirectory === undefined ? [] : OTHER_PAGES) {
    await page.goto(running.url + below);
    await expectText(page, /^Live$/);
    await review(page, below.replaceAll("/", "-"));
  }
  await page.close();

  await history;
  await expectText(group, /stuck/);
  await shoot(group, "group", "light");
  await shoot(overview, "overview", "light");
  site.killBroker(2);
  await expectText(overview, "Broker 2 went down");
  await pause(2500);
  await shoot(overview, "failover", "dark");
  await closeShop();
} finally {
  await Promise.all([browser.close(), site.dispose()]);
}
console.log(`wrote the screenshots to ${directory}`);
