import type { BrokerId } from "#base/ids.ts";
import { partitionDamageOf } from "#contract/partition-damage.ts";
import { skipAdviceOf } from "#contract/skip-advice.ts";
import {
  type DescribeDamageRequest,
  type DescribeDamageResponse,
  describeDamage,
} from "#protocol/apis/32000-describe-damage.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";

/*
 * DescribeDamage: 0, at any broker, from its copy of the metadata.
 *
 * Behaviour: omits intact partitions, unknown topics, and topics that the client may not describe.
 */

function describe(request: DescribeDamageRequest, call: Call<DescribeDamageResponse>, { image }: BrokerContext): void {
  const topics = request.topic === null ? image.topics() : [image.topicByName(request.topic) ?? []].flat();
  const isUp = (id: BrokerId): boolean => image.broker(id)?.isFenced === false;
  const partitions = topics.flatMap(({ topicId, name: topic }) => {
    const rows = image.partitions(topicId).filter(({ damaged }) => damaged !== undefined);
    if (rows.length === 0 || !call.sees("DESCRIBE", "TOPIC", topic)) return [];
    return rows.map((row) => ({
      topic,
      partition: row.partition,
      ...partitionDamageOf(row)!,
      ...skipAdviceOf(row, isUp),
    }));
  });
  call.answer({ throttleTimeMs: 0, partitions });
}

export const describeDamageHandler = handler(describeDamage, { served: { min: 0, max: 0 } }, describe);
