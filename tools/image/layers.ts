import path from "node:path";
import type { Built } from "../../package/files.ts";
import type { DebianPackages } from "./debian-packages.ts";
import { applicationEntries, billEntry, linuxOn, packageComponents, packageEntries } from "./production-files.ts";
import { hostLibraries, type LibrarySource, systemFiles } from "./system-files.ts";
import type { TarEntry } from "./tar.ts";

/** Where the files of one architecture come from. */
export interface Binaries {
  readonly cpu: string;
  readonly node: string;
  /** The directory with package-lock.json and node_modules. */
  readonly packageRoot: string;
  readonly libraries: LibrarySource;
}

export type Layers = Readonly<Record<"system" | "packages" | "application", readonly TarEntry[]>> & {
  readonly dev?: readonly TarEntry[];
};

export const hostBinaries = (root: string): Binaries => ({
  cpu: process.arch,
  node: process.execPath,
  packageRoot: root,
  libraries: hostLibraries,
});

/**
 * All files of the image, for both builds. Layers that rarely change come first, so an upgrade pulls little.
 * @param dev  The files of the development image, which become a layer on top of the production image's layers.
 */
export function imageLayers(root: string, built: Built, binaries: Binaries, dev?: DebianPackages): Layers {
  const { cpu, node, packageRoot, libraries } = binaries;
  const packages = packageEntries(packageRoot, linuxOn(cpu));
  const addOns = packages
    .filter((entry) => entry.path.endsWith(".node"))
    .map((entry) => path.join(packageRoot, path.relative("app", entry.path)));
  const system = systemFiles({ node, addOns, libraries });
  const components = [...system.components, ...built.components, ...packageComponents(packageRoot, linuxOn(cpu))];
  return {
    system: system.entries,
    packages,
    application: [...applicationEntries(root, built), billEntry(root, components)],
    ...(dev && { dev: [...dev.entries, billEntry(root, [...components, ...dev.components])] }),
  };
}
