import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import type { Component } from "../../package/components.ts";
import { debianPackagesOf } from "./debian-packages.ts";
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

/** Shared libraries of programs and native add-ons, under the names by which the loader looks for them. */
function librariesOf(programs: readonly string[]): string[] {
  const listed = programs.map((program) => execFileSync("ldd", [program], { encoding: "utf8" })).join("");
  const missing = /(\S+) => not found/.exec(listed);
  if (missing !== null) throw new Error(`${missing[1]} is not on this machine, and Node or an add-on needs it`);
  const libraries = [...listed.matchAll(/(?:=> )?(\/\S+) \(0x/g)].map((match) => match[1] as string);
  const libraryFolder = path.dirname(libraries.find((name) => name.includes("libc.so")) ?? "/lib/none");
  const resolvers = resolverLibraries.map((name) => path.join(libraryFolder, name)).filter((name) => existsSync(name));
  return [...new Set([...libraries, ...resolvers])].sort();
}

/** A program without the names of its functions, a quarter of Node: only a debugger reads them. */
function withoutSymbols(program: string): Buffer {
  const folder = mkdtempSync(path.join(tmpdir(), "tidemark-image-"));
  try {
    const small = path.join(folder, "program");
    const { status } = spawnSync("strip", ["-o", small, program]);
    // A machine without binutils makes a larger image.
    return readFileSync(status === 0 ? small : program);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Node as a component, with the licences of all that is in it; the npm package has them in a package of its own. */
function nodeComponent(node: string): Component {
  const platform = path.join("node_modules", `node-${process.platform}-${process.arch}`);
  const folder = path.resolve(path.dirname(realpathSync(node)), "..");
  const place = [path.join(folder, platform), folder].find((one) => existsSync(path.join(one, "LICENSE")));
  if (place === undefined) throw new Error(`${node} has lost its LICENSE: remove node_modules and run make setup`);
  const version = execFileSync(node, ["-p", "process.versions.node"], { encoding: "utf8" }).trim();
  const texts = [readFileSync(path.join(place, "LICENSE"), "utf8")];
  return { name: "node", version, licence: "MIT", purl: `pkg:generic/node@${version}`, texts };
}

/** The root file system without the application: Node, the libraries it needs, a user, certificates, `/tmp`. */
export function systemFiles(options: { node: string; addOns: readonly string[] }): {
  readonly entries: readonly TarEntry[];
  readonly components: readonly Component[];
} {
  const { node } = options;
  const libraries = librariesOf([node, ...options.addOns]);
  const certificateFile = `/${certificates}`;
  const debian = debianPackagesOf(libraries);
  const runtime = nodeComponent(node);
  const entries: TarEntry[] = [
    fileEntry("usr/local/bin/node", withoutSymbols(node), 0o755),
    fileEntry("usr/share/doc/node/LICENSE", Buffer.from(runtime.texts.join("\n"))),
    ...libraries.map((name) => fileEntry(name, readFileSync(realpathSync(name)), 0o755)),
    ...debian.entries,
    ...Object.entries(configuration).map(([name, text]) => fileEntry(name, Buffer.from(text))),
    // Node brings its own roots; these serve users who set SSL_CERT_FILE or --use-system-ca.
    ...(existsSync(certificateFile) ? [fileEntry(certificates, readFileSync(realpathSync(certificateFile)))] : []),
    { path: "tmp", kind: "folder", mode: 0o1777 },
    // A new volume inherits this owner and mode. An arbitrary uid (`--user 1000`, OpenShift) has group 0.
    ...DATA_DIRECTORIES.map((at): TarEntry => ({ path: at.slice(1), kind: "folder", mode: 0o775, uid: USER_ID })),
    { path: "etc/tidemark", kind: "folder", mode: 0o755 },
    { path: "app", kind: "folder", mode: 0o755 },
  ];
  return { entries, components: [runtime, ...debian.components] };
}
