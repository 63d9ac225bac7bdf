import { type Clock, sleep } from "#base/clock.ts";
import type { Offset } from "#base/ids.ts";
import type { Ring } from "./ring.ts";
import type { RingMember } from "./ring-member.ts";

/** A pass starts at this fill of the ring. Its fsyncs are spread until the second, because they share the IOPS. */
export const PASS_START_FILL = 0.5;
const PASS_END_FILL = 0.85;
/** More would take the threads that commits need. */
const SYNCS_AT_ONCE = 4;
/** While a commit waits for room, the pass may take all threads for fsyncs (docs/adr/0070). */
const EXTRA_SYNCS_WHILE_FULL = 4;
const POLL_MS = 10;

/**
 * Syncs the segments of every entry that was staged before this call, so that its space can be reused.
 *
 * @returns the members whose logs have failed. Their entries stay live.
 */
export async function syncMembers(clock: Clock, ring: Ring, members: readonly RingMember[]): Promise<RingMember[]> {
  const targets = members.map((member) => ({ member, end: member.stagedEnd }));
  let taken = 0;
  const work = async (): Promise<void> => {
    while (taken < targets.length) {
      const dueFill = PASS_START_FILL + ((PASS_END_FILL - PASS_START_FILL) * taken) / targets.length;
      const { member, end } = targets[taken++]!;
      while (!ring.isStopped && ring.fill < dueFill) await ring.nextCommit();
      await syncMember(clock, member, end);
      ring.noteProgress();
    }
  };
  const pass = Promise.all(Array.from({ length: SYNCS_AT_ONCE }, work));
  await Promise.race([pass, ring.whenFull()]);
  await Promise.all([pass, ...Array.from({ length: EXTRA_SYNCS_WHILE_FULL }, work)]);
  // An fsync may have succeeded beside the one that has reported the error.
  return members.filter((member) => member.isListed && member.log.hasFailed);
}

async function syncMember(clock: Clock, member: RingMember, end: Offset): Promise<void> {
  // A log does not sync while its files are changed or closed. It then ends its entries itself.
  while (member.isListed && !member.log.hasFailed) {
    const isDone = await new Promise<boolean>((resolve, reject) => {
      member.onEnded = () => resolve(true);
      member.log.syncTo(end).then(resolve, reject);
    });
    if (isDone) return;
    await sleep(clock, POLL_MS);
  }
}
