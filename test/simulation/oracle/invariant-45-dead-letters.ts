import { SHARES_TOPIC } from "#contract/internal-topics.ts";
import type { DeadLetterObserver, ShareRange } from "../clients/share-member.ts";
import { entryIn } from "./entry-in.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import type { LedgerRecord } from "./ledger.ts";
import { DEAD_LETTER_TOPIC, type ShareWrite } from "./record-meaning.ts";
import { ShareExcuses } from "./share-excuses.ts";

/** What the members have done with a record that was delivered to one of them. */
type Fate = "delivered" | "rejected" | "mayBeAccepted";

/**
 * When the state of a share group with a dead-letter topic is committed, each record that it archives has a committed
 * dead letter. The state archives a record by naming it, or by a start offset beyond a delivered record that no member
 * has tried to accept. Only a record that was not rejected may instead have been removed from the log.
 */
export class DeadLetters implements DeadLetterObserver {
  readonly #facts: Facts;
  readonly #topic: string;
  readonly #excuses: ShareExcuses;
  /** By partition and offset. */
  readonly #fates = new Map<number, Map<number, Fate>>();
  /** The source of each letter that was ever committed, as "partition offset". */
  readonly #letters = new Set<string>();
  /** The number of ledger entries that were read. */
  readonly #readCounts = new Map<PartitionFacts, number>();

  constructor(facts: Facts, of: { group: string; topic: string }) {
    this.#facts = facts;
    this.#topic = of.topic;
    this.#excuses = new ShareExcuses(facts, of);
  }

  note(partition: number, { firstOffset, lastOffset }: ShareRange, fate: Fate): void {
    const fates = entryIn(this.#fates, partition, () => new Map<number, Fate>());
    for (let offset = firstOffset; offset <= lastOffset; offset++) {
      const replaces = fate === "delivered" ? !fates.has(offset) : fates.get(offset) === "delivered";
      if (replaces || fate === "mayBeAccepted") fates.set(offset, fate);
    }
  }

  /** Must be called after every event, once the ledger has that event's commits. */
  poll(): void {
    for (const { letter } of this.#newEntries(DEAD_LETTER_TOPIC)) {
      if (letter === undefined) continue;
      this.#facts.counters[this.#letters.has(letter) ? "repeatedDeadLetters" : "deadLetters"]++;
      this.#letters.add(letter);
    }
    for (const { share, offset } of this.#newEntries(SHARES_TOPIC)) {
      if (share === null) continue;
      if (this.#hasStart(share.partition, offset)) this.#check(share);
      else this.#begin(share);
    }
  }

  /** Whether the state log has a start offset for the partition before `offset`. An update with −1 keeps the start. */
  #hasStart(partition: number, offset: number): boolean {
    const setsStart = (write: ShareWrite | null | undefined): boolean =>
      write?.partition === partition && (write.startOffset >= 0 || write.stateEpoch !== null);
    const last = this.#partitionsOf(SHARES_TOPIC)[0]?.ledger.latest.findLast(
      (one, at) => at < offset && setsStart(one?.share),
    );
    return (last?.share?.startOffset ?? -1) >= 0;
  }

  /** The group starts at `share.auto.offset.reset`, also after a loss of all its state. That archives nothing. */
  #begin({ partition, startOffset }: ShareWrite): void {
    const fates = this.#fates.get(partition);
    for (const offset of fates?.keys() ?? []) if (offset < startOffset) fates?.delete(offset);
  }

  *#newEntries(topic: string): Generator<LedgerRecord> {
    for (const partition of this.#partitionsOf(topic)) {
      const [{ entries }, readCount] = [partition.ledger, this.#readCounts.get(partition) ?? 0];
      if (entries.size === readCount) continue;
      this.#readCounts.set(partition, entries.size);
      yield* entries.values().drop(readCount);
    }
  }

  #partitionsOf(topic: string): PartitionFacts[] {
    return [...this.#facts.partitions.values()].filter(({ topicId }) => this.#facts.nameOf(topicId) === topic);
  }

  #check({ partition, startOffset, archived }: ShareWrite): void {
    for (const { firstOffset, lastOffset } of archived) {
      for (let offset = firstOffset; offset <= lastOffset; offset++) this.#expectLetter(partition, offset);
    }
    const fates = entryIn(this.#fates, partition, () => new Map<number, Fate>());
    for (const [offset, fate] of fates) {
      if (offset >= startOffset) continue;
      if (fate === "mayBeAccepted" || this.#letters.has(`${partition} ${offset}`)) continue;
      const isExcused = this.#excuses.lossCount({ partition, offset }) > 0;
      if (!isExcused && (fate === "rejected" || !this.#mayBeRemoved(partition, offset)))
        this.#expectLetter(partition, offset);
    }
  }

  #mayBeRemoved(index: number, offset: number): boolean {
    const { isCompacted, goneIn, deletedTo, mirrors } = this.#partitionsOf(this.#topic).find(
      ({ partition }) => partition === index,
    )!;
    return (
      (isCompacted && goneIn[offset] !== undefined) ||
      offset < deletedTo ||
      mirrors.values().some(({ start }) => offset < start)
    );
  }

  #expectLetter(partition: number, offset: number): void {
    if (this.#letters.has(`${partition} ${offset}`)) return;
    this.#facts.fail(45, `offset ${offset} of partition ${partition} is archived without a committed dead letter`);
  }
}
