/*
 * A node image for kind, for machines that cannot pull the official one. It consists of packages from Debian and
 * conda-forge and the files in root/. Building it needs no Docker Engine.
 */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import path from "node:path";
import { unpackDebianPackages } from "../../../../harness/docker/programs.ts";
import { docker } from "../docker.ts";
import { installFromConda } from "../../../../harness/kubernetes/from-conda.ts";
import { cacheFolder, KUBERNETES_VERSION } from "../../../../harness/kubernetes/settings.ts";
import { HarnessError, run, type Say, timed } from "../../../../harness/kubernetes/shell.ts";
import { DEBIAN_PACKAGES } from "./debian-packages.ts";
import { type BuildDirectories, writePodImages } from "./pod-images.ts";

const CONDA_PACKAGES = [
  `kubernetes-server=${KUBERNETES_VERSION}`,
  `kubernetes-client=${KUBERNETES_VERSION}`,
  "coredns=1.8.4",
];

/** Without the `.wants` directories, systemd starts none of the units that would configure the machine's kernel. */
const UNUSED = [
  "lib/systemd/system/*.wants",
  "lib/systemd/system/systemd-journald-audit.socket",
  "lib/systemd/system-generators",
  "usr/lib/*/gconv",
  "usr/lib/cni/!(ptp|host-local|portmap|loopback)",
  "usr/bin/containerd-shim?(-runc-v1)",
  "usr/share/{doc,info,locale,man}",
  "var/run",
];

function inputsHash(): string {
  const hash = createHash("sha256").update(KUBERNETES_VERSION);
  for (const name of fs.readdirSync(import.meta.dirname, { recursive: true, encoding: "utf8" }).sort()) {
    const file = path.join(import.meta.dirname, name);
    if (fs.statSync(file).isFile()) hash.update(name).update(fs.readFileSync(file));
  }
  return hash.digest("hex").slice(0, 16);
}

/** Does what the packages' installation scripts would do, and adds the node's own files. */
function configure({ root, programs }: BuildDirectories): void {
  const at = (name: string): string => path.join(root, name);
  for (const name of fs.globSync(UNUSED, { cwd: root })) fs.rmSync(at(name), { recursive: true });
  fs.cpSync(path.join(import.meta.dirname, "root"), root, { recursive: true });
  for (const family of ["iptables", "ip6tables"]) {
    for (const suffix of ["", "-save", "-restore"])
      fs.symlinkSync("xtables-nft-multi", at(`usr/sbin/${family}${suffix}`));
  }
  fs.symlinkSync("/run", at("var/run"));
  const enabled = at("etc/systemd/system/multi-user.target.wants");
  fs.mkdirSync(enabled);
  for (const unit of ["import-images.service", "kubelet.service"])
    fs.symlinkSync(`../${unit}`, path.join(enabled, unit));
  fs.mkdirSync(at("etc/kubernetes/manifests"), { recursive: true });
  // systemd generates an ID for each node.
  fs.writeFileSync(at("etc/machine-id"), "");
  fs.writeFileSync(at("kind/version"), `v${KUBERNETES_VERSION}`);
  for (const name of ["kubeadm", "kubectl", "kubelet"])
    fs.linkSync(path.join(programs, name), at(`usr/local/bin/${name}`));
}

async function build(archive: string, say: Say): Promise<void> {
  fs.mkdirSync(path.dirname(archive), { recursive: true });
  const scratch = fs.mkdtempSync(`${archive}.new-`);
  const directories = { scratch, root: path.join(scratch, "root"), programs: path.join(scratch, "conda/bin") };
  try {
    const [isInstalled] = await Promise.all([
      installFromConda(path.join(scratch, "conda"), say, CONDA_PACKAGES),
      unpackDebianPackages(DEBIAN_PACKAGES, directories.root),
    ]);
    if (!isInstalled) throw new HarnessError("building a node image needs micromamba and conda-forge");
    configure(directories);
    await writePodImages(directories);
    await run("tar", ["--create", "--file=root.tar", "--directory=root", "."], { folder: scratch });
    fs.renameSync(path.join(scratch, "root.tar"), archive);
  } finally {
    fs.rmSync(scratch, { recursive: true, force: true });
  }
}

/** Returns the archive of the node's file system, which is built once for each machine. */
export async function ensureNodeArchive(say: Say): Promise<string> {
  const archive = path.join(cacheFolder, "node-image", `${inputsHash()}.tar`);
  if (!fs.existsSync(archive)) await timed(say, "built the node image", () => build(archive, say));
  return archive;
}

/** Imports the archive into the Docker Engine, unless it is already there. Returns the image's name. */
export async function importNodeImage(archive: string, say: Say): Promise<string> {
  const image = `tidemark-node:${path.basename(archive, ".tar")}`;
  if ((await docker(["images", "--quiet", image])) !== "") return image;
  const changes = [
    "ENV container=docker PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    'ENTRYPOINT ["start-node"]',
    // The signal that makes systemd shut down.
    "STOPSIGNAL SIGRTMIN+3",
  ].map((change) => `--change=${change}`);
  await timed(say, "imported the node image", () =>
    docker(["import", ...changes, archive, image], { timeoutMs: 300_000 }),
  );
  return image;
}
