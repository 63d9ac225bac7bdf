import { execFileSync } from "node:child_process";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { storePassword } from "../../client/admin/user-requests.ts";
import { TestBrowser } from "./browser.ts";
import { ConsoleSite } from "./harness.ts";

let site: ConsoleSite;
let browser: TestBrowser;

beforeAll(async () => {
  [site, browser] = await Promise.all([ConsoleSite.start({ brokers: 1, users: {} }), TestBrowser.launch()]);
});
afterAll(() => Promise.all([browser.close(), site.dispose()]));

test("the command in an error message runs on the console's cluster, also for a name like an option", async () => {
  await storePassword(site.admin, { user: "-bob", password: "first", isNew: true });
  const page = await browser.open(await site.console({ commandOptions: ["--data", site.folder] }), { path: "access" });
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Create user" }).click();
  await dialog.getByLabel("Name", { exact: true }).fill("-bob");
  await dialog.getByRole("button", { name: "Create", exact: true }).click();
  const [, command] = (await dialog.getByRole("alert").innerText()).split("`");
  expect(command).toBe(`tidemark users renew --data ${site.folder} -- -bob`);
  const cwd = path.join(import.meta.dirname, "../..");
  expect(() => execFileSync("sh", ["-c", `./${command}`], { cwd })).not.toThrow();
});
