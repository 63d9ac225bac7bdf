import { readFileSync } from "node:fs";
import path from "node:path";
import { crdFiles, type MadeFile, policyFile } from "../harness/kubernetes/crd-files.ts";
import { root } from "../harness/root.ts";
import { commandLinePage } from "./command-line.ts";
import { configurationPage } from "./configuration.ts";
import { referencePage } from "./reference.ts";

const configuration = path.join(root, "docs/reference/configuration.md");
const commandLine = path.join(root, "docs/reference/command-line.md");

/** Everything that `make crds` writes. */
export const madeFiles = (): MadeFile[] => [
  ...crdFiles(),
  policyFile(),
  { path: path.join(root, "docs/reference/resources.md"), text: referencePage() },
  { path: configuration, text: configurationPage(readFileSync(configuration, "utf8")) },
  { path: commandLine, text: commandLinePage(readFileSync(commandLine, "utf8")) },
];
