import { spawnSync } from "node:child_process";
import { cpSync, existsSync, readFileSync } from "node:fs";
import path from "node:path";

/** The native addon of Jazzer.js needs glibc 2.38 and the C++ library of GCC 13. Debian 12 has older ones. */
const RUNTIME_PACKAGES = ["sysroot_linux-64=2.39", "libstdcxx>=13"];

type CommandLine = readonly [file: string, ...args: string[]];

const succeeds = ([file, ...args]: CommandLine, cwd: string): boolean =>
  spawnSync(file, args, { cwd, stdio: "ignore" }).status === 0;

function installPackages(directory: string): void {
  const source = path.join(import.meta.dirname, "jazzer");
  const lockIn = (where: string): string => readFileSync(path.join(where, "package-lock.json"), "utf8");
  const isInstalled = existsSync(path.join(directory, "node_modules", ".package-lock.json"));
  if (isInstalled && lockIn(directory) === lockIn(source)) return;
  cpSync(source, directory, { recursive: true });
  if (!succeeds(["npm", "ci", "--ignore-scripts"], directory)) throw new Error(`npm ci failed in ${directory}`);
}

/** Node under the dynamic loader and the libraries of conda-forge. */
function nodeWithNewerRuntime(directory: string): CommandLine {
  const prefix = path.join(directory, "runtime");
  const glibc = path.join(prefix, "x86_64-conda-linux-gnu", "sysroot", "lib64");
  if (!existsSync(glibc)) {
    const channel = ["--channel", "conda-forge", "--override-channels"];
    succeeds(["micromamba", "create", "--yes", "--prefix", prefix, ...channel, ...RUNTIME_PACKAGES], directory);
  }
  const libraries = `${glibc}:${path.join(prefix, "lib")}`;
  return [path.join(glibc, "ld-linux-x86-64.so.2"), "--library-path", libraries, process.execPath];
}

/**
 * Installs Jazzer.js into `directory` unless it is there, and returns the command that runs it. `make setup` does not
 * install it, because it is native and has a hundred packages.
 */
export function installJazzer(directory: string): CommandLine {
  installPackages(directory);
  const loadsAddon = (node: CommandLine): boolean =>
    succeeds([...node, "-e", 'require("@jazzer.js/fuzzer")'], directory);
  const node: CommandLine = loadsAddon([process.execPath]) ? [process.execPath] : nodeWithNewerRuntime(directory);
  if (!loadsAddon(node))
    throw new Error("Jazzer.js requires glibc 2.38 or later, or micromamba to install it on x86-64");
  return [...node, path.join(directory, "node_modules", "@jazzer.js", "core", "dist", "cli.js")];
}
