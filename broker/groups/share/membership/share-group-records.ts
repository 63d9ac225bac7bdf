import type { TopicId } from "#base/ids.ts";
import type { StoredRecord } from "../../../coordination/coordinator-log.ts";
import { MalformedError } from "#protocol/malformed.ts";
import { array, type Infer, int32, int64, int8, type Shape, string, topicId } from "#protocol/schema.ts";
import { TypedRecords } from "../../typed-records.ts";
import { listOf, partitionsOf } from "../../consumer/assignment.ts";
import type { KeptPartitions, NamedPartitions, ShareCurrent, ShareGroupChange } from "./share-group-changes.ts";

/*
 * Records of share groups in `__consumer_offsets`, as Kafka 4.4 writes them. Source: Kafka's message definitions
 * (ShareGroupMetadataValue and so on).
 */

const TYPES = { member: 10, group: 11, target: 12, memberTarget: 13, current: 14, kept: 15 } as const;
type Kind = keyof typeof TYPES;

const topicPartitions = { topicId, partitions: array(int32) };
const namedPartitions = array({ topicId, name: string, partitions: array(int32) });

const keys = {
  member: { group: string, member: string },
  group: { group: string },
  target: { group: string },
  memberTarget: { group: string, member: string },
  current: { group: string, member: string },
  kept: { group: string },
} satisfies Record<Kind, Shape>;

const values = {
  member: { rackId: string.nullable(), clientId: string, clientHost: string, topics: array(string) },
  group: { epoch: int32, topicsHash: int64 },
  target: { epoch: int32, atMs: int64.tagged(0) },
  memberTarget: { partitions: array(topicPartitions) },
  current: { epoch: int32, previousEpoch: int32, state: int8, assigned: array(topicPartitions) },
  kept: {
    initializing: namedPartitions,
    initialized: namedPartitions,
    deleting: array({ topicId, name: string }),
  },
} satisfies Record<Kind, Shape>;

/** A member of a share group waits for nobody. */
const STABLE = 0;

const records = new TypedRecords({ types: TYPES, keys, values });

/** The record that says a change. @param nowMs  by the wall clock. */
export function shareGroupRecord(group: string, change: ShareGroupChange, nowMs: number): StoredRecord {
  const name = { group, ...("member" in change && { member: change.member }) };
  return records.record(change.kind, name, valueOf(change, nowMs));
}

/** What a record says. @throws MalformedError */
export function readShareGroupRecord(keyBytes: Uint8Array, valueBytes: Uint8Array): ShareGroupChange {
  const read = records.read(keyBytes, valueBytes);
  if (read === null) throw new MalformedError("not a share group record");
  const { kind, value: said } = read;
  const { member } = read.key as { member: string };
  switch (kind) {
    case "group":
      return { kind, value: said as Infer<typeof values.group> };
    case "target":
      return { kind, value: { epoch: (said as Infer<typeof values.target>).epoch } };
    case "member":
      return { kind, member, value: said as Infer<typeof values.member> };
    case "memberTarget":
      return { kind, member, value: partitionsOf((said as Infer<typeof values.memberTarget>).partitions) };
    case "current":
      return { kind, member, value: currentOf(said as Infer<typeof values.current>) };
    case "kept":
      return { kind, value: keptOf(said as Infer<typeof values.kept>) };
  }
}

function valueOf(change: ShareGroupChange, nowMs: number): object | null {
  if (change.value === null) return null;
  switch (change.kind) {
    case "target":
      return { ...change.value, atMs: nowMs };
    case "memberTarget":
      return { partitions: listOf(change.value) };
    case "current": {
      const { epoch, previousEpoch, assigned } = change.value;
      return { epoch, previousEpoch, state: STABLE, assigned: listOf(assigned) };
    }
    case "kept": {
      const { initializing, initialized, deleting } = change.value;
      return {
        initializing: namedListOf(initializing),
        initialized: namedListOf(initialized),
        deleting: Array.from(deleting, ([id, name]) => ({ topicId: id, name })),
      };
    }
    case "group":
    case "member":
      return change.value;
  }
}

const currentOf = ({ epoch, previousEpoch, assigned }: Infer<typeof values.current>): ShareCurrent => ({
  epoch,
  previousEpoch,
  assigned: partitionsOf(assigned),
});

const keptOf = ({ initializing, initialized, deleting }: Infer<typeof values.kept>): KeptPartitions => ({
  initializing: namedOf(initializing),
  initialized: namedOf(initialized),
  deleting: new Map(deleting.map((topic) => [topic.topicId, topic.name])),
});

const namedOf = (list: Infer<typeof values.kept>["initialized"]): ReadonlyMap<TopicId, NamedPartitions> =>
  new Map(list.map(({ topicId: id, name, partitions }) => [id, { name, partitions: new Set(partitions) }]));

const namedListOf = (topics: ReadonlyMap<TopicId, NamedPartitions>): object[] =>
  Array.from(topics, ([id, { name, partitions }]) => ({ topicId: id, name, partitions: [...partitions] }));
