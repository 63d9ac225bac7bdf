import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import path from "node:path";
import { billOfMaterials, type Component, componentIn, inOrder } from "../../package/components.ts";
import type { Built } from "../../package/files.ts";
import type { TarEntry } from "./tar.ts";

/** The platform of an image, in npm's words. */
export interface Platform {
  readonly os: string;
  readonly cpu: string;
  readonly libc: string;
}

export const linuxOn = (cpu: string): Platform => ({ os: "linux", cpu, libc: "glibc" });

/** One package of package-lock.json, as far as it matters here. */
interface LockedPackage {
  readonly version?: string;
  readonly integrity?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly optional?: boolean;
  readonly os?: readonly string[];
  readonly cpu?: readonly string[];
  readonly libc?: readonly string[];
}

const fits = (allowed: readonly string[] | undefined, value: string): boolean =>
  allowed === undefined || allowed.includes(value);

/**
 * The root package's dependencies on `platform`, direct and indirect, by directory. The lockfile's `dev` flag does not
 * identify them, because the bundled libraries (package/libraries) lack it too.
 */
export function lockedPackages(root: string, platform: Platform): [string, LockedPackage][] {
  const { packages } = JSON.parse(readFileSync(path.join(root, "package-lock.json"), "utf8")) as {
    packages: Record<string, LockedPackage>;
  };
  const resolve = (name: string, from: string): string => {
    const directory = path.posix.join(from, "node_modules", name);
    return directory in packages || from === "." ? directory : resolve(name, path.posix.dirname(from));
  };
  const found = new Map([[".", packages[""] ?? {}]]);
  for (const [parent, { dependencies, optionalDependencies }] of found) {
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      const directory = resolve(name, parent);
      const locked = packages[directory];
      if (locked === undefined || name.startsWith("@types/")) continue;
      if ((["os", "cpu", "libc"] as const).every((key) => fits(locked[key], platform[key]))) {
        found.set(directory, locked);
      }
    }
  }
  return [...found].slice(1);
}

/** The directories of the locked packages under `root`. @throws Error if a required package is not installed. */
export function productionPackages(root: string, platform: Platform): string[] {
  return lockedPackages(root, platform)
    .filter(([folder, locked]) => {
      if (existsSync(path.join(root, folder, "package.json"))) return true;
      if (locked.optional === true) return false;
      throw new Error(`${folder} is needed in production and not installed: run make setup`);
    })
    .map(([folder]) => folder)
    .sort();
}

/** What a package carries for those who read or compile it: no run needs it. Licences stay. */
const isForReaders = (name: string): boolean =>
  /\.(?:ts|mts|cts|map|md|markdown|tsbuildinfo|flow|coffee)$/i.test(name) && !/^licen[cs]e/i.test(name);

/** Some add-ons ship the binaries of all platforms in one package, each in `prebuilds/OS-CPU`. */
const isForOtherPlatform = (folder: string, { os, cpu }: Platform): boolean =>
  path.posix.basename(path.posix.dirname(folder)) === "prebuilds" && path.posix.basename(folder) !== `${os}-${cpu}`;

function filesUnder(
  root: string,
  folder: string,
  keeps: { file(name: string): boolean; folder(name: string): boolean },
): string[] {
  const found: string[] = [];
  const visit = (at: string): void => {
    for (const entry of readdirSync(path.join(root, at), { withFileTypes: true })) {
      const name = path.posix.join(at, entry.name);
      if (entry.isDirectory() && keeps.folder(name)) visit(name);
      if (entry.isFile() && keeps.file(entry.name)) found.push(name);
    }
  };
  visit(folder);
  return found;
}

function entryOf(root: string, file: string): TarEntry {
  const isRun = (statSync(path.join(root, file)).mode & 0o100) !== 0;
  const content = readFileSync(path.join(root, file));
  return { path: `app/${file}`, kind: "file", mode: isRun ? 0o755 : 0o644, content };
}

/** The dependencies, below `app/`. */
export function packageEntries(root: string, platform: Platform): TarEntry[] {
  return productionPackages(root, platform).flatMap((folder) =>
    filesUnder(root, folder, {
      file: (name) => !isForReaders(name) && !name.endsWith(".bare"),
      // A package inside a package stands in the lock file itself.
      folder: (name) => path.posix.basename(name) !== "node_modules" && !isForOtherPlatform(name, platform),
    }).map((file) => entryOf(root, file)),
  );
}

/**
 * Paths that pods, charts and people start, and the program that each of them is. An operator of another version names
 * them in the pods that it makes, so they stay.
 */
const startable: Readonly<Record<string, string>> = {
  "broker/pod-main.ts": "broker-pod-main.js",
  "console/pod-main.ts": "console-pod-main.js",
  "operator/main.ts": "operator-main.js",
  "operator/chart-test.ts": "operator-chart-test.js",
  "cli/main.ts": "cli-main.js",
  "operator/cli/main.ts": "cli-main.js",
};

/** The command as the kernel starts it, where there is neither a shell nor `env`. */
const COMMAND = "usr/local/bin/tidemark";
const launcher = '#!/usr/local/bin/node\nimport("/app/dist/cli-container-command.js");\n';

/** What the package has, below `app/`, with the paths by which it is started. */
export function applicationEntries(root: string, { files }: Built): TarEntry[] {
  const link = (at: string, target: string): TarEntry => ({ path: at, kind: "link", mode: 0o777, target });
  return [
    ...files.map(({ name, content, isCommand }) => ({
      path: `app/dist/${name}`,
      kind: "file" as const,
      mode: isCommand ? 0o755 : 0o644,
      content: Buffer.from(content),
    })),
    // Node goes by the name that a link leads to: nothing is taken for TypeScript.
    ...Object.entries(startable).map(([at, program]) =>
      link(`app/${at}`, `${"../".repeat(at.split("/").length - 1)}dist/${program}`),
    ),
    { path: COMMAND, kind: "file" as const, mode: 0o755, content: Buffer.from(launcher) },
    link("app/operator/cli/tidemark", `/${COMMAND}`),
    ...["package.json", "LICENSE"].map((file) => entryOf(root, file)),
  ];
}

export const packageComponents = (root: string, platform: Platform): Component[] =>
  productionPackages(root, platform).map((folder) => componentIn(path.join(root, folder)));

/** The image's bill of materials, in place of the package's. */
export function billEntry(root: string, components: readonly Component[]): TarEntry {
  const { version } = JSON.parse(readFileSync(path.join(root, "package.json"), "utf8"));
  const content = Buffer.from(billOfMaterials(version, inOrder(components)));
  return { path: "app/sbom.cdx.json", kind: "file", mode: 0o644, content };
}
