import { renameSync } from "node:fs";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { copyLiveFolder } from "../harness/copy-live-folder.ts";
import { byKey, LiveSite, linesOf } from "../harness/live-site.ts";

let original: LiveSite;
let copy: LiveSite;

beforeEach(() => {
  original = new LiveSite();
  copy = new LiveSite();
});

afterEach(async () => {
  await copy.dispose();
  await original.dispose();
});

test("a copy of a running cluster's folder has its records, and each takes what is written to it alone", async () => {
  await original.started();
  const lines = linesOf(1000);
  await original.produce("t", lines);
  const before = original.clusterFile();
  copyLiveFolder(original.folder, copy.folder);
  await copy.started();
  expect(byKey(await copy.consume("t"))).toEqual(byKey(lines));
  await copy.produce("t", linesOf(50, 5000));
  await original.produce("t", linesOf(50, 9000));
  expect(byKey(await copy.consume("t"))).toEqual(byKey([...lines, ...linesOf(50, 5000)]));
  expect(byKey(await original.consume("t"))).toEqual(byKey([...lines, ...linesOf(50, 9000)]));
  await until(() => original.isWhole());
  expect(original.clusterFile()).toEqual(before);
});

test("a folder that was moved opens as it is, on other ports, too", async () => {
  const first = await original.started();
  const lines = linesOf(100);
  await original.produce("t", lines);
  expect(await original.stop(first)).toBe(0);
  renameSync(original.folder, `${copy.folder}/moved`);
  const moved = copy.run(["up", "--data", `${copy.folder}/moved`, "--port", "0"]);
  await moved.ready();
  const read = copy.run(["consume", "t", "--data", `${copy.folder}/moved`, "--format", "%k:%v\\n"]);
  expect(await read.exit()).toBe(0);
  expect(byKey(read.out.split("\n").slice(0, -1))).toEqual(byKey(lines));
  expect(await copy.stop(moved)).toBe(0);
});
