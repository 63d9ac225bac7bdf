import { createHash } from "node:crypto";
import { readdir, readFile, readlink, realpath, stat } from "node:fs/promises";
import { basename } from "node:path";
import type { HostIdentity } from "../ports/host-identity.ts";

/**
 * Identifies the page cache behind `folder`, which must exist. A broker that finds the same identity as before its
 * crash knows that its unsynced writes are still there. On a system that has no boot id, each call returns a new random
 * one, so two identities are never equal. `copy` names a copy of a data folder. It gets an identity of its own, because
 * the unsynced writes in the page cache belong to the files of the original.
 */
export async function hostIdentity(folder: string, copy = ""): Promise<HostIdentity> {
  const { dev, ino, birthtimeNs } = await stat(folder, { bigint: true });
  const bootId = await readFile("/proc/sys/kernel/random/boot_id", "utf8").catch(() => crypto.randomUUID());
  const mount = await mountOf(await realpath(folder));
  const superblockId = await superblockIdOf(mount);
  return {
    bootId: bootId.trim(),
    device: copy === "" ? String(dev) : `${dev}/${copy}`,
    mountId: mount.id,
    ...(superblockId === null ? {} : { superblockId }),
    ...(STABLE_INODES.has(mount.type) && (await hasBirthTimes()) ? { directoryId: `${ino} ${birthtimeNs}` } : {}),
  };
}

/**
 * Stays the same across restarts and reboots, and differs for a copy of the directory, also for a snapshot of its
 * volume that is mounted elsewhere. A directory that was moved counts as a copy.
 */
export async function directoryIdentity(directory: string): Promise<string> {
  const { ino, birthtimeNs } = await stat(directory, { bigint: true });
  const hasBirthTime = process.platform !== "linux" || (await hasBirthTimes());
  const machineId = await readFile("/etc/machine-id", "utf8").catch(() => "");
  const parts = [machineId.trim(), await realpath(directory), ino, hasBirthTime ? birthtimeNs : ""];
  return createHash("sha256").update(parts.join("\n")).digest("hex").slice(0, 16);
}

/** Other file systems may invent inode numbers at each mount. */
const STABLE_INODES = new Set(["ext4", "xfs", "btrfs", "f2fs"]);

/** Without `statx`, Node reports the time of the last change as the birth time. procfs has no birth times. */
async function hasBirthTimes(): Promise<boolean> {
  const found = await stat("/proc", { bigint: true }).catch(() => null);
  return found !== null && found.birthtimeNs !== found.ctimeNs;
}

interface Mount {
  readonly id: string;
  /** `major:minor`. */
  readonly device: string;
  readonly type: string;
  readonly source: string;
}

/**
 * The kernel creates a directory in sysfs when it reads a file system's superblock, and removes it at the last unmount.
 * sysfs does not reuse inode numbers, and containers see the host's. Network and FUSE file systems have such a
 * directory for their backing device. Null for others, such as overlayfs, tmpfs and ZFS, and without sysfs.
 */
async function superblockIdOf({ device, type, source }: Mount): Promise<string | null> {
  const disk = basename(await readlink(`/sys/dev/block/${device}`).catch(() => ""));
  const paths = disk === "" ? [`/sys/class/bdi/${device}`] : [`/sys/fs/${type}/${disk}`];
  if (type === "btrfs") paths.push(...(await btrfsPaths(source)));
  for (const path of paths) {
    const found = await stat(path, { bigint: true }).catch(() => null);
    if (found !== null) return `${type}:${found.ino}`;
  }
  return null;
}

/** Btrfs names its directories by UUID, and lists the devices in each. */
async function btrfsPaths(source: string): Promise<string[]> {
  const disk = basename(await realpath(source).catch(() => source));
  const uuids = await readdir("/sys/fs/btrfs").catch(() => []);
  const paths: string[] = [];
  for (const uuid of uuids) {
    const devices = await readdir(`/sys/fs/btrfs/${uuid}/devices`).catch((): string[] => []);
    if (devices.includes(disk)) paths.push(`/sys/fs/btrfs/${uuid}`);
  }
  return paths;
}

/** The mount with the longest mount point that `path` lies below; of equal ones the last, which hides the others. */
async function mountOf(path: string): Promise<Mount> {
  const table = await readFile("/proc/self/mountinfo", "utf8").catch(() => "");
  let longest = { mountPoint: "", id: "", device: "", type: "", source: "" };
  for (const line of table.split("\n")) {
    const [id, , device = "", , escaped] = line.split(" ");
    if (id === undefined || escaped === undefined) continue;
    const mountPoint = escaped.replaceAll(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));
    const isAbove = mountPoint === "/" || path === mountPoint || path.startsWith(`${mountPoint}/`);
    const [type = "", source = ""] = line.slice(line.indexOf(" - ") + " - ".length).split(" ");
    if (isAbove && mountPoint.length >= longest.mountPoint.length) longest = { mountPoint, id, device, type, source };
  }
  return longest;
}
