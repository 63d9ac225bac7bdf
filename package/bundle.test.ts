import { createRequire } from "node:module";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { Router } from "express";
import { bundle } from "./bundle.ts";
import { bundledComponents } from "./components.ts";

const root = path.resolve(import.meta.dirname, "..");

test("a package that is loaded at its first use is part of what is built", async () => {
  const { modules } = await bundle(root, ["common/base/linear-pattern.ts"]);
  const text = modules.map(({ contents }) => Buffer.from(contents).toString()).join();
  expect(text).toContain("RE2JSSyntaxException");
  expect(text).not.toMatch(/\(import\.meta\.url\)\("re2js"\)/);
});

test("a broker loads the libraries of a feature, such as OAuth or tiering, only if the feature is used", async () => {
  const { outputs } = (await bundle(root, ["broker/process/serve.ts"])).inputs;
  const has = (files: Iterable<string>, part: string): boolean =>
    [...files].some((file) => Object.keys(outputs[file]?.inputs ?? {}).some((input) => input.includes(part)));
  const loadedAtStart = new Set(["dist/broker-process-serve.js"]);
  for (const file of loadedAtStart) {
    for (const { path: next, kind } of outputs[file]?.imports ?? [])
      if (kind !== "dynamic-import") loadedAtStart.add(next);
  }
  expect(loadedAtStart.size).toBeGreaterThan(1);
  expect(has(Object.keys(outputs), "node_modules/gcp-metadata/")).toBe(false);
  expect(has(Object.keys(outputs), "object-store/policies/")).toBe(false);
  const libraries = ["jose", "@aws-sdk", "@azure", "google-auth-library", "@exodus/bytes", "lru-cache", "negotiator"];
  for (const part of [...libraries.map((name) => `node_modules/${name}/`), "broker/tiering/tiering-service"]) {
    expect([part, has(Object.keys(outputs), part), has(loadedAtStart, part)]).toEqual([part, true, false]);
  }
});

test("a console loads openid-client only for single sign-on", async () => {
  const { inputs } = (await bundle(root, ["console/pod-main.ts"])).inputs;
  const loadedAtStart = new Set(["console/pod-main.ts"]);
  for (const file of loadedAtStart) {
    for (const { path: next, kind } of inputs[file]?.imports ?? [])
      if (kind !== "dynamic-import") loadedAtStart.add(next);
  }
  const isLibrary = (file: string): boolean => file.includes("node_modules/openid-client/");
  expect(loadedAtStart).toContain("console/server/console-server.ts");
  expect([Object.keys(inputs).some(isLibrary), [...loadedAtStart].some(isLibrary)]).toEqual([true, false]);
});

test("the bundle has the router that Express exports, without its body parsers and file server", async () => {
  expect(createRequire(path.join(root, "node_modules/express/index.js"))("router")).toBe(Router);
  const { inputs } = await bundle(root, ["common/adapters/express-router.ts"]);
  const names = bundledComponents(root, [inputs]).map(({ name }) => name);
  expect(names.filter((name) => /^(express|router|body-parser|send)$/.test(name))).toEqual(["express", "router"]);
});

test("the modules of storage and logging have only Latin-1 characters, which V8 stores in one byte each", async () => {
  const { modules } = await bundle(root, ["broker/storage/partition-log.ts", "common/adapters/winston-logger.ts"]);
  expect(modules.flatMap(({ text }) => text.match(/.{0,40}[\u0100-\uffff]/g) ?? [])).toEqual([]);
});

test("what is built does not depend on the order in which programs are found", async () => {
  const programs = ["broker/pod-main.ts", "cli/main.ts", "operator/main.ts"];
  const built = async (sources: string[]) =>
    (await bundle(root, sources)).modules.map(({ path: file, hash }) => [file, hash]);
  expect(await built(programs.toReversed())).toEqual(await built(programs));
});
