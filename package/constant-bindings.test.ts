import { readFileSync } from "node:fs";
import path from "node:path";
import { beforeAll, expect, test } from "@jest/globals";
import { transform } from "esbuild";
import { bundle } from "./bundle.ts";
import { withConstantBindings } from "./constant-bindings.ts";
import { PROGRAMS } from "./files.ts";

const root = path.resolve(import.meta.dirname, "..");
let rewritten: { code: string; sources: string[]; imports: string[] }[];

beforeAll(async () => {
  const { modules, inputs } = await bundle(root, PROGRAMS);
  rewritten = [...withConstantBindings(modules, inputs)]
    .filter(([, code], index) => code !== modules[index]!.text)
    .map(([name, code]) => {
      const output = inputs.outputs[`dist/${name}`]!;
      const imports = output.imports.filter(({ kind }) => kind === "import-statement").map((one) => one.path);
      return { code, sources: Object.keys(output.inputs), imports };
    });
});

test("the data path is in function scope", () => {
  const dataPath = [
    "broker/server/connection.ts",
    "broker/server/connection-identity.ts",
    "broker/server/call-handler.ts",
    "broker/storage/partition-log.ts",
    "common/protocol/reader.ts",
  ];
  expect(rewritten.flatMap(({ sources }) => sources)).toEqual(expect.arrayContaining(dataPath));
});

test("a rewritten chunk is a valid module, and no text of a string has become an import", async () => {
  for (const { code, imports } of rewritten) {
    await transform(code);
    const hoisted = code.slice(0, code.indexOf("\nconst[")).match(/"[^"]+";/g);
    // The banner adds one import.
    expect(hoisted).toHaveLength(imports.length + 1);
  }
});

test("no source in function scope exports a variable, whose changes other chunks would miss", () => {
  const exportsVariable = (source: string): boolean =>
    /^export (?:let|var) /m.test(readFileSync(path.join(root, source), "utf8"));
  expect(rewritten.flatMap(({ sources }) => sources).filter(exportsVariable)).toEqual([]);
});
