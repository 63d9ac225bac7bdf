/* Substitutes for the images that kubeadm would pull: each has the program from a package on a small shared base. */
import { mkdirSync, mkdtempSync, readFileSync, renameSync, symlinkSync } from "node:fs";
import path from "node:path";
import { KUBERNETES_VERSION } from "../../../../harness/kubernetes/settings.ts";
import { run } from "../../../../harness/kubernetes/shell.ts";
import { type Image, writeImageArchive } from "./image-archive.ts";

export interface BuildDirectories {
  /** The node's file system, with Debian's packages unpacked. */
  readonly root: string;
  /** The programs from conda-forge. */
  readonly programs: string;
  readonly scratch: string;
}

/** glibc and iptables, as shell patterns in the node's file system. */
const BASE_FILES = [
  "bin/busybox lib*/ld-linux* lib/*/ld-linux*",
  "lib/*/libc.so.* lib/*/libm.so.* lib/*/libpthread.so.* lib/*/libresolv.so.*",
  "usr/lib/*/libmnl.* usr/lib/*/libnftnl.* usr/lib/*/libxtables.* usr/lib/*/xtables",
  "usr/sbin/xtables-nft-multi usr/sbin/iptables* usr/sbin/ip6tables* etc/protocols tmp run",
].join(" ");
const SHELL_COMMANDS = ["sh", "mkdir", "sed", "sleep"];

/** A layer with what the shell words `members` name in `directory`. */
async function layerOf(scratch: string, directory: string, members: string): Promise<Buffer> {
  const file = path.join(mkdtempSync(path.join(scratch, "layer-")), "layer.tar");
  await run("sh", ["-c", `tar --create --file "$0" ${members}`, file], { folder: directory });
  return readFileSync(file);
}

async function baseLayers({ root, scratch }: BuildDirectories): Promise<Buffer[]> {
  const links = path.join(scratch, "links");
  mkdirSync(path.join(links, "bin"), { recursive: true });
  for (const name of SHELL_COMMANDS) symlinkSync("busybox", path.join(links, "bin", name));
  return [await layerOf(scratch, root, BASE_FILES), await layerOf(scratch, links, "bin")];
}

/** Writes the two archives that a node imports at its first boot. */
export async function writePodImages(directories: BuildDirectories): Promise<void> {
  const { root, programs, scratch } = directories;
  const list = ["config", "images", "list", `--kubernetes-version=v${KUBERNETES_VERSION}`];
  const tags = (await run(path.join(programs, "kubeadm"), list)).split("\n");
  const base = await baseLayers(directories);
  const into = (directory: string, name: string): string => `--transform=s,^,${directory}/, ${name}`;
  const image = async (name: string): Promise<Image> => {
    const wrappers = path.join(import.meta.dirname, "wrappers");
    const layers = name.startsWith("kube-")
      ? [layerOf(scratch, programs, into("usr/local/bin", name))]
      : [layerOf(scratch, programs, into("usr/bin", name)), layerOf(scratch, wrappers, into("usr/local/bin", name))];
    const tag = tags.find((each) => each.includes(`/${name}:`))!;
    return { tag, layers: [...base, ...(await Promise.all(layers))], entrypoint: [name] };
  };
  renameSync(path.join(root, "usr/bin/etcd"), path.join(programs, "etcd"));

  const out = path.join(root, "kind/images");
  mkdirSync(out, { recursive: true });
  const pause = [await layerOf(scratch, root, "usr/bin/catatonit")];
  writeImageArchive(path.join(out, "every-node.tar"), [
    { tag: "localhost/pause:1", layers: pause, entrypoint: ["catatonit", "-P"] },
    { tag: "localhost/base:1", layers: base, entrypoint: ["sh"] },
    ...(await Promise.all(["kube-proxy", "coredns"].map(image))),
  ]);
  const controlPlane = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
  writeImageArchive(path.join(out, "control-plane.tar"), await Promise.all(controlPlane.map(image)));
}
