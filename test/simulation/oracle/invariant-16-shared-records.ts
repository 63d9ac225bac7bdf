import { SHARES_TOPIC } from "#contract/internal-topics.ts";
import type { ShareObserver, ShareRange } from "../clients/share-member.ts";
import type { Facts } from "./facts.ts";
import { OneHolder } from "./invariant-17-one-holder.ts";

interface Ended {
  readonly by: string;
  readonly place: number;
}

interface SharedTopic {
  readonly topic: string;
  readonly misbehaved: (what: string) => void;
  /** Names the one broker that takes itself for the partition's leader, and its epoch. Null: none does, or several. */
  readonly leadershipOf: (partition: number) => string | null;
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
  readonly #topic: string;
  readonly #misbehaved: (what: string) => void;
  readonly #leadershipOf: SharedTopic["leadershipOf"];
  readonly #isStaleLeader: SharedTopic["isStaleLeader"];
  readonly #holders: OneHolder;
  /** By partition and offset: who ended it, and how many had ended before. */
  readonly #ended = new Map<number, Map<number, Ended>>();

  constructor(facts: Facts, of: SharedTopic) {
    this.#facts = facts;
    this.#topic = of.topic;
    this.#misbehaved = of.misbehaved;
    this.#leadershipOf = of.leadershipOf;
    this.#isStaleLeader = of.isStaleLeader;
    this.#holders = new OneHolder(facts);
  }

  misbehaved(what: string): void {
    this.#misbehaved(what);
  }

  acquiring(partition: number, broker: number): ReturnType<ShareObserver["acquiring"]> {
    const [askedMs, leadership] = [this.#facts.nowMs, this.#leadershipOf(partition)];
    const countBefore = this.#endedOf(partition).size;
    const isStale = this.#isStaleLeader(partition, broker);
    return (member, ranges) => {
      for (const offset of ranges.flatMap(offsetsIn)) {
        this.#facts.counters.sharedRecords++;
        const { by, place = countBefore } = this.#endedOf(partition).get(offset) ?? {};
        if (place >= countBefore || this.isExcused(partition)) continue;
        if (isStale) {
          this.#facts.counters.staleDeliveries++;
          continue;
        }
        this.#facts.fail(16, `${member} is given offset ${offset} of partition ${partition}, which ${by} had ended`);
      }
      if (ranges.length === 0 || leadership === null || leadership !== this.#leadershipOf(partition)) return () => {};
      const grant = { member, partition, ranges, askedMs, toldMs: this.#facts.nowMs, leadership };
      this.#holders.granted(grant);
      return (untilMs) => {
        if (!this.isExcused(partition)) this.#holders.held(grant, untilMs);
      };
    };
  }

  ended(partition: number, member: string, range: ShareRange): void {
    const ended = this.#endedOf(partition);
    for (const offset of offsetsIn(range)) {
      const by = ended.get(offset)?.by;
      if (by !== undefined && !this.isExcused(partition)) {
        this.#facts.fail(16, `${member} has ended offset ${offset} of partition ${partition}, and so had ${by}`);
      }
      ended.set(offset, { by: member, place: ended.size });
    }
  }

  #endedOf(partition: number): Map<number, Ended> {
    const known = this.#ended.get(partition);
    if (known !== undefined) return known;
    const fresh = new Map<number, Ended>();
    this.#ended.set(partition, fresh);
    return fresh;
  }

  /** Records, or what was known of them, may be lost: then others may stand at their offsets. */
  isExcused(index: number): boolean {
    for (const { name, topicId, partitionCount } of this.#facts.topics.values()) {
      const indexes = name === this.#topic ? [index] : name === SHARES_TOPIC ? [...Array(partitionCount).keys()] : [];
      for (const one of indexes) {
        const { emptiedCount, hasLost, unclean } = this.#facts.partition(topicId, one);
        if (emptiedCount > 0 || hasLost || unclean !== null) return true;
      }
    }
    return false;
  }
}

const offsetsIn = ({ firstOffset, lastOffset }: ShareRange): number[] =>
  Array.from({ length: lastOffset - firstOffset + 1 }, (_, at) => firstOffset + at);
