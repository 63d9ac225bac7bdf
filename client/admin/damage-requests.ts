import type { PartitionDamage } from "#contract/partition-damage.ts";
import type { SkipAdvice } from "#contract/skip-advice.ts";
import type { Api } from "#protocol/api.ts";
import { describeDamage } from "#protocol/apis/32000-describe-damage.ts";
import type { Infer, Shape } from "#protocol/schema.ts";
import type { AdminClient } from "./admin-client.ts";
import { ChangeRequest } from "./change-request.ts";
import type { RequestBody, RequestFields } from "../messages.ts";
import type { TopicPartition } from "../topic-partition.ts";

/* Tidemark's own Kafka APIs, which Apache Kafka does not support. */

export const sendIfSupported = <Q extends Shape, S extends Shape>(
  client: AdminClient,
  api: Api<Q, S>,
  body: RequestBody<Q>,
): Promise<Infer<S> | null> =>
  client.call((kafka) =>
    kafka.withRetries(async () => {
      const connection = await kafka.anyConnection();
      return connection.supports(api) ? connection.send(api, body) : null;
    }),
  );

/** Like `sendIfSupported`. If a retry is rejected, its error message says that an earlier attempt may be the cause. */
export async function sendChangeIfSupported<Q extends Shape, S extends Shape>(
  client: AdminClient,
  api: Api<Q, S>,
  fields: RequestFields<Q> & { readonly validateOnly: boolean },
): Promise<Infer<S> | null> {
  const change = new ChangeRequest<Q>(fields);
  const response = await sendIfSupported(client, api, change.body);
  if (response === null || fields.validateOnly) return response;
  const { errorMessage } = response as { errorMessage?: string | null };
  return errorMessage ? { ...response, errorMessage: change.qualified(errorMessage) } : response;
}

/** The damaged partitions of one topic, or of all. None if the broker does not support the request. */
export async function damagedPartitions(
  client: AdminClient,
  topic: string | null,
): Promise<(TopicPartition & PartitionDamage & SkipAdvice)[]> {
  const response = await sendIfSupported(client, describeDamage, { topic });
  const partitions = response?.partitions.map((one) => ({ ...one, skippable: one.skippable ?? one.noIntactCopy }));
  return (partitions ?? []) as (TopicPartition & PartitionDamage & SkipAdvice)[];
}
