/* Downloads the binaries of another architecture. Nothing is installed or executed, and root is not needed. */
import { hash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import path from "node:path";
import { type Architecture, ARCHITECTURES } from "./builders.ts";
import { run } from "./commands.ts";
import { type DebianPackages, describePackages } from "./debian-packages.ts";
import { librariesNeededBy } from "./elf.ts";
import type { Binaries } from "./layers.ts";
import { linuxOn, lockedPackages } from "./production-files.ts";
import type { LibrarySource } from "./system-files.ts";

const LIBRARY_PACKAGES = ["libatomic1", "libc6", "libgcc-s1", "libstdc++6"];

/** npm verifies a download against the registry's checksum; `integrity` is the checksum of the lock file. */
function downloadNpmPackage(
  { spec, integrity, into }: { spec: string; integrity?: string | undefined; into: string },
  downloads: string,
): void {
  const name = run("npm", ["pack", spec, "--prefer-offline", "--loglevel=error", "--pack-destination", downloads]);
  const file = path.join(downloads, name);
  if (integrity !== undefined && integrity !== `sha512-${hash("sha512", readFileSync(file), "base64")}`) {
    throw new Error(`${spec} does not have the checksum in package-lock.json: check npm's registry setting`);
  }
  mkdirSync(into, { recursive: true });
  run("tar", ["-xzf", file, "-C", into, "--strip-components=1"]);
}

/** Downloads and unpacks packages. Uses the machine's APT sources and keys, but separate package lists. */
export function downloadDebianPackages(
  names: readonly string[],
  architecture: Architecture,
  directory: string,
): { readonly unpacked: string; readonly described: DebianPackages } {
  mkdirSync(path.join(directory, "lists", "partial"), { recursive: true });
  writeFileSync(path.join(directory, "status"), "");
  const config = path.join(directory, "apt.conf");
  // The hooks of an update maintain the machine's own caches.
  writeFileSync(
    config,
    `#clear APT::Update;
#clear APT::Architectures;
APT { Architecture "${architecture}"; Architectures { "${architecture}"; }; };
Dir { State "${directory}"; State::status "${directory}/status"; Cache "${directory}"; };
Acquire::Languages "none";
`,
  );
  run("apt-get", ["update", "-c", config]);
  run("apt-get", ["download", "-c", config, ...names], { cwd: directory });
  const files = readdirSync(directory)
    .filter((name) => name.endsWith(".deb"))
    .sort()
    .map((name) => path.join(directory, name));
  const unpacked = path.join(directory, "unpacked");
  for (const file of files) run("dpkg-deb", ["--extract", file, unpacked]);
  const statuses = files.map((file) => `${run("dpkg-deb", ["--field", file])}\nStatus: install ok installed\n`);
  return { unpacked, described: describePackages(statuses, unpacked) };
}

function debianLibraries(architecture: Architecture, directory: string): LibrarySource {
  const { unpacked, described } = downloadDebianPackages(LIBRARY_PACKAGES, architecture, directory);
  const libraryDirectory = `/lib/${ARCHITECTURES[architecture].machine}-linux-gnu`;
  const fileOf = (name: string): string => {
    const file = ["", "usr"].map((prefix) => path.join(unpacked, prefix, libraryDirectory, name)).find(existsSync);
    if (file === undefined) throw new Error(`${name} is not in ${LIBRARY_PACKAGES.join(", ")}: use BUILDER=docker`);
    return file;
  };
  return {
    resolve(programs) {
      const files = new Set(programs);
      for (const file of files) for (const name of librariesNeededBy(readFileSync(file))) files.add(fileOf(name));
      return { files: [...files].slice(programs.length), directory: libraryDirectory };
    },
    packagesOf: () => described,
  };
}

/** Downloads Node, the native add-ons of the checkout at `root` and Debian's libraries into `directory`. */
export function crossBinaries(root: string, architecture: Architecture, directory: string): Binaries {
  const { cpu } = ARCHITECTURES[architecture];
  for (const [at, { version, integrity }] of lockedPackages(root, linuxOn(cpu))) {
    const into = path.join(directory, at);
    // A nested package came with the link to its parent.
    if (existsSync(into)) continue;
    mkdirSync(path.dirname(into), { recursive: true });
    if (existsSync(path.join(root, at, "package.json"))) symlinkSync(path.join(root, at), into);
    else downloadNpmPackage({ spec: `${at.split("node_modules/").at(-1)}@${version}`, integrity, into }, directory);
  }
  symlinkSync(path.join(root, "package-lock.json"), path.join(directory, "package-lock.json"));
  const node = path.join(directory, "node");
  downloadNpmPackage({ spec: `node-linux-${cpu}@${process.versions.node}`, into: node }, directory);
  const libraries = debianLibraries(architecture, path.join(directory, "apt"));
  return { cpu, node: path.join(node, "bin", "node"), packageRoot: directory, libraries };
}
