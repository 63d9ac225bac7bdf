import { globSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { VERSION } from "#adapters/version.ts";
import { root } from "../harness/root.ts";

test("the container guide and the examples name the image that `make image` builds", () => {
  const patterns = [
    "README.md",
    "docs/get-started/container.md",
    "docs/how-to/kubernetes.md",
    "examples/{compose,pods,testcontainers}/**/*.{yaml,ts,java}",
  ];
  const files = globSync(patterns, { cwd: root, exclude: ["**/node_modules"] });
  const text = files.map((file) => readFileSync(path.join(root, file), "utf8")).join("\n");
  expect([...new Set(text.match(/local\/tidemark:[\d.]+/g))]).toEqual([`local/tidemark:${VERSION}`]);
});
