import { execFileSync } from "node:child_process";
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statfsSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import path from "node:path";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import { type Cleaner, quoted } from "./cleaner.ts";

const IMAGE_BYTES = 8 * 2 ** 30;
const CGROUPS = "/sys/fs/cgroup";
const V1_LIMITS = `${CGROUPS}/blkio/blkio.throttle`;
const SECTOR_BYTES = 512;
/** The kernel lets a short burst exceed the limit. */
const RATE_TOLERANCE = 1.5;

const EXT4 = ["mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0"] as const;
export const FILE_SYSTEMS = {
  ext4: EXT4,
  "ext4-no-journal": [...EXT4, "-O", "^has_journal"],
  xfs: ["mkfs.xfs", "-q"],
} as const;
export type FileSystem = keyof typeof FILE_SYSTEMS;

const run = (program: string, ...args: string[]): string => execFileSync(program, args, { encoding: "utf8" }).trim();
const read = (file: string): string => readFileSync(file, "utf8").trim();

/** A file system in a loop-mounted image file, with limits that apply only to its loop device. Needs root. */
export class SlowVolume {
  readonly mountPoint: string;
  readonly #directory: string;
  readonly #cleaner: Cleaner;
  /** MAJOR:MINOR */
  #device = "";

  constructor(directory: string, cleaner: Cleaner, mountPoint = path.join(directory, "volume")) {
    this.#directory = directory;
    this.#cleaner = cleaner;
    this.mountPoint = mountPoint;
  }

  /** The image is in memory, so that the machine's own disk adds no noise. */
  mount(fileSystem: FileSystem): void {
    const image = path.join(this.#directory, "image");
    this.#mount(this.#directory, ["-t", "tmpfs", "tmpfs"]);
    writeFileSync(image, "");
    truncateSync(image, IMAGE_BYTES);
    const [program, ...args] = FILE_SYSTEMS[fileSystem];
    run(program, ...args, image);
    this.#mount(this.mountPoint, ["-o", "loop", image]);
    this.#device = run("mountpoint", "--fs-devno", this.mountPoint);
  }

  /** Drops the page cache, as a restart of the machine does. Unsynced writes reach the device first. */
  remount(): void {
    const loopDevice = run("findmnt", "--noheadings", "--output", "SOURCE", this.mountPoint);
    // An open loop device stays attached, and so keeps its number and its limits.
    const fd = openSync(loopDevice, "r");
    run("umount", this.mountPoint);
    run("mount", loopDevice, this.mountPoint);
    closeSync(fd);
  }

  /** Returns the measured bytes per second. @throws Error if the limit has no effect */
  limitRate(bytesPerSecond: number): number {
    this.#limit("bps", bytesPerSecond);
    const measured = this.#rateOfWriting(bytesPerSecond / 2);
    if (measured <= bytesPerSecond * RATE_TOLERANCE) return measured;
    throw new Error(`device ${this.#device} is not slow: it wrote ${Math.round(measured / 1e6)} MB/s`);
  }

  limitIops(writesPerSecond: number): void {
    this.#limit("iops", writesPerSecond);
  }

  /** Totals of the device. Like the IOPS limit, `writes` counts requests before they are merged, and flushes. */
  written(): { writes: number; bytes: number } {
    const [, , , , completed, merged, sectors] = read(`/sys/dev/block/${this.#device}/stat`).split(/\s+/).map(Number);
    return { writes: completed! + merged!, bytes: sectors! * SECTOR_BYTES };
  }

  usedBytes(): number {
    const { blocks, bfree, bsize } = statfsSync(this.mountPoint);
    return (blocks - bfree) * bsize;
  }

  /** Frees the memory that deleted files take in the image. */
  trim(): void {
    run("sync", "--file-system", this.mountPoint);
    run("fstrim", this.mountPoint);
  }

  /** The kernel then throttles writers as it does in a pod with little memory. Needs Linux 6.2. */
  limitDirtyPages(sizeBytes: number): void {
    const settings = `/sys/class/bdi/${this.#device}`;
    this.#set(`${settings}/strict_limit`, { to: "1", back: read(`${settings}/strict_limit`) });
    // The kernel stores the limit as a ratio.
    this.#cleaner.add(`echo ${read(`${settings}/max_ratio_fine`)} > ${settings}/max_ratio_fine`);
    writeFileSync(`${settings}/max_bytes`, `${sizeBytes}`);
  }

  #limit(unit: "bps" | "iops", perSecond: number): void {
    const v1Limits = `${V1_LIMITS}.write_${unit}_device`;
    if (existsSync(v1Limits)) {
      // Version 1 charges writeback to the root cgroup.
      this.#set(v1Limits, { to: `${this.#device} ${perSecond}`, back: `${this.#device} 0` });
    } else {
      const limits = `${this.#enterCgroup()}/io.max`;
      this.#set(limits, { to: `${this.#device} w${unit}=${perSecond}`, back: `${this.#device} w${unit}=max` });
    }
  }

  #rateOfWriting(sizeBytes: number): number {
    const file = path.join(this.mountPoint, "probe");
    const startMs = nowMs();
    writeFileSync(file, Buffer.alloc(sizeBytes), { flush: true });
    const tookMs = nowMs() - startMs;
    rmSync(file);
    return (1000 * sizeBytes) / tookMs;
  }

  /** Version 2 has no limits in the root cgroup. Processes that start afterwards inherit the new one. */
  #enterCgroup(): string {
    const previous = path.join(CGROUPS, /^0::(.*)$/m.exec(read("/proc/self/cgroup"))![1]!, "cgroup.procs");
    const cgroup = `${CGROUPS}/tidemark-bench-${process.pid}`;
    if (existsSync(cgroup)) return cgroup;
    mkdirSync(cgroup);
    this.#cleaner.add(`rmdir ${cgroup}`);
    this.#cleaner.add(`for pid in $(cat ${cgroup}/cgroup.procs); do echo $pid > ${quoted(previous)}; done`);
    writeFileSync(`${cgroup}/cgroup.procs`, `${process.pid}`);
    return cgroup;
  }

  #mount(directory: string, args: readonly string[]): void {
    mkdirSync(directory, { recursive: true });
    this.#cleaner.add(`umount --lazy ${quoted(directory)}; rmdir ${quoted(directory)}`);
    run("mount", ...args, directory);
  }

  #set(file: string, { to, back }: { to: string; back: string }): void {
    this.#cleaner.add(`echo ${back} > ${file}`);
    writeFileSync(file, to);
  }
}
