import { OFFSETS_TOPIC, SHARES_TOPIC } from "#contract/internal-topics.ts";
import type { Facts } from "./facts.ts";
import type { LedgerRecord } from "./ledger.ts";
import type { ShareWrite } from "./record-meaning.ts";

const writesIn = (records: Iterable<LedgerRecord | undefined>, partition: number): ShareWrite[] =>
  [...records].flatMap((record) => (record?.share?.partition === partition ? [record.share] : []));

/** What the lost records of the ledger mean for a share group that reads one topic. */
export class ShareExcuses {
  readonly #facts: Facts;
  readonly #group: string;
  readonly #topic: string;

  constructor(facts: Facts, { group, topic }: { group: string; topic: string }) {
    this.#facts = facts;
    this.#group = group;
    this.#topic = topic;
  }

  /** How often the record at this offset, or its acknowledgement, was lost. Each loss allows one more. */
  lossCount({ partition, offset }: { partition: number; offset: number }): number {
    const losses = this.#facts.losses.filter(({ topic, partition: index, records, atMs }) => {
      if (topic === this.#topic) return index === partition && records.some((one) => one.offset === offset);
      if (!writesIn(records, partition).some(({ endOffset }) => offset < endOffset)) return false;
      const kept = this.#stateLog()
        .slice(0, records[0]?.offset)
        .filter((one) => one && one.writtenAtMs <= atMs);
      return offset >= (writesIn(kept, partition).at(-1)?.startOffset ?? 0);
    });
    return losses.length + this.#resets(partition).length;
  }

  /** A leader drops its locks when it finds that the state which it has loaded is gone. */
  mayDropLocks({ partition, leaderEpoch }: { partition: number; leaderEpoch: number }): boolean {
    const lost = writesIn(this.#facts.lostRecordsOf({ topic: SHARES_TOPIC, owner: this.#group }), partition);
    return [...lost, ...this.#resets(partition)].some((write) => write.leaderEpoch === leaderEpoch);
  }

  /** A group coordinator that has lost the record of an added partition's initialization initializes it again. */
  #resets(partition: number): ShareWrite[] {
    if (this.#facts.lossesOf({ topic: OFFSETS_TOPIC, owner: this.#group }).length === 0) return [];
    const snapshots = writesIn(this.#stateLog(), partition).filter(({ stateEpoch }) => stateEpoch !== null);
    return snapshots.filter(({ stateEpoch }, at) => at > 0 && stateEpoch !== snapshots[at - 1]?.stateEpoch);
  }

  #stateLog(): readonly (LedgerRecord | undefined)[] {
    const topic = this.#facts.topics.values().find(({ name }) => name === SHARES_TOPIC);
    return topic === undefined ? [] : this.#facts.partition(topic.topicId, 0).ledger.latest;
  }
}
