import { readFileSync } from "node:fs";
import path from "node:path";
import { compileAssets } from "../console/server/assets/compile-assets.ts";
import { MANIFEST_FILE } from "../console/server/assets/web-assets.ts";
import { bundle, libraryModule } from "./bundle.ts";
import { billOfMaterials, bundledComponents, type Component, licenceTexts } from "./components.ts";
import { withConstantBindings } from "./constant-bindings.ts";

/** What people, pods and charts start. The programs that these start are found by the build. */
export const PROGRAMS = [
  "cli/main.ts",
  "cli/container/main.ts",
  "cli/container/command.ts",
  "broker/pod-main.ts",
  "console/pod-main.ts",
  "operator/main.ts",
  "operator/chart-test.ts",
];

export interface BuiltFile {
  /** Below `dist/`. */
  readonly name: string;
  readonly content: Uint8Array;
  /** Whether it is started as it is. */
  readonly isCommand: boolean;
}

export interface Built {
  readonly files: readonly BuiltFile[];
  /** Packages of others that are in them. */
  readonly components: readonly Component[];
  /** The files that were bundled, relative to the checkout. */
  readonly sources: readonly string[];
}

/** All of `dist/`, of the sources at `root`: what npm packs is what the image has. */
export async function builtFiles(root: string): Promise<Built> {
  const { modules, inputs } = await bundle(root, PROGRAMS);
  const { version } = JSON.parse(readFileSync(path.join(root, "package.json"), "utf8"));
  const web = await compileAssets(root);
  const components = bundledComponents(root, [inputs, web.inputs]);
  const text = (name: string, content: string) => ({ name, content: Buffer.from(content), isCommand: false });
  const files = [
    { name: "tidemark.cjs", content: readFileSync(path.join(root, "package", "command.cjs")), isCommand: true },
    ...[...withConstantBindings(modules, inputs)].map(([name, content]) => text(name, content)),
    { name: "index.cjs", content: await libraryModule(root, "package/start-cluster.ts"), isCommand: false },
    text("node-version.cjs", readFileSync(path.join(root, "package", "node-version.cjs"), "utf8")),
    { name: "index.d.cts", content: readFileSync(path.join(root, "package", "index.d.cts")), isCommand: false },
    ...[...web.assets.files].map(([name, content]) => ({ name, content, isCommand: false })),
    text(MANIFEST_FILE, JSON.stringify({ entries: web.assets.entries, names: [...web.assets.files.keys()] })),
    text("LICENSES-OF-OTHERS.txt", licenceTexts(components)),
    text("sbom.cdx.json", billOfMaterials(version, components)),
  ];
  return { files, components, sources: Object.keys({ ...inputs.inputs, ...web.inputs.inputs }) };
}
