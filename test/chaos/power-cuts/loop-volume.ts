import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { closeSync, fstatSync, mkdirSync, openSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import path from "node:path";

const IMAGE_BYTES = 4 * 2 ** 30;
/** EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH, on descriptor 3. Node has no ioctl. */
const SHUT_DOWN = "import fcntl, struct; fcntl.ioctl(3, 0x8004587D, struct.pack('I', 2))";
const CANARY = "written without fsync";

/** ext4 in a loop-mounted image file. It needs root, and a private mount namespace, whose end unmounts it. */
export class LoopVolume {
  readonly #mountPoint: string;
  readonly #image: string;
  readonly #canary: string;

  constructor(mountPoint: string) {
    this.#mountPoint = mountPoint;
    this.#image = `${mountPoint}.ext4`;
    this.#canary = path.join(mountPoint, "lost+found", "canary");
    mkdirSync(mountPoint);
    writeFileSync(this.#image, "");
    truncateSync(this.#image, IMAGE_BYTES);
    execFileSync("mkfs.ext4", ["-q", this.#image]);
    this.#mount();
  }

  /** Stops the file system without writing its journal or its dirty pages. */
  cutPower(): void {
    writeFileSync(this.#canary, CANARY, { flag: "wx" });
    const descriptor = openSync(this.#mountPoint, "r");
    const isMounted = fstatSync(descriptor).dev !== statSync(this.#image).dev;
    assert(isMounted, `${this.#mountPoint} is not mounted, so the shutdown would stop the machine's file system`);
    execFileSync("python3", ["-c", SHUT_DOWN], { stdio: ["ignore", "inherit", "inherit", descriptor] });
    closeSync(descriptor);
  }

  /**
   * Mounts the image again, which replays the journal. No process may have the volume open.
   * @returns whether the cut has discarded an unsynced write.
   */
  restorePower(): boolean {
    execFileSync("umount", [this.#mountPoint]);
    this.#mount();
    const hasDiscarded = statSync(this.#canary, { throwIfNoEntry: false })?.size !== CANARY.length;
    rmSync(this.#canary, { force: true });
    return hasDiscarded;
  }

  unmount(): void {
    execFileSync("umount", [this.#mountPoint]);
  }

  #mount(): void {
    execFileSync("mount", ["-o", "loop", this.#image, this.#mountPoint]);
  }
}
