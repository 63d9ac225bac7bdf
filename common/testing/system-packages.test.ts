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
    expect(() => requirePrograms(["kcat", "strace"], { PATH, ...env })).toThrow(
      /missing: kcat strace; .* INSTALL_PACKAGES=1/,
    );
    expect(aptCalls()).toBe("");
  },
);

test.each([{ CI: "true" }, { INSTALL_PACKAGES: "1" }])("with %j, only the missing packages are installed", (env) => {
  addProgram("strace");
  requirePrograms(["kcat", "strace", "kcat"], { PATH, ...env });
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

test.each([
  ["echo javac 17.0.15", "javac 17.0.15"],
  ["echo javac 1.8.0_452 >&2", "javac 1.8.0"],
  ["exit 1", "no working javac"],
  [null, "no working javac"],
])("with the javac %j, the error names Java 25 and nothing is installed", (script, actual) => {
  if (script !== null) addProgram("javac", script);
  expect(() => requirePrograms(["kcat", "java"], { PATH, CI: "true" })).toThrow(
    `Java 25 or newer is needed, but the PATH has ${actual}; install a JDK`,
  );
  expect(aptCalls()).toBe("");
});

test("Maven 3.9 is older than Maven 3.10", () => {
  addProgram("mvn", "echo Apache Maven 3.9.11");
  expect(() => requirePrograms(["maven"], { PATH })).toThrow(
    "Maven 3.10 or newer is needed, but the PATH has mvn 3.9.11",
  );
});

test.each([
  ["25", "3.10.0"],
  ["25.0.3", "3.10.3"],
  ["26-ea", "4.0.0-rc-5"],
])("Java %s and Maven %s are accepted", (java, maven) => {
  addProgram("javac", `echo javac ${java}`);
  addProgram("mvn", `echo Apache Maven ${maven}`);
  requirePrograms(["java", "maven"], { PATH, CI: "true" });
  expect(aptCalls()).toBe("");
});
