import { isTidemarkError } from "#base/errors.ts";

/** For a write that the caller can do without. False if the disk is full. */
export async function unlessFull(write: Promise<unknown>): Promise<boolean> {
  try {
    await write;
    return true;
  } catch (error) {
    if (isTidemarkError(error) && error.code === "DISK_FULL") return false;
    throw error;
  }
}
