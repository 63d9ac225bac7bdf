import { createAPI, type Reader, Writer } from "@platformatic/kafka";
import type { Offset } from "#base/ids.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import type { DamageState } from "#contract/partition-damage.ts";
import type { AdminClient } from "../client/admin-client.ts";
import { askAnyIfSupported } from "../client/any-broker.ts";
import type { TopicPartition } from "../client/topic-partition.ts";
import type { DamagedPartition } from "./damage-report.ts";

/* Tidemark's own Kafka APIs, which the client library does not know. */

const TIMEOUT_MS = 15_000;

const readRanges = (reader: Reader): OffsetRanges =>
  reader.readArray((one) => ({ from: Number(one.readInt64()) as Offset, to: Number(one.readInt64()) as Offset }));

const describeDamage = createAPI<[topic: string | null], DamagedPartition[]>(
  32_000,
  0,
  (topic: string | null) => Writer.create().appendString(topic).appendTaggedFields(),
  (_correlationId, _key, _version, reader: Reader) => {
    reader.readInt32();
    return reader.readArray((one) => ({
      topic: one.readString(),
      partition: one.readInt32(),
      replicas: one.readArray((replica) => ({
        broker: replica.readInt32(),
        state: replica.readString() as DamageState,
        ranges: readRanges(replica),
      })),
      noIntactCopy: readRanges(one),
    }));
  },
);

export interface SkipResponse {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly ranges: OffsetRanges;
}

const skipDamaged = createAPI<[at: TopicPartition, validateOnly: boolean], SkipResponse>(
  32_001,
  0,
  ({ topic, partition }: TopicPartition, validateOnly: boolean) =>
    Writer.create()
      .appendString(topic)
      .appendInt32(partition)
      .appendBoolean(validateOnly)
      .appendInt32(TIMEOUT_MS)
      .appendTaggedFields(),
  (_correlationId, _key, _version, reader: Reader) => {
    reader.readInt32();
    return { errorCode: reader.readInt16(), errorMessage: reader.readNullableString(), ranges: readRanges(reader) };
  },
);

/** The damaged partitions of one topic, or of all. None if the broker does not support the request. */
export const damagedPartitions = async (client: AdminClient, topic: string | null): Promise<DamagedPartition[]> =>
  (await client.ask((admin) => askAnyIfSupported(admin, describeDamage, [topic]))) ?? [];

/** Null if the broker does not support the request. */
export const requestSkip = (
  client: AdminClient,
  at: TopicPartition,
  { validateOnly }: { validateOnly: boolean },
): Promise<SkipResponse | null> => client.ask((admin) => askAnyIfSupported(admin, skipDamaged, [at, validateOnly]));
