/* Gives each broker its own ext4 volume with the limits of a cloud volume. */
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, rmdirSync } from "node:fs";
import path from "node:path";
import { walFileIdOf } from "../../broker/storage/wal/commit-format.ts";
import { digits } from "../report/report.ts";
import { Cleaner, quoted } from "./cleaner.ts";
import { SlowVolume } from "./slow-volume.ts";

export interface VolumeLimits {
  /** Writes per second. */
  readonly iops: number;
  /** MB per second. */
  readonly bandwidth: number;
  /** Milliseconds that are added to each fsync. */
  readonly fsyncDelay: number;
}

/** Those of a default gp3 volume. */
export const DEFAULT_LIMITS: VolumeLimits = { iops: 3000, bandwidth: 125, fsyncDelay: 0 };

export function describeLimits({ iops, bandwidth, fsyncDelay }: VolumeLimits): string {
  const delay = fsyncDelay > 0 ? `, ${fsyncDelay} ms for each fsync` : "";
  return `${digits(iops)} IOPS and ${bandwidth} MB/s for each broker${delay}`;
}

export function walFileOf({ mountPoint }: SlowVolume): string | undefined {
  const found = readdirSync(mountPoint).find((name) => walFileIdOf(name) !== null);
  return found === undefined ? undefined : path.join(mountPoint, found);
}

export class BrokerVolumes implements AsyncDisposable {
  readonly #directory: string;
  readonly #limits: VolumeLimits;
  readonly #cleaner: Cleaner;
  #count = 0;

  /** `directory` holds the images and the clusters, and is removed with the volumes. @throws Error without root */
  constructor(directory: string, limits: VolumeLimits) {
    if (process.getuid?.() !== 0) throw new Error("limited volumes are mounted image files; run as root on Linux");
    this.#directory = directory;
    this.#limits = limits;
    this.#cleaner = new Cleaner();
    this.#cleaner.add(`rm -rf --one-file-system ${quoted(directory)}`);
  }

  mount(dataDirectory: string): SlowVolume {
    const volume = new SlowVolume(path.join(this.#directory, `image-${++this.#count}`), this.#cleaner, dataDirectory);
    volume.mount("ext4");
    // Kafka rejects a directory that is not a partition's.
    rmdirSync(path.join(dataDirectory, "lost+found"));
    volume.limitRate(this.#limits.bandwidth * 1e6);
    volume.limitIops(this.#limits.iops);
    return volume;
  }

  /** Applies to the processes that start afterwards. A delay needs gcc. */
  delayFsyncs(): void {
    const { fsyncDelay } = this.#limits;
    if (fsyncDelay === 0) return;
    const library = path.join(this.#directory, "fsync-delay.so");
    const source = path.join(import.meta.dirname, "fsync-delay.c");
    mkdirSync(this.#directory, { recursive: true });
    // The library of an earlier round was removed with its volumes.
    delete process.env["LD_PRELOAD"];
    execFileSync("gcc", ["-std=gnu23", "-O2", "-shared", "-fPIC", `-DDELAY_MS=${fsyncDelay}`, "-o", library, source]);
    process.env["LD_PRELOAD"] = library;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleaner[Symbol.asyncDispose]();
  }
}
