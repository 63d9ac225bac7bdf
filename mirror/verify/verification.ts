import { sleep } from "#base/clock.ts";
import type { MirrorContext } from "../context.ts";
import type { MirrorSettings } from "../settings.ts";
import type { Difference } from "./differences.ts";

export interface VerifyOptions
  extends Pick<MirrorContext, "source" | "sourceClusterId" | "target" | "known" | "registries" | "clock"> {
  readonly settings: Pick<MirrorSettings, "topics" | "groups" | "copiesAcls" | "allowsOpen">;
  /** Compares every batch instead of samples. */
  readonly isFull: boolean;
  /** How long the mirror may take to copy what the source had at the start. */
  readonly timeoutMs: number;
  /** See `accepts`. */
  readonly accepted?: readonly string[];
}

/** How much was compared. Null for what was not selected. */
export interface Counts {
  topics: number;
  partitions: number;
  batches: number;
  groups: number | null;
  subjects: number | null;
  acls: number | null;
}

/** What the parts of one verification share. */
export interface Verification extends VerifyOptions {
  readonly counts: Counts;
  /** What the selection or the source's limits leave out. */
  readonly notCompared: Set<string>;
}

const POLL_MS = 1000;

/** Repeats `compare` while it finds a pending difference, until the timeout. */
export async function settled(
  { clock, timeoutMs }: Pick<Verification, "clock" | "timeoutMs">,
  compare: () => Promise<Difference[]>,
): Promise<Difference[]> {
  for (const deadlineMs = clock.monotonic() + timeoutMs; ;) {
    const isLast = clock.monotonic() >= deadlineMs;
    const differences = await compare();
    if (isLast || !differences.some(({ isPending }) => isPending)) return differences;
    await sleep(clock, POLL_MS);
  }
}
