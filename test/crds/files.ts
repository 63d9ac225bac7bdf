import { readFileSync } from "node:fs";
import path from "node:path";
import { stringify } from "yaml";
import { customResourceDefinitions } from "../../operator/resources/crd.ts";
import { unknownFieldsPolicy } from "../../operator/resources/unknown-fields-policy.ts";
import { configurationPage } from "./configuration.ts";
import { referencePage } from "./reference.ts";

const root = path.resolve(import.meta.dirname, "../..");
export const CRDS_FOLDER = path.join(root, "crds");

const HEADER = "# Made by `make crds` out of operator/resources/; not to be edited.\n";
const YAML_OPTIONS = { lineWidth: 120, aliasDuplicateObjects: false };

/** A file that the schemas of operator/resources/ make. */
export interface MadeFile {
  readonly path: string;
  readonly text: string;
}

/** The definitions in `crds/`, by kind. */
export const crdFiles = (): (MadeFile & { readonly kind: string })[] =>
  customResourceDefinitions().map(({ kind, file, definition }) => ({
    kind,
    path: path.join(CRDS_FOLDER, file),
    text: HEADER + stringify(definition, YAML_OPTIONS),
  }));

/** The admission policy that rejects unknown fields, and its binding. */
export const policyFile = (): MadeFile => ({
  path: path.join(CRDS_FOLDER, "unknown-fields-policy.yaml"),
  text:
    HEADER +
    unknownFieldsPolicy()
      .map((object) => stringify(object, YAML_OPTIONS))
      .join("---\n"),
});

const configuration = path.join(root, "docs", "configuration.md");

/** Everything that `make crds` writes. */
export const madeFiles = (): MadeFile[] => [
  ...crdFiles(),
  policyFile(),
  { path: path.join(root, "docs", "resources.md"), text: referencePage() },
  { path: configuration, text: configurationPage(readFileSync(configuration, "utf8")) },
];
