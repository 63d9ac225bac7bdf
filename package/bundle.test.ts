import path from "node:path";
import { expect, test } from "@jest/globals";
import { bundle } from "./bundle.ts";

const root = path.resolve(import.meta.dirname, "..");

test("a package that is loaded at its first use is part of what is built", async () => {
  const { modules } = await bundle(root, ["common/base/linear-pattern.ts"]);
  const text = modules.map(({ contents }) => Buffer.from(contents).toString()).join();
  expect(text).toContain("RE2JSSyntaxException");
  expect(text).not.toMatch(/\(import\.meta\.url\)\("re2js"\)/);
});

test("what is built does not depend on the order in which programs are found", async () => {
  const programs = ["broker/pod-main.ts", "cli/main.ts", "operator/main.ts"];
  const built = async (sources: string[]) =>
    (await bundle(root, sources)).modules.map(({ path: file, hash }) => [file, hash]);
  expect(await built(programs.toReversed())).toEqual(await built(programs));
}, 120_000);
