import { CLUSTER_NAME } from "#contract/acls.ts";
import {
  type DescribeClusterEventsRequest,
  type DescribeClusterEventsResponse,
  describeClusterEvents,
} from "#protocol/apis/32002-describe-cluster-events.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";

/*
 * DescribeClusterEvents: 0, at any broker, from the events that the controller has sent to it (docs/adr/0046).
 *
 * Behaviour: omits the changes of topics that the client may not describe, and events that concern only such topics.
 * Only a client that may describe the cluster learns that an event is partial, because that reveals its size.
 */

/** A client without a cursor gets only the newest events, so that its first page is quick. */
const FIRST_EVENTS_MAX = 2000;

function describe(
  request: DescribeClusterEventsRequest,
  call: Call<DescribeClusterEventsResponse>,
  { events: history, clusterId }: BrokerContext,
): void {
  const position = { controllerEpoch: request.afterControllerEpoch, atMs: request.afterMs };
  const cursor = request.clusterId === clusterId ? position : null;
  const verdicts = new Map<string, boolean>();
  const isVisible = ({ topic }: { topic: string }): boolean => {
    if (!verdicts.has(topic)) verdicts.set(topic, call.sees("DESCRIBE", "TOPIC", topic));
    return verdicts.get(topic)!;
  };
  const visible = history.after(cursor).flatMap((event) => {
    const changes = event.changes.filter(isVisible);
    if (changes.length === 0 && !event.isClusterWide) return [];
    return [{ ...event, changes, isPartial: event.isPartial && call.sees("DESCRIBE", "CLUSTER", CLUSTER_NAME) }];
  });
  const events = cursor === null ? visible.slice(-FIRST_EVENTS_MAX) : visible;
  call.answer({ throttleTimeMs: 0, clusterId, isRecording: true, events });
}

export const describeClusterEventsHandler = handler(describeClusterEvents, { served: { min: 0, max: 0 } }, describe);
