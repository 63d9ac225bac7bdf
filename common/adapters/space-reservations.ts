import { fstatSync, ftruncate, futimes, type Stats, statfsSync } from "node:fs";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { type Clock, every, type Timer } from "../base/clock.ts";
import { FallocateThread } from "./fallocate-thread.ts";
import { EXT4 } from "./file-system-space.ts";

const MIB = 1024 * 1024;
/** A file is busy if it grows by `BUSY_BYTES` within `BUSY_MS`. */
export const BUSY_BYTES = 8 * MIB;
const BUSY_MS = 2000;
const AHEAD_BYTES = 32 * MIB;
const TOTAL_BYTES_MAX = 1024 * MIB;
/** Reservations take at most this fraction of the spare space, which other programs may share. */
const SPARE_FRACTION = 1 / 16;
const IDLE_MS = 5000;
const THREAD_IDLE_MS = 30_000;
const FAILURE_PAUSE_MS = 60_000;
/** A file's last block and its extent tree explain a smaller surplus. */
const SURPLUS_BYTES_MIN = 256 * 1024;
const STAT_BLOCK_BYTES = 512;

const truncating = promisify(ftruncate);
const settingTimes = promisify(futimes);

export interface GrowingFile {
  readonly inode: number;
  readonly sizeBytes: number;
  /** Runs `change` while the file is open, and is neither written nor truncated. */
  exclusively(change: (descriptor: number) => Promise<void>): Promise<void>;
}

interface Reservation {
  readonly file: GrowingFile;
  endBytes: number;
  busyAtMs: number;
  releasing: Promise<void> | null;
}

/** For a missing path, whether it would be created on ext4. */
export function isExt4(path: string): boolean {
  try {
    // XFS gains nothing, and a reservation turns off Btrfs's compression.
    return statfsSync(path).type === EXT4;
  } catch {
    return dirname(path) !== path && isExt4(dirname(path));
  }
}

export const hasSurplusBlocks = ({ blocks, size }: Stats): boolean =>
  blocks * STAT_BLOCK_BYTES - size >= SURPLUS_BYTES_MIN;

/** Frees the blocks after the end of a file. A concurrent append would be lost. */
export async function freeSurplusBlocks(descriptor: number): Promise<void> {
  try {
    const { size, atimeMs, mtimeMs } = fstatSync(descriptor);
    await truncating(descriptor, size);
    // Retention uses the modification time of a segment without timestamps.
    await settingTimes(descriptor, atimeMs / 1000, mtimeMs / 1000);
  } catch {
    // The content is unchanged, and deleting the file frees the blocks.
  }
}

/** Allocates blocks after the ends of one disk's busy files, which makes appends cheaper (docs/adr/0070). */
export class SpaceReservations {
  readonly #clock: Clock;
  readonly #byInode = new Map<number, Reservation>();
  readonly #grownAtMs = new WeakMap<GrowingFile, number>();
  /** Null unless a file was busy recently. */
  #active: { readonly thread: FallocateThread; readonly timer: Timer } | null = null;
  #filesMax = 0;
  #busyAtMs = 0;
  #pausedUntilMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get reservedBytes(): number {
    let sum = 0;
    for (const { file, endBytes } of this.#byInode.values()) sum += Math.max(0, endBytes - file.sizeBytes);
    return sum;
  }

  /** See Disk.limitReservations. */
  async limit(spareBytes: number): Promise<void> {
    this.#filesMax = Math.max(0, Math.floor(Math.min(TOTAL_BYTES_MAX, spareBytes * SPARE_FRACTION) / AHEAD_BYTES));
    const surplus = [...this.#byInode.keys()].slice(this.#filesMax);
    for (const inode of surplus) await this.release(inode);
  }

  /** The file has grown by another `BUSY_BYTES`. */
  onGrown(file: GrowingFile, sizeBytesMax: number): void {
    const nowMs = this.#clock.monotonic();
    const isBusy = nowMs - (this.#grownAtMs.get(file) ?? Number.NEGATIVE_INFINITY) <= BUSY_MS;
    this.#grownAtMs.set(file, nowMs);
    const known = this.#byInode.get(file.inode);
    const fits = this.#byInode.size + (known === undefined ? 1 : 0) <= this.#filesMax;
    if (!isBusy || !fits || nowMs < this.#pausedUntilMs) return;
    this.#busyAtMs = nowMs;
    this.#active ??= {
      thread: new FallocateThread(),
      timer: every(this.#clock, IDLE_MS, () => void this.#releaseIdle()),
    };
    const reservation = known ?? { file, endBytes: 0, busyAtMs: nowMs, releasing: null };
    // Appends wait for a reservation, so none may wait for the thread to start.
    if (!this.#active.thread.isReady || reservation.releasing !== null) return;
    reservation.busyAtMs = nowMs;
    if (reservation.endBytes - file.sizeBytes < BUSY_BYTES) this.#extend(reservation, sizeBytesMax);
  }

  /** Undefined if the file has no reservation. Never rejects. */
  release(inode: number): Promise<void> | undefined {
    const reservation = this.#byInode.get(inode);
    if (reservation === undefined) return undefined;
    reservation.releasing ??= reservation.file.exclusively(async (descriptor) => {
      await freeSurplusBlocks(descriptor);
      this.#byInode.delete(inode);
    });
    return reservation.releasing;
  }

  #extend(reservation: Reservation, sizeBytesMax: number): void {
    const { file } = reservation;
    const { thread } = this.#active!;
    const position = Math.max(file.sizeBytes, reservation.endBytes);
    const sizeBytes = Math.min(file.sizeBytes + AHEAD_BYTES, sizeBytesMax) - position;
    if (sizeBytes <= 0) return;
    this.#byInode.set(file.inode, reservation);
    void file.exclusively(async (descriptor) => {
      if (await thread.allocate({ descriptor, position, sizeBytes })) reservation.endBytes = position + sizeBytes;
      else {
        this.#pausedUntilMs = this.#clock.monotonic() + FAILURE_PAUSE_MS;
        void this.release(file.inode);
      }
    });
  }

  /** One file at a time, which leaves the thread pool to appends. */
  async #releaseIdle(): Promise<void> {
    const nowMs = this.#clock.monotonic();
    for (const [inode, { busyAtMs }] of this.#byInode) if (nowMs - busyAtMs >= IDLE_MS) await this.release(inode);
    if (this.#byInode.size > 0 || nowMs - this.#busyAtMs < THREAD_IDLE_MS) return;
    this.#active?.timer.cancel();
    this.#active?.thread.stop();
    this.#active = null;
  }
}
