import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { crdFiles, CRDS_FOLDER, policyFile } from "../harness/kubernetes/crd-files.ts";
import { madeFiles } from "./files.ts";
import { DESCRIBED_SUBFIELDS } from "./kubernetes-fields.ts";
import { referencePage } from "./reference.ts";

test("crds/ and the generated parts of the reference are what `make crds` writes", () => {
  for (const file of madeFiles()) expect(readFileSync(file.path, "utf8")).toBe(file.text);
});

test("the resource reference lists a shared type once, and no missing bound", () => {
  expect(referencePage().match(/^\| `\S+\.issuerRef\.name`/gm)).toHaveLength(1);
  expect(referencePage()).toContain("| `spec.http.tls` | as `spec.listeners[].tls` |");
  expect(referencePage()).not.toContain("undefined");
});

test("the resource reference names the subfields of a Kubernetes type, and describes those that differ", () => {
  const page = referencePage();
  expect(page).toMatch(/^\| `spec\.env` .* Subfields: `name`, `value`, `valueFrom`\. \|$/m);
  expect(page).not.toContain("| `spec.env[].value` |");
  expect(DESCRIBED_SUBFIELDS.filter((field) => !page.includes(`| \`${field}\` |`))).toEqual([]);
});

test("crds/ has nothing else in it", () => {
  const made = [...crdFiles(), policyFile()].map((file) => path.basename(file.path));
  expect(readdirSync(CRDS_FOLDER).sort()).toEqual(made.sort());
});
