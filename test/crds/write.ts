import { mkdirSync, writeFileSync } from "node:fs";
import { CRDS_FOLDER } from "../harness/kubernetes/crd-files.ts";
import { madeFiles } from "./files.ts";

/** `make crds`: writes the CustomResourceDefinitions and the generated parts of docs/reference/. */
mkdirSync(CRDS_FOLDER, { recursive: true });
for (const { path, text } of madeFiles()) writeFileSync(path, text);
