import { existsSync, readFileSync, realpathSync } from "node:fs";
import path from "node:path";
import { rootCertificates } from "node:tls";
import type { Component } from "../../package/components.ts";
import { run } from "./commands.ts";
import { type DebianPackages, debianPackagesOf, packagedVersionOf } from "./debian-packages.ts";
import { loaderOf, stripped } from "./elf.ts";
import { DATA_DIRECTORIES, USER_ID } from "./runtime-config.ts";
import type { TarEntry } from "./tar.ts";

/** What the C library opens by name when a host is looked up: no program is linked with these. */
const resolverLibraries = ["libnss_dns.so.2", "libnss_files.so.2", "libresolv.so.2"];

const certificates = "etc/ssl/certs/ca-certificates.crt";

const configuration: Readonly<Record<string, string>> = {
  "etc/passwd": `root:x:0:0:root:/:/sbin/nologin\ntidemark:x:${USER_ID}:${USER_ID}:tidemark:/app:/sbin/nologin\n`,
  "etc/group": `root:x:0:\ntidemark:x:${USER_ID}:\n`,
  "etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
};

const fileEntry = (target: string, content: Buffer, mode = 0o644): TarEntry => ({
  path: target.replace(/^\/+/, ""),
  kind: "file",
  mode,
  content,
});

/** The shared libraries of one architecture. */
export interface LibrarySource {
  /** The files of all libraries of `programs`, including the loader, and a directory that the loader searches. */
  resolve(programs: readonly string[]): { readonly files: readonly string[]; readonly directory: string };
  packagesOf(files: readonly string[]): DebianPackages;
}

const libcDirectory = (files: readonly string[]): string =>
  path.dirname(files.find((file) => file.includes("/libc.so")) ?? "/lib/none");

function linkedFiles(programs: readonly string[], env: NodeJS.ProcessEnv): string[] {
  const listed = programs.map((program) => run("ldd", [program], { env })).join("\n");
  const missing = /(\S+) => not found/.exec(listed);
  if (missing !== null) throw new Error(`${missing[1]} is not on this machine, and Node or an add-on needs it`);
  return listed.match(/\/\S+(?= \(0x)/g) ?? [];
}

export const hostLibraries: LibrarySource = {
  resolve(programs) {
    const directory = libcDirectory(linkedFiles(programs, process.env));
    // The loader may prefer the libraries of a separately installed compiler. Those get no security updates from the
    // distribution, and would enter the image without a licence or an entry in its SBOM.
    const searched = [directory, process.env["LD_LIBRARY_PATH"]].filter(Boolean).join(":");
    return { files: linkedFiles(programs, { ...process.env, LD_LIBRARY_PATH: searched }), directory };
  },
  packagesOf: debianPackagesOf,
};

/**
 * Maps paths in the image to library files. The kernel opens the loader at the path in Node's header, which `ldd` may
 * report under another name. The image has no ld.so.cache, so all other libraries go into a default directory.
 */
function libraryFiles(source: LibrarySource, programs: readonly string[], loader: string): Map<string, string> {
  const { files, directory } = source.resolve(programs);
  const resolvers = resolverLibraries.map((name) => path.join(libcDirectory(files), name)).filter(existsSync);
  const targetOf = (name: string): string => (name === path.basename(loader) ? loader : path.join(directory, name));
  const libraries = new Map(
    [...files, ...resolvers].map((file) => [targetOf(path.basename(file)), packagedVersionOf(file)]),
  );
  if (!libraries.has(loader)) throw new Error(`Node's loader ${loader} was not found: use BUILDER=docker`);
  return libraries;
}

/** Node as a component, with the licences of all that is in it; the npm package has them in a package of its own. */
function nodeComponent(node: string): Component {
  const platform = path.join("node_modules", `node-${process.platform}-${process.arch}`);
  const folder = path.resolve(path.dirname(realpathSync(node)), "..");
  const place = [path.join(folder, platform), folder].find((one) => existsSync(path.join(one, "LICENSE")));
  if (place === undefined) throw new Error(`${node} has lost its LICENSE: remove node_modules and run make setup`);
  const version = process.versions.node;
  const texts = [readFileSync(path.join(place, "LICENSE"), "utf8")];
  return { name: "node", version, licence: "MIT", purl: `pkg:generic/node@${version}`, texts };
}

/** The root file system without the application: Node, the libraries it needs, a user, certificates, `/tmp`. */
export function systemFiles(options: { node: string; addOns: readonly string[]; libraries?: LibrarySource }): {
  readonly entries: readonly TarEntry[];
  readonly components: readonly Component[];
} {
  const { node, libraries: source = hostLibraries } = options;
  const program = readFileSync(node);
  const libraries = libraryFiles(source, [node, ...options.addOns], loaderOf(program));
  const roots = existsSync(`/${certificates}`) ? readFileSync(`/${certificates}`) : `${rootCertificates.join("\n")}\n`;
  const debian = source.packagesOf([...libraries.values()]);
  const runtime = nodeComponent(node);
  const entries: TarEntry[] = [
    fileEntry("usr/local/bin/node", stripped(program), 0o755),
    fileEntry("usr/share/doc/node/LICENSE", Buffer.from(runtime.texts.join("\n"))),
    ...[...libraries].map(([target, file]) => fileEntry(target, readFileSync(file), 0o755)),
    ...debian.entries,
    ...Object.entries(configuration).map(([name, text]) => fileEntry(name, Buffer.from(text))),
    // Node brings its own roots; these serve users who set SSL_CERT_FILE or --use-system-ca.
    fileEntry(certificates, Buffer.from(roots)),
    { path: "tmp", kind: "folder", mode: 0o1777 },
    // A new volume inherits this owner and mode. Compose files often set another user, such as 1000:1000.
    ...DATA_DIRECTORIES.map((at): TarEntry => ({ path: at.slice(1), kind: "folder", mode: 0o1777, uid: USER_ID })),
    { path: "etc/tidemark", kind: "folder", mode: 0o755 },
    { path: "app", kind: "folder", mode: 0o755 },
  ];
  return { entries, components: [runtime, ...debian.components] };
}
