import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { Facts, Loss } from "./facts.ts";

export interface GroupLoss {
  /** A record of members or assignments is lost, so the coordinator may repeat generations and epochs. */
  readonly hasLostMembers: boolean;
  /** By partition with a lost commit: the offset of the last commit that has survived, or −1. */
  readonly survivors: ReadonlyMap<number, number>;
}

/** What the lost records of the ledger mean for consumer groups. */
export class GroupExcuses {
  readonly #facts: Facts;
  readonly #takenCounts = new Map<string, number>();

  constructor(facts: Facts) {
    this.#facts = facts;
  }

  /** The group's losses since the last call. */
  take(group: string): GroupLoss[] {
    const losses = this.#facts.lossesOf({ topic: OFFSETS_TOPIC, owner: group });
    const untaken = losses.slice(this.#takenCounts.get(group));
    this.#takenCounts.set(group, losses.length);
    return untaken.map((loss) => this.#effectOf(group, loss));
  }

  #effectOf(group: string, { partition, records, atMs }: Loss): GroupLoss {
    const { topicId } = this.#facts.topics.values().find(({ name }) => name === OFFSETS_TOPIC)!;
    const { ledger, storedLogStart } = this.#facts.partition(topicId, partition);
    const lost = records.filter(({ owner }) => owner === group);
    const survivors = new Map(lost.flatMap(({ commit }) => (commit === undefined ? [] : [[commit.partition, -1]])));
    for (const record of ledger.latest.slice(storedLogStart, lost[0]!.offset)) {
      if (record?.owner !== group || record.loss !== null || record.writtenAtMs > atMs) continue;
      const { commit } = record;
      if (commit !== undefined && survivors.has(commit.partition)) survivors.set(commit.partition, commit.offset);
    }
    return { hasLostMembers: lost.some(({ commit }) => commit === undefined), survivors };
  }
}
