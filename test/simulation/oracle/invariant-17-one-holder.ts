import { type AcquiredRange, LOCK_MS, type ShareRange } from "../clients/share-member.ts";
import type { Facts } from "./facts.ts";

/** Records of one partition that a member was given, at some moment between `askedMs` and `toldMs`. */
export interface Grant {
  readonly member: string;
  readonly partition: number;
  readonly ranges: readonly ShareRange[];
  readonly askedMs: number;
  readonly toldMs: number;
  /** Names who led the partition all that time. Locks end with their leader's epoch. */
  readonly leadership: string;
}

/**
 * A lock of a share group has one holder: no member is given a record while another one has it. A record's last attempt
 * is delivered alone.
 */
export class OneHolder {
  readonly #facts: Facts;
  readonly #grants: Grant[] = [];
  readonly #deliveryCountLimit: number;

  constructor(facts: Facts, deliveryCountLimit: number) {
    this.#facts = facts;
    this.#deliveryCountLimit = deliveryCountLimit;
  }

  checkLastAttempt({ member, partition }: Pick<Grant, "member" | "partition">, ranges: readonly AcquiredRange[]): void {
    const last = ranges.find(({ deliveryCount }) => deliveryCount >= this.#deliveryCountLimit);
    if (last === undefined || (ranges.length === 1 && last.firstOffset === last.lastOffset)) return;
    const what = `offset ${last.firstOffset} of partition ${partition}`;
    this.#facts.fail(17, `${member} is given the last attempt of ${what} together with other records`);
  }

  granted(grant: Grant): void {
    this.#grants.push(grant);
  }

  /** The member has kept its records until `untilMs`, and its session has lasted so long. */
  held(grant: Grant, untilMs: number): void {
    this.#facts.counters.heldLocks++;
    const endMs = Math.min(untilMs, grant.askedMs + LOCK_MS);
    for (const other of this.#grants.slice(this.#grants.lastIndexOf(grant) + 1)) {
      if (other.partition !== grant.partition || other.leadership !== grant.leadership) continue;
      if (other.askedMs <= grant.toldMs || other.toldMs >= endMs) continue;
      const twice = other.ranges.find((range) => grant.ranges.some((own) => overlap(own, range)));
      if (twice === undefined) continue;
      const what = `offsets ${twice.firstOffset} to ${twice.lastOffset} of partition ${grant.partition}`;
      this.#facts.fail(17, `${other.member} is given ${what} while ${grant.member} holds some of them`);
    }
  }
}

const overlap = (one: ShareRange, other: ShareRange): boolean =>
  one.firstOffset <= other.lastOffset && other.firstOffset <= one.lastOffset;
