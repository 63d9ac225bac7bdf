import type { StoredRecord } from "../../coordination/coordinator-log.ts";
import { MalformedError } from "#protocol/malformed.ts";
import { array, bytes, type Infer, int32, int64, int8, type Shape, string, struct, topicId } from "#protocol/schema.ts";
import { TypedRecords } from "../typed-records.ts";
import { listOf, partitionsOf } from "./assignment.ts";
import type { ConsumerGroupChange, MemberMetadata } from "./group-changes.ts";
import type { CurrentAssignment, HeldPartitions, MemberState } from "./reconciliation-state.ts";

/*
 * Records of groups of KIP-848 in `__consumer_offsets`, as Kafka 4.4 writes them. Source: Kafka's message definitions
 * (ConsumerGroupMetadataValue and so on).
 */

const TYPES = { group: 3, member: 5, target: 6, memberTarget: 7, current: 8, regex: 16 } as const;
type Kind = keyof typeof TYPES;

const topicPartitions = { topicId, partitions: array(int32) };
const heldPartitions = array({ ...topicPartitions, assignmentEpochs: array(int32).nullable().tagged(0) });

const keys = {
  group: { group: string },
  member: { group: string, member: string },
  target: { group: string },
  memberTarget: { group: string, member: string },
  current: { group: string, member: string },
  regex: { group: string, regex: string },
} satisfies Record<Kind, Shape>;

const values = {
  group: { epoch: int32, topicsHash: int64.tagged(0) },
  member: {
    instanceId: string.nullable(),
    rackId: string.nullable(),
    clientId: string,
    clientHost: string,
    topics: array(string),
    topicRegex: string.nullable(),
    rebalanceTimeoutMs: int32,
    assignor: string.nullable(),
    classic: struct({ sessionTimeoutMs: int32, protocols: array({ name: string, metadata: bytes }) })
      .nullable()
      .tagged(0),
  },
  target: { epoch: int32, atMs: int64.tagged(0) },
  memberTarget: { partitions: array(topicPartitions) },
  current: {
    epoch: int32,
    previousEpoch: int32,
    state: int8,
    assigned: heldPartitions,
    pendingRevocation: heldPartitions,
  },
  regex: { topics: array(string), version: int64, atMs: int64 },
} satisfies Record<Kind, Shape>;

const STATES: readonly MemberState[] = ["Stable", "UnrevokedPartitions", "UnreleasedPartitions"];

const records = new TypedRecords({ types: TYPES, keys, values });

/** The record that says a change. @param nowMs  by the wall clock. */
export function consumerGroupRecord(group: string, change: ConsumerGroupChange, nowMs: number): StoredRecord {
  const name = { group, ...("member" in change && { member: change.member }), ...namedRegex(change) };
  return records.record(change.kind, name, valueOf(change, nowMs));
}

const namedRegex = (change: ConsumerGroupChange): object => (change.kind === "regex" ? { regex: change.regex } : {});

/** What a record says. Null: it belongs to a type that Kafka has given up. @throws MalformedError */
export function readConsumerGroupRecord(keyBytes: Uint8Array, valueBytes: Uint8Array): ConsumerGroupChange | null {
  const read = records.read(keyBytes, valueBytes);
  if (read === null) return null;
  const { kind, value: said } = read;
  const name = read.key as { member: string; regex: string };
  switch (kind) {
    case "group":
      return { kind, value: said as Infer<typeof values.group> };
    case "target":
      return { kind, value: { epoch: (said as Infer<typeof values.target>).epoch } };
    case "member":
      return { kind, member: name.member, value: memberOf(said as Infer<typeof values.member>) };
    case "memberTarget":
      return {
        kind,
        member: name.member,
        value: partitionsOf((said as Infer<typeof values.memberTarget>).partitions),
      };
    case "current":
      return { kind, member: name.member, value: currentOf(said as Infer<typeof values.current>) };
    case "regex": {
      const { topics, atMs } = said as Infer<typeof values.regex>;
      return { kind, regex: name.regex, value: { topics, atMs } };
    }
  }
}

function valueOf(change: ConsumerGroupChange, nowMs: number): object | null {
  if (change.value === null) return null;
  switch (change.kind) {
    case "target":
      return { ...change.value, atMs: nowMs };
    case "memberTarget":
      return { partitions: listOf(change.value) };
    case "current": {
      const { state, assigned, pendingRevocation, ...epochs } = change.value;
      const held = { assigned: heldListOf(assigned), pendingRevocation: heldListOf(pendingRevocation) };
      return { ...epochs, state: STATES.indexOf(state), ...held };
    }
    case "regex":
      return { ...change.value, version: 0 };
    case "group":
    case "member":
      return change.value;
  }
}

/** Kafka reads a missing tag as a member of the classic protocol that offers nothing. */
const memberOf = ({ classic, ...member }: Infer<typeof values.member>): MemberMetadata => ({
  ...member,
  classic: classic === null || classic.protocols.length === 0 ? null : classic,
});

function currentOf({ epoch, previousEpoch, state, ...held }: Infer<typeof values.current>): CurrentAssignment {
  const known = STATES[state];
  if (known === undefined) throw new MalformedError(`unknown member state ${state}`);
  const [assigned, pendingRevocation] = [heldOf(held.assigned, epoch), heldOf(held.pendingRevocation, epoch)];
  return { state: known, epoch, previousEpoch, assigned, pendingRevocation };
}

/** Records of earlier versions do not say since when a member has its partitions. */
const heldOf = (list: Infer<{ held: typeof heldPartitions }>["held"], epoch: number): HeldPartitions =>
  new Map(
    list.map(({ topicId: topic, partitions, assignmentEpochs }) => [
      topic,
      new Map(partitions.map((partition, at) => [partition, assignmentEpochs?.[at] ?? epoch])),
    ]),
  );

const heldListOf = (held: HeldPartitions): object[] =>
  [...held].map(([topic, epochs]) => ({
    topicId: topic,
    partitions: [...epochs.keys()],
    assignmentEpochs: [...epochs.values()],
  }));
