import { spawnSync } from "node:child_process";
import { existsSync, globSync, readFileSync, realpathSync } from "node:fs";
import type { Component } from "../../package/components.ts";
import type { TarEntry } from "./tar.ts";

/** What files of this machine came with, as far as Debian's package manager knows it. */
export interface DebianPackages {
  readonly components: readonly Component[];
  /** Licences and descriptions where Debian has them, and where scanners look for them. */
  readonly entries: readonly TarEntry[];
}

/** The exit code is ignored: a search fails if any one of its paths is unknown. */
const dpkgQuery = (args: readonly string[]): string => spawnSync("dpkg-query", args, { encoding: "utf8" }).stdout ?? "";

const fileEntry = (path: string, content: string | Buffer): TarEntry => ({
  path,
  kind: "file",
  mode: 0o644,
  content: Buffer.from(content),
});

function ownersOf(files: readonly string[]): Set<string> {
  // A package lists a library under /lib or under /usr/lib, and the first may be a link to the second.
  const paths = files.flatMap((file) => [realpathSync(file), realpathSync(file).replace(/^\/usr/, "")]);
  return new Set(dpkgQuery(["--search", ...paths]).match(/^[^\s,]+(?=: |, )/gm));
}

/** The packages that have `files`; none on a Linux of another kind. */
export function debianPackagesOf(files: readonly string[]): DebianPackages {
  return describePackages([...ownersOf(files)].sort().map((name) => dpkgQuery(["--status", name])));
}

const hasOwner = (file: string): boolean => ownersOf([file]).size > 0;

/** The packaged version of a library. ldconfig links its name to the newest version, even an unpackaged one. */
export function packagedVersionOf(library: string, isPackaged: (file: string) => boolean = hasOwner): string {
  const versions = globSync(`${library}.*`);
  if (versions.length <= 1 || isPackaged(realpathSync(library))) return library;
  return versions.find(isPackaged) ?? library;
}

/** Describes packages by their entries in dpkg's status file. `root` is the directory into which they are unpacked. */
export function describePackages(statuses: readonly string[], root = ""): DebianPackages {
  const found = statuses.map((status) => {
    const field = (key: string): string => new RegExp(`^${key}: (.*)$`, "m").exec(status)?.[1] ?? "";
    const name = field("Package");
    // The directory of GCC's libraries is a link to that of another package, which the machine has.
    const copyright = `/usr/share/doc/${name}/copyright`;
    const licence = readFileSync(existsSync(root + copyright) ? root + copyright : copyright, "utf8");
    const purl = `pkg:deb/debian/${name}@${encodeURIComponent(field("Version"))}?arch=${field("Architecture")}`;
    return {
      component: { name, version: field("Version"), licence: null, purl, texts: [licence] },
      entries: [
        fileEntry(`usr/share/doc/${name}/copyright`, licence),
        fileEntry(`var/lib/dpkg/status.d/${name}`, status),
      ],
    };
  });
  const release = found.length === 0 ? [] : [fileEntry("etc/os-release", readFileSync("/etc/os-release"))];
  return {
    components: found.map(({ component }) => component),
    entries: [...release, ...found.flatMap(({ entries }) => entries)],
  };
}
