import { hash } from "node:crypto";
import {
  cpSync,
  globSync,
  readFileSync,
  existsSync,
  mkdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import path from "node:path";
import { architecturesOf } from "../../tools/image/builders.ts";
import { print, run } from "../../tools/image/commands.ts";
import { downloadDebianPackages } from "../../tools/image/cross-files.ts";
import { TOOL_PACKAGES } from "../../tools/image/dev/tools.ts";
import { root } from "../harness/root.ts";

const APT_CONFIG = "./etc/apt/apt.conf.d/99offline";

/** A minimal Debian as a tar file. It takes minutes to create, so it is cached. */
function debianArchive(scratch: string): string {
  const archive = path.join(root, ".cache", "debian-bookworm.tar");
  if (existsSync(archive)) return archive;
  print(`creating ${archive} with debootstrap (once)`);
  // debootstrap mounts /proc and /sys in its target. In a mount namespace, no mount outlives a failure.
  run("unshare", ["--mount", "debootstrap", "--variant=minbase", "--include=libatomic1", "bookworm", scratch]);
  mkdirSync(path.dirname(archive), { recursive: true });
  run("tar", ["-cf", `${archive}.partial`, "-C", scratch, "--exclude=./dev/*", "--exclude=./var/cache/apt", "."]);
  renameSync(`${archive}.partial`, archive);
  return archive;
}

/** Fills an npm cache with the locked packages, because the build runs without a network. */
function fillNpmCache({ cache, scratch }: { cache: string; scratch: string }): void {
  const manifests = ["package.json", ".ci/package.json", "package/libraries/package.json"];
  for (const file of [...manifests, "package-lock.json", ".npmrc"]) {
    cpSync(path.join(root, file), path.join(scratch, file));
  }
  run("npm", ["ci", "--ignore-scripts", "--cache", cache], { cwd: scratch });
  rmSync(scratch, { recursive: true });
}

/** Writes an APT repository with the development image's packages, which the build finds at `/usr/local/packages`. */
function writeRepository({ directory, scratch }: { directory: string; scratch: string }): void {
  downloadDebianPackages(TOOL_PACKAGES, architecturesOf(process.arch)[0], scratch);
  mkdirSync(directory);
  const index = globSync("*.deb", { cwd: scratch }).map((name, at) => {
    const content = readFileSync(path.join(scratch, name));
    writeFileSync(path.join(directory, `${at}.deb`), content);
    const fields = run("dpkg-deb", ["--field", path.join(scratch, name)]);
    return `${fields}\nFilename: ${at}.deb\nSize: ${content.length}\nSHA256: ${hash("sha256", content)}\n`;
  });
  writeFileSync(path.join(directory, "Packages"), index.join("\n"));
}

/** Writes a root file system that replaces node:26-slim, for `docker import`. Needs the network. */
export function writeBaseImage(out: string): void {
  const files = `${out}.files`;
  const at = (name: string): string => path.join(files, "usr", "local", name);
  cpSync(debianArchive(`${out}.debian`), out);
  cpSync(process.execPath, at("bin/node"));
  cpSync(path.join(root, `node_modules/node/node_modules/node-linux-${process.arch}/LICENSE`), at("LICENSE"));
  cpSync(path.join(run("npm", ["root", "--global"], { cwd: files }), "npm"), at("lib/node_modules/npm"), {
    recursive: true,
    dereference: true,
  });
  symlinkSync("../lib/node_modules/npm/bin/npm-cli.js", at("bin/npm"));
  fillNpmCache({ cache: at("npm-cache"), scratch: `${out}.project` });
  mkdirSync(at("etc"));
  // The cache's keys contain the registry's address.
  const registry = run("npm", ["config", "get", "registry"]);
  writeFileSync(at("etc/npmrc"), `offline=true\ncache=/usr/local/npm-cache\nregistry=${registry}\n`);
  writeRepository({ directory: at("packages"), scratch: `${out}.apt` });
  writeFileSync(at("etc/sources.list"), "deb [trusted=yes] file:/usr/local/packages ./\n");
  mkdirSync(path.join(files, APT_CONFIG, ".."), { recursive: true });
  writeFileSync(path.join(files, APT_CONFIG), 'Dir::Etc::sourcelist "/usr/local/etc/sources.list";\n');
  // Podman rejects an archive that has a path twice, and Debian has the parent directories.
  const added = [
    "bin/node",
    "bin/npm",
    "LICENSE",
    "lib/node_modules",
    "npm-cache",
    "etc/npmrc",
    "etc/sources.list",
    "packages",
  ];
  run("tar", ["-rf", out, "-C", files, APT_CONFIG, ...added.map((name) => `./usr/local/${name}`)]);
}
