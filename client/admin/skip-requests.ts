import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import type { OffsetRanges } from "#base/offset-ranges.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { skipDamaged } from "#protocol/apis/32001-skip-damaged.ts";
import { ALL_PARTITIONS, skipStoreCheck } from "#protocol/apis/32004-skip-store-check.ts";
import { denialText } from "../errors.ts";
import type { TopicPartition } from "../topic-partition.ts";
import { ADMIN_TIMEOUT_MS, type AdminClient } from "./admin-client.ts";
import { sendChangeIfSupported } from "./damage-requests.ts";

/** Returns the offsets that no replica can read. @throws TidemarkError */
export async function requestSkip(
  client: AdminClient,
  { topic, partition }: TopicPartition,
  options: { validateOnly: boolean; declaredLost: readonly number[] },
): Promise<OffsetRanges> {
  const request = { topic, partition, ...options, timeoutMs: ADMIN_TIMEOUT_MS };
  const response = await sendChangeIfSupported(client, skipDamaged, request);
  if (response !== null) return checked(response, `${topic}-${partition}`).ranges;
  throw new TidemarkError("REFUSED", "the broker does not support skipping damaged offsets; upgrade all brokers");
}

/** Returns the waiting partitions; without `partition`, all of the topic. @throws TidemarkError */
export async function requestStoreCheckSkip(
  client: AdminClient,
  { topic, partition, validateOnly }: { topic: string; partition: number | undefined; validateOnly: boolean },
): Promise<readonly number[]> {
  const request = { topic, partition: partition ?? ALL_PARTITIONS, validateOnly, timeoutMs: ADMIN_TIMEOUT_MS };
  const response = await sendChangeIfSupported(client, skipStoreCheck, request);
  if (response !== null) return checked(response, partition === undefined ? topic : `${topic}-${partition}`).partitions;
  throw new TidemarkError("REFUSED", "the broker does not support skipping the object store check");
}

function checked<Response extends Outcome>(response: Response, subject: string): Response {
  const { errorCode, errorMessage } = response;
  if (errorCode === kafkaErrors.NONE) return response;
  const isDenied = errorCode === kafkaErrors.CLUSTER_AUTHORIZATION_FAILED;
  const why = isDenied ? denialText("CLUSTER_AUTHORIZATION_FAILED") : (errorMessage ?? `error code ${errorCode}`);
  throw new TidemarkError("REFUSED", `${subject}: ${why}`);
}
