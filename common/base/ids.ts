import { assert } from "./assert.ts";

declare const brand: unique symbol;
type Brand<T, Name extends string> = T & { readonly [brand]: Name };

/**
 * The position of a record in a partition: 0 … 2^53−1, which lasts 285 years at a million records a second. A BigInt
 * would make the search in an index 5 to 20 times as slow (docs/adr/0001).
 */
export type Offset = Brand<number, "Offset">;
/** Grows by 1 at every election of a partition. Leader epoch and offset together name one record for ever. −1: none. */
export type LeaderEpoch = Brand<number, "LeaderEpoch">;
/** Grows by 1 at every change of a partition's row. */
export type PartitionEpoch = Brand<number, "PartitionEpoch">;
/** The controller gives a broker process one at each registration. A greater one is newer, in the whole cluster. */
export type BrokerEpoch = Brand<number, "BrokerEpoch">;
/** Grows by 1 when another controller takes over. */
export type ControllerEpoch = Brand<number, "ControllerEpoch">;
/** A broker's number, ≥ 0. It stays the same over restarts. −1: no broker. */
export type BrokerId = Brand<number, "BrokerId">;
/** The number of a partition within its topic, ≥ 0. */
export type PartitionIndex = Brand<number, "PartitionIndex">;
/** Milliseconds since 1970, UTC. −1: none. */
export type TimestampMs = Brand<number, "TimestampMs">;
/** A topic's id: 32 lower-case hexadecimal digits (a UUID without hyphens). A re-created topic has a new one. */
export type TopicId = Brand<string, "TopicId">;
/** Names one process of a broker. Each process makes a random one when it starts. */
export type Incarnation = Brand<string, "Incarnation">;
/** Names one data folder. A broker writes a random one into a new folder. */
export type StorageId = Brand<string, "StorageId">;

const whole = (value: number, least: number, what: string): number => {
  assert(Number.isSafeInteger(value) && value >= least, `${what} ${value} is an integer ≥ ${least}`);
  return value;
};

export const offset = (value: number): Offset => whole(value, 0, "offset") as Offset;
export const leaderEpoch = (value: number): LeaderEpoch => whole(value, -1, "leader epoch") as LeaderEpoch;
export const partitionEpoch = (value: number): PartitionEpoch => whole(value, 0, "partition epoch") as PartitionEpoch;
export const brokerEpoch = (value: number): BrokerEpoch => whole(value, -1, "broker epoch") as BrokerEpoch;
export const controllerEpoch = (value: number): ControllerEpoch =>
  whole(value, 0, "controller epoch") as ControllerEpoch;
export const brokerId = (value: number): BrokerId => whole(value, -1, "broker id") as BrokerId;
export const partitionIndex = (value: number): PartitionIndex => whole(value, 0, "partition") as PartitionIndex;

export function topicId(value: string): TopicId {
  assert(/^[0-9a-f]{32}$/.test(value), `topic id ${value} is 32 hexadecimal digits`);
  return value as TopicId;
}

/** The offset `count` records after `from`. */
export const plusRecords = (from: Offset, count: number): Offset => (from + count) as Offset;
export const lowerOffset = (a: Offset, b: Offset): Offset => (a < b ? a : b);
export const higherOffset = (a: Offset, b: Offset): Offset => (a > b ? a : b);

/** Names a partition in a map. */
export const partitionKey = (name: { readonly topicId: TopicId; readonly partition: PartitionIndex }): string =>
  `${name.topicId}/${name.partition}`;

export const FIRST_OFFSET = 0 as Offset;
export const NO_OFFSET = -1 as Offset;
export const NO_BROKER = -1 as BrokerId;
export const NO_EPOCH = -1 as LeaderEpoch;
/** Stands for "no topic id" in the Kafka protocol. */
export const NO_TOPIC_ID = "00000000000000000000000000000000" as TopicId;
