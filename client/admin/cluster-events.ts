import type { ClusterEvent, EventPosition } from "#contract/cluster-events.ts";
import { describeClusterEvents } from "#protocol/apis/32002-describe-cluster-events.ts";
import { describeTopicDetails } from "#protocol/apis/32003-describe-topic-details.ts";
import type { Infer } from "#protocol/schema.ts";
import type { Connection } from "../network/connection.ts";

/*
 * Tidemark's own Kafka APIs for the console, which Apache Kafka does not support. Each function sends
 * one request on the given connection (`KafkaClient.connection` or `anyConnection`), and rejects if the connection
 * fails. Responses cover only the topics that the principal may describe. `timelineOf` in timeline.ts words events.
 */

/** Valid at every broker. */
export interface EventCursor extends EventPosition {
  readonly clusterId: string;
}

interface EventPage {
  /** Oldest first. */
  readonly events: readonly ClusterEvent[];
  /** For the next request. */
  readonly cursor: EventCursor | null;
}

/**
 * The events after the cursor, or with null the newest 2,000. The broker responds immediately.
 * @returns null if the broker does not support events.
 */
export async function clusterEvents(connection: Connection, after: EventCursor | null): Promise<EventPage | null> {
  if (!connection.supports(describeClusterEvents)) return null;
  const { clusterId, events } = await connection.send(describeClusterEvents, {
    clusterId: after?.clusterId ?? null,
    afterControllerEpoch: after?.controllerEpoch ?? -1,
    afterMs: after?.atMs ?? -1,
  });
  const last = events.at(-1);
  const cursor = last === undefined ? after : { clusterId, controllerEpoch: last.controllerEpoch, atMs: last.atMs };
  return { events: events as ClusterEvent[], cursor };
}

/** Equal on all brokers, except `ledPartitions`: a topic's size is the sum over the responses of all brokers. */
export type TopicDetails = Infer<typeof describeTopicDetails.response>["topics"][number];

/**
 * The details of one topic, or with null of all. A topic of which there is nothing to report is omitted.
 * @returns null if the broker does not support the request.
 */
export async function topicDetails(connection: Connection, topic: string | null): Promise<TopicDetails[] | null> {
  if (!connection.supports(describeTopicDetails)) return null;
  return (await connection.send(describeTopicDetails, { topic })).topics;
}
