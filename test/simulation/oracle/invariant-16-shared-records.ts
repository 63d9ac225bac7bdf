import type { ShareObserver, ShareRange } from "../clients/share-member.ts";
import type { Facts } from "./facts.ts";
import { OneHolder } from "./invariant-17-one-holder.ts";
import { ShareExcuses } from "./share-excuses.ts";

interface Ended {
  readonly by: string;
  readonly place: number;
  /** How often the offset was accepted or rejected. */
  readonly count: number;
}

export interface Leadership {
  readonly name: string;
  readonly leaderEpoch: number;
}

interface SharedTopic {
  readonly group: string;
  readonly topic: string;
  readonly deliveryCountLimit: number;
  readonly misbehaved: (what: string) => void;
  /** Names the one broker that takes itself for the partition's leader, and its epoch. Null: none does, or several. */
  readonly leadershipOf: (partition: number) => Leadership | null;
  /** Whether a broker still acts as the partition's leader although the controller has started a later leader epoch. */
  readonly isStaleLeader: (partition: number, broker: number) => boolean;
}

/**
 * A record is accepted or rejected once, and the current leader does not deliver it afterwards. As in Kafka, a
 * ShareFetch does not confirm leadership, so deliveries by a stale leader are only counted
 * (docs/concepts/share-groups.md).
 */
export class SharedRecords implements ShareObserver {
  readonly #facts: Facts;
  readonly #excuses: ShareExcuses;
  readonly #misbehaved: (what: string) => void;
  readonly #leadershipOf: SharedTopic["leadershipOf"];
  readonly #isStaleLeader: SharedTopic["isStaleLeader"];
  readonly #holders: OneHolder;
  /** By partition and offset: who ended it, and how many had ended before. */
  readonly #ended = new Map<number, Map<number, Ended>>();
  #endedCount = 0;

  constructor(facts: Facts, of: SharedTopic) {
    this.#facts = facts;
    this.#excuses = new ShareExcuses(facts, of);
    this.#misbehaved = of.misbehaved;
    this.#leadershipOf = of.leadershipOf;
    this.#isStaleLeader = of.isStaleLeader;
    this.#holders = new OneHolder(facts, of.deliveryCountLimit);
  }

  misbehaved(what: string): void {
    this.#misbehaved(what);
  }

  acquiring(partition: number, broker: number): ReturnType<ShareObserver["acquiring"]> {
    const [askedMs, leadership] = [this.#facts.nowMs, this.#leadershipOf(partition)];
    const countBefore = this.#endedCount;
    const isStale = this.#isStaleLeader(partition, broker);
    return (member, ranges) => {
      this.#holders.checkLastAttempt({ member, partition }, ranges);
      for (const offset of ranges.flatMap(offsetsIn)) {
        this.#facts.counters.sharedRecords++;
        const { by, place = countBefore, count = 0 } = this.#endedOf(partition).get(offset) ?? {};
        if (place >= countBefore || count <= this.#excuses.lossCount({ partition, offset })) continue;
        if (isStale) {
          this.#facts.counters.staleDeliveries++;
          continue;
        }
        this.#facts.fail(16, `${member} is given offset ${offset} of partition ${partition}, which ${by} had ended`);
      }
      if (ranges.length === 0 || leadership === null || leadership.name !== this.#leadershipOf(partition)?.name)
        return () => {};
      const grant = { member, partition, ranges, askedMs, toldMs: this.#facts.nowMs, leadership: leadership.name };
      this.#holders.granted(grant);
      return (untilMs) => {
        if (!this.#excuses.mayDropLocks({ partition, ...leadership })) this.#holders.held(grant, untilMs);
      };
    };
  }

  ended(partition: number, member: string, range: ShareRange): void {
    const ended = this.#endedOf(partition);
    for (const offset of offsetsIn(range)) {
      const { by, count = 0 } = ended.get(offset) ?? {};
      if (count > 0 && count > this.#excuses.lossCount({ partition, offset })) {
        this.#facts.fail(16, `${member} has ended offset ${offset} of partition ${partition}, and so had ${by}`);
      }
      ended.set(offset, { by: member, place: this.#endedCount++, count: count + 1 });
    }
  }

  #endedOf(partition: number): Map<number, Ended> {
    const known = this.#ended.get(partition);
    if (known !== undefined) return known;
    const fresh = new Map<number, Ended>();
    this.#ended.set(partition, fresh);
    return fresh;
  }
}

const offsetsIn = ({ firstOffset, lastOffset }: ShareRange): number[] =>
  Array.from({ length: lastOffset - firstOffset + 1 }, (_, at) => firstOffset + at);
