import { chmodSync, readdirSync, statSync } from "node:fs";
import path from "node:path";
import { afterAll, expect, jest, test } from "@jest/globals";
import { linesOf, LiveSite } from "../harness/live-site.ts";

jest.setTimeout(120_000);

const site = new LiveSite();
afterAll(() => site.dispose());

test("an existing data directory keeps its mode, and shows other users only addresses and ids", async () => {
  chmodSync(site.folder, 0o755);
  await site.started("--brokers", "1");
  await site.produce("payroll", linesOf(1));
  const isOpen = (name: string): boolean => (statSync(path.join(site.folder, name)).mode & 0o007) !== 0;
  const open = readdirSync(site.folder).filter(isOpen);
  const segments = readdirSync(path.join(site.folder, "broker-0/payroll-0"));
  expect(statSync(site.folder).mode & 0o777).toBe(0o755);
  expect(open.filter((name) => !["cluster.json", "identity.json", "tidemark.lock"].includes(name))).toEqual([]);
  expect(segments.length).toBeGreaterThan(0);
  expect(segments.filter((name) => isOpen(`broker-0/payroll-0/${name}`))).toEqual([]);
});
