import type { Hash } from "node:crypto";
import { type Clock, nextTurn } from "#base/clock.ts";

/** About the speed of MD5. */
const BYTES_PER_MS = 512 * 1024;
export const STEP_BYTES_MIN = 128 * 1024;

/**
 * Adds `pieces` to `hash` in steps, between which the event loop serves clients: the caller awaits each promise. A
 * step lasts about as long as the wait before it, so that a saturated broker still keeps up with its uploads.
 */
export function* pacedHash(hash: Hash, pieces: readonly Uint8Array[], clock: Clock): Generator<Promise<void>> {
  let leftBytes = STEP_BYTES_MIN;
  for (let rest of pieces) {
    while (rest.length > leftBytes) {
      hash.update(rest.subarray(0, leftBytes));
      rest = rest.subarray(leftBytes);
      const pausedAtMs = clock.monotonic();
      yield nextTurn(clock);
      leftBytes = Math.max(STEP_BYTES_MIN, Math.floor((clock.monotonic() - pausedAtMs) * BYTES_PER_MS));
    }
    hash.update(rest);
    leftBytes -= rest.length;
  }
}
