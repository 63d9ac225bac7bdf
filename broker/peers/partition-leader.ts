import type { BrokerId, TopicId } from "#base/ids.ts";
import type { BrokerContext } from "../context/context.ts";
import type { Asked } from "#protocol/question.ts";

/** How often it is checked that a leader that has not answered still leads. */
const LOOK_MS = 250;

/** A partition's leader. Null while no broker with a session leads it; "gone" when there is no such partition. */
export function leaderOf({ image }: BrokerContext, topic: TopicId, partition: number): BrokerId | null | "gone" {
  if (image.topic(topic) === undefined) return "gone";
  const row = image.partitions(topic)[partition];
  if (row === undefined) return "gone";
  return row.leader >= 0 && image.isAlive(row.leader) ? row.leader : null;
}

/**
 * What a leader answers, or "lost" as soon as another broker leads the partition. A leader that is frozen keeps its
 * connections open and answers nothing: without this check a request would wait for its whole time-out.
 */
export function unlessMoved<T>(
  broker: BrokerContext,
  { topic, partition, leader }: { topic: TopicId; partition: number; leader: BrokerId },
  asking: Promise<Asked<T>>,
): Promise<Asked<T>> {
  if (leader === broker.brokerId) return asking;
  return new Promise((resolve, reject) => {
    const look = (): void => {
      if (leaderOf(broker, topic, partition) === leader) deadline = broker.deadlines.after(LOOK_MS, look);
      else resolve({ kind: "lost" });
    };
    let deadline = broker.deadlines.after(LOOK_MS, look);
    asking.then(resolve, reject).finally(() => deadline.cancel());
  });
}
