import { throwIfPermanent } from "../errors.ts";
import type { KafkaClient } from "../kafka-client.ts";
import type { Address } from "../network/dial.ts";
import type { AdminClient } from "./admin-client.ts";
import { type TopicDetails, topicDetails } from "./cluster-events.ts";

/** Null: no leader has reported the size. `remoteBytes` is also null if the topic is not tiered. */
export interface TierSizes {
  /** Of one replica. Records that are in both tiers count in both sizes. */
  readonly localBytes: number | null;
  readonly remoteBytes: number | null;
}

const UNKNOWN: TierSizes = { localBytes: null, remoteBytes: null };

/** What the brokers have reported about the tiers of some topics, of which at least one is tiered. */
export class TierReport {
  readonly #sizes = new Map<string, Map<number, TierSizes>>();
  readonly #awaiting = new Map<string, readonly number[]>();

  constructor(details: readonly TopicDetails[]) {
    for (const { name, isTiered, awaitingStore, ledPartitions } of details) {
      const sizes = this.#sizes.get(name) ?? new Map<number, TierSizes>();
      this.#sizes.set(name, sizes);
      for (const { partition, sizeBytes, remoteBytes } of ledPartitions) {
        sizes.set(partition, { localBytes: sizeBytes, remoteBytes: isTiered ? remoteBytes : null });
      }
      if (awaitingStore.length > 0) this.#awaiting.set(name, awaitingStore);
    }
  }

  partitionSizes(topic: string, partition: number): TierSizes {
    return this.#sizes.get(topic)?.get(partition) ?? UNKNOWN;
  }

  /** A size is null unless it is known for every partition. */
  topicSizes(topic: string, partitionCount: number): TierSizes {
    const sizes = Array.from({ length: partitionCount }, (_, partition) => this.partitionSizes(topic, partition));
    const sumOf = (tier: keyof TierSizes): number | null =>
      sizes.some((one) => one[tier] === null) ? null : sizes.reduce((sum, one) => sum + (one[tier] ?? 0), 0);
    return { localBytes: sumOf("localBytes"), remoteBytes: sumOf("remoteBytes") };
  }

  /** The partitions that do not serve until their leader has compared its log with the object store. */
  awaitingStore(topic: string): readonly number[] {
    return this.#awaiting.get(topic) ?? [];
  }
}

/** A broker that has failed leaves gaps, so that the other partitions are still shown. */
async function detailsFrom(kafka: KafkaClient, broker: Address, topic: string | null): Promise<TopicDetails[]> {
  try {
    return (await topicDetails(await kafka.connection(broker), topic)) ?? [];
  } catch (error) {
    throwIfPermanent(error);
    return [];
  }
}

/**
 * The tiers of one topic, or with null of all. Null if none of them is tiered, or if the brokers are not Tidemark's;
 * only one broker is asked then.
 */
export function tierReport(
  client: AdminClient,
  { topic, brokers }: { topic: string | null; brokers: Iterable<Address> },
): Promise<TierReport | null> {
  return client.call(async (kafka) => {
    const first = await kafka.withRetries(async () => topicDetails(await kafka.anyConnection(), topic));
    if (first?.some(({ isTiered }) => isTiered) !== true) return null;
    const all = await Promise.all(Array.from(brokers, (broker) => detailsFrom(kafka, broker, topic)));
    return new TierReport(all.flat());
  });
}
