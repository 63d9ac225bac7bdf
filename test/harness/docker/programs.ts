/* The programs of the tests' own Docker Engine. They are unpacked into the cache, and nothing is installed. */
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { cacheFolder } from "../kubernetes/settings.ts";
import { outputOf } from "./command.ts";

/** Debian 13's runc needs a later glibc than Debian 12 has; its other programs run on both. */
const DEBIAN_PACKAGES = [
  "docker.io/trixie",
  "docker-cli/trixie",
  "containerd/trixie",
  "runc/bookworm",
  "tini/bookworm",
];
const CONDA_PACKAGES = ["docker-compose=5.5.1", "docker-buildx=0.34.1"];
/** The name of each program, and its path in the unpacked packages. */
const PROGRAMS = {
  containerd: "usr/bin/containerd",
  "containerd-shim-runc-v2": "usr/bin/containerd-shim-runc-v2",
  docker: "usr/bin/docker",
  "docker-buildx": "conda/bin/docker-buildx",
  "docker-compose": "conda/bin/docker-compose",
  "docker-init": "usr/bin/tini-static",
  "docker-proxy": "usr/sbin/docker-proxy",
  dockerd: "usr/sbin/dockerd",
  runc: "usr/sbin/runc",
};
/** Downloading and unpacking take minutes on a busy machine. */
const DOWNLOAD = { timeoutMs: 900_000 };
const KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg";

const inputs = createHash("sha256").update(JSON.stringify([DEBIAN_PACKAGES, CONDA_PACKAGES, PROGRAMS]));
export const programsDirectory = path.join(cacheFolder, "docker", inputs.digest("hex").slice(0, 16));

/** The mirror that the machine's APT uses. */
export async function debianMirror(): Promise<string> {
  const listed = await outputOf(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"]);
  return listed.split("\n")[0] || "http://deb.debian.org/debian";
}

/**
 * Unpacks packages, each given as `NAME/SUITE`, into `root`, without their dependencies. APT checks the signatures,
 * and uses a private source list and index, so the machine's remain unchanged.
 */
export async function unpackDebianPackages(packages: readonly string[], root: string): Promise<void> {
  mkdirSync(root, { recursive: true });
  const cwd = mkdtempSync(path.join(root, "apt-"));
  try {
    const mirror = await debianMirror();
    const suites = [...new Set(packages.map((name) => name.split("/")[1]))];
    const sources = suites.map((suite) => `deb [signed-by=${KEYRING} target=Packages] ${mirror} ${suite} main\n`);
    writeFileSync(path.join(cwd, "sources.list"), sources.join(""));
    mkdirSync(path.join(cwd, "lists/partial"), { recursive: true });
    const options = [
      `Dir::Etc::SourceList=${cwd}/sources.list`,
      "Dir::Etc::SourceParts=-",
      `Dir::State::Lists=${cwd}/lists`,
      `Dir::Cache=${cwd}`,
      "Acquire::GzipIndexes=false",
      "Acquire::Retries=3",
    ].flatMap((option) => ["--option", option]);
    await outputOf(["apt-get", ...options, "update", "--error-on=any"], { cwd, ...DOWNLOAD });
    await outputOf(["apt-get", ...options, "download", ...packages], { cwd, ...DOWNLOAD });
    await outputOf(["sh", "-ec", 'for file in *.deb; do dpkg-deb --extract "$file" ..; done'], { cwd, ...DOWNLOAD });
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

/** Fills {@link programsDirectory}, once for each machine. Several processes may do so at the same time. */
export async function downloadPrograms(say: (line: string) => void): Promise<void> {
  if (existsSync(programsDirectory)) return;
  say(`downloading ${[...DEBIAN_PACKAGES, ...CONDA_PACKAGES].join(", ")}`);
  mkdirSync(path.dirname(programsDirectory), { recursive: true });
  const root = mkdtempSync(`${programsDirectory}.new-`);
  try {
    const channel = ["--channel", "conda-forge", "--override-channels", "--no-deps"];
    await outputOf(
      ["micromamba", "create", "--yes", "--prefix", `${root}/conda`, ...channel, ...CONDA_PACKAGES],
      DOWNLOAD,
    );
    await unpackDebianPackages(DEBIAN_PACKAGES, root);
    const complete = path.join(root, "programs");
    mkdirSync(complete);
    for (const [name, file] of Object.entries(PROGRAMS)) renameSync(path.join(root, file), path.join(complete, name));
    try {
      renameSync(complete, programsDirectory);
    } catch (error) {
      if (!existsSync(programsDirectory)) throw error;
    }
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}
