import type { BrokerId } from "#base/ids.ts";
import { type ElectionWait, electionWaitOf } from "#contract/election-wait.ts";
import { hasFailed } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { awaitsRestart, mergedWaits } from "#contract/wait-advice.ts";
import {
  type DescribeTopicDetailsRequest,
  type DescribeTopicDetailsResponse,
  describeTopicDetails,
} from "#protocol/apis/32003-describe-topic-details.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";

/*
 * DescribeTopicDetails: 0, at every broker for sizes and waits, at any broker for the rest.
 *
 * Behaviour: omits unknown topics, topics that the client may not describe, and topics of which there is nothing to
 * report: no owner, no damage, no tiering, no awaited broker, and no partition that this broker leads.
 */

function describe(
  request: DescribeTopicDetailsRequest,
  call: Call<DescribeTopicDetailsResponse>,
  { image, replicas, brokerId }: BrokerContext,
): void {
  const rows = request.topic === null ? image.topics() : [image.topicByName(request.topic) ?? []].flat();
  const waitOf = (row: PartitionRow): ElectionWait => {
    // No row says that a log cannot be opened, so each broker can report that only of itself.
    const isOpen = replicas.get(row.topicId, row.partition) !== undefined;
    const isPresent = (id: BrokerId): boolean =>
      image.broker(id)?.isFenced === false && !hasFailed(row, id) && (id !== brokerId || isOpen);
    return electionWaitOf(row, isPresent);
  };
  const topics = rows.flatMap(({ topicId, name, owner, tiering }) => {
    if (!call.sees("DESCRIBE", "TOPIC", name)) return [];
    const damagedPartitions: number[] = [];
    const ledPartitions: { partition: number; sizeBytes: number; remoteBytes: number }[] = [];
    const awaitingStore: number[] = [];
    let minIsr = 1;
    for (const { partition, leader, damaged, minIsr: own, awaitsStore } of image.partitions(topicId)) {
      minIsr = Math.max(minIsr, own);
      if (damaged !== undefined) damagedPartitions.push(partition);
      if (awaitsStore === true && leader >= 0) awaitingStore.push(partition);
      const log = leader === brokerId ? replicas.get(topicId, partition)?.log : undefined;
      if (log === undefined) continue;
      ledPartitions.push({ partition, sizeBytes: log.sizeBytes, remoteBytes: log.remote?.sizeBytes ?? 0 });
    }
    const offline = image.partitions(topicId).filter(({ leader }) => leader < 0);
    const waits = mergedWaits(offline.map(waitOf));
    const isAwaitingRestart = offline.some((row) => awaitsRestart(row, waitOf(row), (id) => image.broker(id)));
    const isTiered = tiering?.isEnabled === true;
    if (owner === undefined && !isTiered && damagedPartitions.length + ledPartitions.length + waits.length === 0)
      return [];
    const hasResource = owner !== undefined && owner.pendingDeletion === undefined;
    const resource = hasResource ? `${owner.namespace}/${owner.name}` : null;
    const waiting = { awaitingStore, waits, isAwaitingRestart };
    return [{ name, owner: resource, minIsr, damagedPartitions, ledPartitions, isTiered, ...waiting }];
  });
  call.answer({ throttleTimeMs: 0, topics });
}

export const describeTopicDetailsHandler = handler(describeTopicDetails, { served: { min: 0, max: 0 } }, describe);
