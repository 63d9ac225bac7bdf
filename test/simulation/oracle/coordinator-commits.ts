import { OFFSETS_TOPIC, SCHEMAS_TOPIC, SHARES_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import type { HostedReplica } from "../../../broker/replication/hosted-replica.ts";
import type { BrokerSlot } from "../world/hosts.ts";
import { commit } from "./committed-records.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { GONE } from "./record-names.ts";

/** Each has one partition in a simulated cluster. */
const TOPICS: readonly string[] = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARES_TOPIC, SCHEMAS_TOPIC];

/**
 * Tells the oracle which records of the internal topics are committed. No response names their offsets, and no consumer
 * reads them before the end of a run. So this class acts as a consumer that reads at every leader without delay. It
 * also reads the given topics: no response names the offset of a marker, and share group members and the clients of a
 * backup do not report the records that they read.
 */
export class CoordinatorCommits {
  readonly #facts: Facts;
  readonly #brokers: readonly BrokerSlot[];
  readonly #positions = new WeakMap<HostedReplica, { readonly leaderEpoch: number; readonly offset: number }>();
  readonly #partitions = TOPICS.map((topic) => ({ topic, index: 0 }));

  constructor(
    facts: Facts,
    brokers: readonly BrokerSlot[],
    topics: readonly { name: string; partitionCount: number }[],
  ) {
    for (const { name, partitionCount } of topics) {
      for (let index = 0; index < partitionCount; index++) this.#partitions.push({ topic: name, index });
    }
    this.#facts = facts;
    this.#brokers = brokers;
  }

  /** Must be called after every event. */
  poll(): void {
    for (const { id, life } of this.#brokers) {
      const context = life?.broker.gateway?.broker;
      if (context === undefined) continue;
      for (const { topic, index } of this.#partitions) {
        const replica = context.replicas.getByName(topic, index);
        if (replica?.isReadyAsLeader !== true) continue;
        const row = context.image.topicByName(topic);
        if (row !== undefined) this.#read(this.#facts.partition(row.topicId, index), id, replica);
      }
    }
  }

  #read(partition: PartitionFacts, broker: number, replica: HostedReplica): void {
    const { leaderEpoch, highWatermark } = replica;
    const position = this.#positions.get(replica);
    const from = position?.leaderEpoch === leaderEpoch ? position.offset : 0;
    if (from >= highWatermark) return;
    this.#positions.set(replica, { leaderEpoch, offset: highWatermark });
    const mirror = partition.mirrors.get(broker);
    for (let offset = Math.max(from, replica.log.logStart); offset < highWatermark; offset++) {
      const id = mirror?.idAt(offset);
      if (id !== undefined && id !== GONE) commit(this.#facts, partition, { offset, id, isAcked: false });
    }
  }
}
