import { isRetriableCode, kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { MirrorClient } from "../clients/mirror-client.ts";

export interface Collision {
  readonly partition: number;
  /** A producer of the source had this id, and `count` records in its first batch. */
  readonly id: number;
  readonly count: number;
  readonly nowMs: number;
}

export type CollisionResult =
  { readonly baseOffset: number; readonly bytes: Uint8Array } | { readonly problem: string };

export const keyOfCollision = (id: number, place: number): string => `local-${id}-${place}`;

/** The new producer's batch with that index. Each has `count` records. */
export function batchOfCollision({ id, count, nowMs: timestamp }: Collision, index: number): Uint8Array {
  const baseSequence = index * count;
  const keys = Array.from({ length: count }, (_, place) => keyOfCollision(id, baseSequence + place));
  const records = keys.map((key) => ({ key, value: key, timestamp }));
  return buildBatch(records, { producer: { id, epoch: 0, baseSequence } });
}

/**
 * Writes the first batch of a new producer, until it is acknowledged. A leader that still knows the source's producer
 * takes the batch for a duplicate, or rejects its sequence or epoch.
 */
export async function produceColliding(client: MirrorClient, collision: Collision): Promise<CollisionResult> {
  const { partition, id } = collision;
  const bytes = batchOfCollision(collision, 0);
  for (;;) {
    const result = await client.produce(partition, bytes);
    if (result?.errorCode === 0) return { baseOffset: result.baseOffset, bytes };
    // A broker with an outdated row still rejects writes.
    if (result === null || isRetriableCode(result.errorCode) || result.errorCode === kafkaErrors.POLICY_VIOLATION) {
      continue;
    }
    return { problem: `the first batch of the new producer ${id} gets ${kafkaErrorName(result.errorCode)}` };
  }
}
