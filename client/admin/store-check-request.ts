import { ALL_PARTITIONS, skipStoreCheck } from "#protocol/apis/32004-skip-store-check.ts";
import type { AdminClient } from "./admin-client.ts";
import { sendIfSupported } from "./damage-requests.ts";

const TIMEOUT_MS = 15_000;

interface SkipResponse {
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly partitions: readonly number[];
}

/** Without `partition`, for all waiting partitions of the topic. Null if the broker does not support the request. */
export const requestStoreCheckSkip = (
  client: AdminClient,
  {
    topic,
    partition = ALL_PARTITIONS,
    validateOnly,
  }: { topic: string; partition: number | undefined; validateOnly: boolean },
): Promise<SkipResponse | null> =>
  sendIfSupported(client, skipStoreCheck, { topic, partition, validateOnly, timeoutMs: TIMEOUT_MS });
