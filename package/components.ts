import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import type { Metafile } from "esbuild";

/** Something of others that is in what we hand out. */
export interface Component {
  readonly name: string;
  readonly version: string;
  /** As SPDX names it: MIT, Apache-2.0. Null where only the texts say it. */
  readonly licence: string | null;
  /** Where it comes from, as a package URL (github.com/package-url): pkg:npm/ws@8.23.0. */
  readonly purl: string;
  /** The texts that its licence wants to be handed on. */
  readonly texts: readonly string[];
}

const isLicence = (name: string): boolean => /^(?:licen[cs]e|notice|copying)/i.test(name);

/** The npm package that is installed in `folder`. @throws Error when it has no licence to hand on. */
export function componentIn(folder: string): Component {
  const { name, version, license } = JSON.parse(readFileSync(path.join(folder, "package.json"), "utf8"));
  const texts = readdirSync(folder)
    .filter(isLicence)
    .map((file) => readFileSync(path.join(folder, file), "utf8").trim());
  if (typeof license !== "string") throw new Error(`${name} does not declare a licence`);
  return { name, version, licence: license, purl: `pkg:npm/${name.replace("@", "%40")}@${version}`, texts };
}

/** Folder of the package that a file belongs to; null for our own. */
function packageFolder(file: string): string | null {
  return /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? null;
}

/** For a package without a licence file: the distinct copyright comments at the top of its files. */
function headerNoticesIn(files: readonly string[]): string[] {
  const headers = files.flatMap(
    (file) => /^\/\/ Copyright.*\n(?:\/\/.*\n)*/m.exec(readFileSync(file, "utf8"))?.[0] ?? [],
  );
  const notices = headers.map((header) => header.replace(/^\/\/ ?/gm, "").trim());
  // Comments on the code may follow the last sentence of the Apache notice without an empty line.
  return [...new Set(notices.map((notice) => notice.replace(/(?<=limitations under the License\.)[^]*/, "")))].sort();
}

/** Every package of which something is in the modules that were built. */
export function bundledComponents(root: string, builds: readonly Metafile[]): Component[] {
  const outputs = builds.flatMap((build) => Object.values(build.outputs));
  const files = outputs.flatMap(({ inputs }) =>
    Object.entries(inputs).flatMap(([file, { bytesInOutput }]) => (bytesInOutput > 0 ? [file] : [])),
  );
  const folders = new Set(files.map(packageFolder).filter((folder) => folder !== null));
  const components = [...folders].map((folder) => {
    const component = componentIn(path.join(root, folder));
    if (component.texts.length > 0) return component;
    const own = files.filter((file) => packageFolder(file) === folder).map((file) => path.join(root, file));
    return { ...component, texts: headerNoticesIn(own) };
  });
  return inOrder(components);
}

export const inOrder = (components: readonly Component[]): Component[] =>
  components.toSorted((a, b) => (a.purl < b.purl ? -1 : 1));

/** Names and licences in one text, each text once. */
export function licenceTexts(components: readonly Component[]): string {
  const owners = new Map<string, string[]>();
  for (const { name, version, licence, texts } of components) {
    for (const text of texts)
      owners.set(text, [...(owners.get(text) ?? []), `${name} ${version} (${licence ?? "see below"})`]);
  }
  const parts = [...owners].map(([text, names]) => `${names.join("\n")}\n\n${text}\n`);
  const line = `\n${"-".repeat(80)}\n\n`;
  return `Tidemark contains, beside its own code (Apache-2.0, see LICENSE):\n\n${parts.join(line)}`;
}

const licenceOf = (licence: string): object =>
  / (?:AND|OR|WITH) /.test(licence) ? { expression: licence } : { license: { id: licence } };

/** A software bill of materials in CycloneDX 1.6; the same components give the same bytes. */
export function billOfMaterials(version: string, components: readonly Component[]): string {
  const bill = {
    bomFormat: "CycloneDX",
    specVersion: "1.6",
    version: 1,
    metadata: {
      component: {
        type: "application",
        "bom-ref": "tidemark",
        name: "tidemark",
        version,
        licenses: [{ license: { id: "Apache-2.0" } }],
      },
    },
    components: components.map(({ name, version, licence, purl }) => ({
      type: "library",
      "bom-ref": purl,
      name,
      version,
      ...(licence === null ? {} : { licenses: [licenceOf(licence)] }),
      purl,
    })),
  };
  return `${JSON.stringify(bill, null, 1)}\n`;
}
