import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { requirePrograms } from "./system-packages.ts";

let PATH: string;
const addProgram = (name: string, script = "") =>
  writeFileSync(path.join(PATH, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
const aptCalls = () => (existsSync(`${PATH}/calls`) ? readFileSync(`${PATH}/calls`, "utf8") : "");

beforeEach(() => {
  PATH = mkdtempSync(path.join(tmpdir(), "packages-"));
  addProgram("apt-get", `echo "$@" >>${PATH}/calls`);
  addProgram("sudo", 'exec "$@"');
});
afterEach(() => rmSync(PATH, { recursive: true }));

test.each([{}, { CI: "false" }, { INSTALL_PACKAGES: "0" }])(
  "with %j, missing packages are named and not installed",
  (env) => {
    expect(() => requirePrograms(["kcat", "maven"], { PATH, ...env })).toThrow(
      /missing: kcat maven; .* INSTALL_PACKAGES=1/,
    );
    expect(aptCalls()).toBe("");
  },
);

test.each([{ CI: "true" }, { INSTALL_PACKAGES: "1" }])("with %j, only the missing packages are installed", (env) => {
  addProgram("mvn");
  requirePrograms(["kcat", "maven", "kcat"], { PATH, ...env });
  expect(aptCalls()).toBe("--quiet update\n--quiet install --yes --no-install-recommends kcat\n");
});

test("a browser that CHROMIUM names needs no package", () => {
  requirePrograms(["chromium"], { PATH, CI: "true", CHROMIUM: "/opt/chrome" });
  expect(aptCalls()).toBe("");
});

test("a failed installation is an error", () => {
  addProgram("apt-get", "exit 100");
  expect(() => requirePrograms(["kcat"], { PATH, CI: "true" })).toThrow("apt-get could not install them");
});
