import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import path from "node:path";
import { nowMs } from "../../test/harness/measurement/machine.ts";

const IMAGE_BYTES = 8 * 2 ** 30;
const CGROUPS = "/sys/fs/cgroup";
const V1_LIMITS = `${CGROUPS}/blkio/blkio.throttle.write_bps_device`;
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
const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

/** A file system in a loop-mounted image file, with limits that apply only to its loop device. Needs root. */
export class SlowVolume implements AsyncDisposable {
  readonly mountPoint: string;
  readonly #directory: string;
  /** Runs its input lines in reverse order when the input closes, which also happens if this process is killed. */
  readonly #cleaner = spawn("sh", ["-c", "tac | sh"], { stdio: ["pipe", "inherit", "inherit"], detached: true });
  /** MAJOR:MINOR */
  #device = "";

  constructor(directory: string) {
    this.#directory = directory;
    this.mountPoint = path.join(directory, "volume");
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

  /** Returns the measured bytes per second. @throws Error if the limit has no effect */
  limitRate(bytesPerSecond: number): number {
    if (existsSync(V1_LIMITS)) {
      // Version 1 charges writeback to the root cgroup.
      this.#set(V1_LIMITS, { to: `${this.#device} ${bytesPerSecond}`, back: `${this.#device} 0` });
    } else {
      const limits = `${this.#enterCgroup()}/io.max`;
      this.#set(limits, { to: `${this.#device} wbps=${bytesPerSecond}`, back: `${this.#device} wbps=max` });
    }
    const measured = this.#rateOfWriting(bytesPerSecond / 2);
    if (measured <= bytesPerSecond * RATE_TOLERANCE) return measured;
    throw new Error(`device ${this.#device} is not slow: it wrote ${Math.round(measured / 1e6)} MB/s`);
  }

  /** The kernel then throttles writers as it does in a pod with little memory. Needs Linux 6.2. */
  limitDirtyPages(sizeBytes: number): void {
    const settings = `/sys/class/bdi/${this.#device}`;
    this.#set(`${settings}/strict_limit`, { to: "1", back: read(`${settings}/strict_limit`) });
    // The kernel stores the limit as a ratio.
    this.#atCleanup(`echo ${read(`${settings}/max_ratio_fine`)} > ${settings}/max_ratio_fine`);
    writeFileSync(`${settings}/max_bytes`, `${sizeBytes}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#cleaner.stdin.end();
    await once(this.#cleaner, "exit");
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
    mkdirSync(cgroup);
    this.#atCleanup(`rmdir ${cgroup}`);
    this.#atCleanup(`for pid in $(cat ${cgroup}/cgroup.procs); do echo $pid > ${quoted(previous)}; done`);
    writeFileSync(`${cgroup}/cgroup.procs`, `${process.pid}`);
    return cgroup;
  }

  #mount(directory: string, args: readonly string[]): void {
    mkdirSync(directory, { recursive: true });
    this.#atCleanup(`umount --lazy ${quoted(directory)}; rmdir ${quoted(directory)}`);
    run("mount", ...args, directory);
  }

  #set(file: string, { to, back }: { to: string; back: string }): void {
    this.#atCleanup(`echo ${back} > ${file}`);
    writeFileSync(file, to);
  }

  #atCleanup(command: string): void {
    this.#cleaner.stdin.write(`${command}\n`);
  }
}
