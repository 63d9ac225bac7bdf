import { spawnSync } from "node:child_process";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { PLANTS } from "./plants.ts";

test.each(Object.entries(PLANTS))("the explorer finds the plant %s", (name, { violates }) => {
  const main = path.join(import.meta.dirname, "main.ts");
  const { status, stdout, stderr } = spawnSync(process.execPath, [main, "--plant", name], { encoding: "utf8" });
  expect({ status, stderr }).toEqual({ status: 1, stderr: "" });
  expect(stdout).toContain(`violates "${violates}"`);
});
