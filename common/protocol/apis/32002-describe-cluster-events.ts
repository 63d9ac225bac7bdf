import { defineApi } from "../api.ts";
import type { Draft, Infer } from "../schema.ts";
import { array, boolean, int32, int64, string } from "../schema.ts";

/*
 * DescribeClusterEvents: lists recent changes of brokers, topics and partitions with their causes. Tidemark's own API;
 * Kafka has none like it.
 */

const request = {
  /** The next two fields apply only if this is the broker's cluster. Null asks for the newest events. */
  clusterId: string.nullable(),
  /** The position of the last event that the client has. */
  afterControllerEpoch: int32,
  afterMs: int64,
};

const response = {
  throttleTimeMs: int32,
  clusterId: string,
  /** Always true. Clients of 0.7.0 ignore the events otherwise. */
  isRecording: boolean,
  /** Oldest first. The fields are those of `ClusterEvent` in common/contract/cluster-events.ts. */
  events: array({
    controllerEpoch: int32,
    atMs: int64,
    cause: string,
    brokers: array(int32),
    isClusterWide: boolean,
    isPartial: boolean,
    changes: array({ topic: string, effect: string, partitions: array(int32) }),
  }),
};

export type DescribeClusterEventsRequest = Infer<typeof request>;
export type DescribeClusterEventsResponse = Draft<typeof response>;

export const describeClusterEvents = defineApi({
  key: 32_002,
  name: "DescribeClusterEvents",
  versions: { min: 0, max: 0 },
  flexibleFrom: 0,
  request,
  response,
});
