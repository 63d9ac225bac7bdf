import { assert } from "#base/assert.ts";
import { type LeaderEpoch, leaderEpoch, NO_EPOCH, type Offset } from "#base/ids.ts";
import type { RowChange } from "./replica-state.ts";

/*
 * A replica in the ISR or ELR has every committed record, unless its files lost some while the broker was down. An open
 * log cannot lose its end unnoticed. So from some leader epoch on, a running replica knows that a record which it lacks
 * was never committed. That epoch is its `completeFromEpoch`; −1 while there is none (docs/adr/0043).
 */

/** Whether a replica has every committed record of `epoch`. */
export const isCompleteIn = (epoch: LeaderEpoch, { completeFromEpoch }: { completeFromEpoch: LeaderEpoch }): boolean =>
  completeFromEpoch >= 0 && completeFromEpoch <= epoch;

/** What a new leader knows about its log end; see Leadership. */
interface LeaderEnd {
  readonly isEndConfirmed: boolean;
  readonly isEndKnown: boolean;
}

/** What this process knows about the completeness of one replica's log. It has no `#` fields, so it can be copied. */
export class Completeness {
  private fromEpoch = NO_EPOCH;
  /** The replica's last role was leader, and it ended before the in-sync followers had compared their logs. */
  private hasLedUnconfirmed = false;
  /** The replica has led with an unknown log end, committed no record of its own, and has not followed since. */
  private hasLedWithUnknownEnd = false;

  get completeFromEpoch(): LeaderEpoch {
    return this.fromEpoch;
  }

  /** For a replica that starts to lead in `epoch`, and whose last record is of `lastEpoch` (−1: it has none). */
  leaderEnd({ epoch, lastEpoch }: { epoch: LeaderEpoch; lastEpoch: LeaderEpoch }): LeaderEnd {
    if (epoch === 0) return { isEndConfirmed: true, isEndKnown: true };
    return {
      isEndConfirmed: isCompleteIn((epoch - 1) as LeaderEpoch, this) && !this.hasLedUnconfirmed,
      // Uncommitted records that this leader appended in its previous epoch may have replaced lost ones.
      isEndKnown: isCompleteIn(Math.max(0, lastEpoch) as LeaderEpoch, this) && !this.hasLedWithUnknownEnd,
    };
  }

  onRow({ me, current, next }: RowChange): void {
    if (!next.isr.includes(me) && !next.elr.includes(me)) return this.forget();
    if (isCompleteIn(next.leaderEpoch, this)) return;
    // The leader has compared the logs before it proposed this replica.
    const hasJoined = current?.leaderEpoch === next.leaderEpoch && !current.isr.includes(me) && next.isr.includes(me);
    this.fromEpoch = next.leader === me || hasJoined ? next.leaderEpoch : leaderEpoch(next.leaderEpoch + 1);
  }

  /** The follower has its leader's committed records. If it is eligible and restarted in `epoch`, it lost none. */
  onCaughtUp(epoch: LeaderEpoch): void {
    assert(this.fromEpoch <= epoch + 1, "an eligible replica is complete from the next leader epoch at the latest");
    if (this.fromEpoch > epoch) this.fromEpoch = epoch;
  }

  /** The log may lack committed records. */
  forget(): void {
    this.fromEpoch = NO_EPOCH;
  }

  /** The store check has appended markers. Records of its own epoch must not make the leader trust its log end. */
  onMarkersRestored(): void {
    this.hasLedWithUnknownEnd = true;
  }

  /** The replica stops leading, following or being offline. */
  onRoleEnd(role: (LeaderEnd & { readonly epochStart: Offset }) | "follower" | "offline", highWatermark: Offset): void {
    const hasLed = typeof role === "object";
    this.hasLedUnconfirmed = hasLed && !role.isEndConfirmed;
    if (role !== "offline") this.hasLedWithUnknownEnd = hasLed && !role.isEndKnown && highWatermark <= role.epochStart;
  }
}
