import { alterShareGroupOffsets } from "#protocol/apis/91-alter-share-group-offsets.ts";
import { describeShareGroupOffsets } from "#protocol/apis/90-describe-share-group-offsets.ts";
import { shareGroupHeartbeat } from "#protocol/apis/76-share-group-heartbeat.ts";

/** What grouped.tar.gz has: a topic with two partitions, and a group of each kind that reads it. */
export const TOPIC = "orders";
export const CONSUMERS = "consumers";
export const SHARERS = "sharers";
/** Of the consumer group. */
export const SETTING = "consumer.session.timeout.ms=50000";

export const SHARE_HEARTBEAT = { api: shareGroupHeartbeat, version: 1 };
export const SHARE_OFFSETS = { api: describeShareGroupOffsets, version: 1 };
export const SHARE_OFFSETS_CHANGE = { api: alterShareGroupOffsets, version: 0 };
