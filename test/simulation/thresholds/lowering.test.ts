import { readFileSync } from "node:fs";
import { expect, test } from "@jest/globals";
import { lowered } from "./lowering.ts";
import { THRESHOLDS } from "./thresholds.ts";

test.each(Object.entries(THRESHOLDS))("the threshold %s matches the product's code", (name, { file }) => {
  const source = readFileSync(new URL(`../../../${file}`, import.meta.url), "utf8");
  expect(lowered(source, name)).toContain(`countThreshold("${name}"`);
});
