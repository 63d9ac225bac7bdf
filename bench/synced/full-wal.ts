import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { BLOCK_BYTES } from "../../broker/storage/wal/commit-format.ts";
import { walFileOf } from "../slow-disk/broker-volumes.ts";
import type { SlowVolume } from "../slow-disk/slow-volume.ts";

/** A broker starts to reuse the ring's space at 85 %. */
const FULL_SHARE = 0.8;

/** True once the first pass over the ring, which reads as zeros at first, has reached {@link FULL_SHARE}. */
export function isWalFull(volume: SlowVolume): boolean {
  const file = walFileOf(volume);
  if (file === undefined) return false;
  const fd = openSync(file, "r");
  const blocks = Buffer.alloc(4 * BLOCK_BYTES);
  readSync(fd, blocks, { position: Math.floor(FULL_SHARE * fstatSync(fd).size) });
  closeSync(fd);
  return blocks.some((byte) => byte !== 0);
}
