import type { StoredRecord } from "../../coordination/coordinator-log.ts";
import { consumerGroupRecord, readConsumerGroupRecord } from "../../groups/consumer/consumer-group-records.ts";
import { groupKindOf, groupRecord, readClassicGroup } from "../../groups/group-records.ts";
import { readShareGroupRecord, shareGroupRecord } from "../../groups/share/membership/share-group-records.ts";
import type { StoredGroups } from "../../groups/stored-groups.ts";

interface GroupRecords {
  readonly group: string;
  /** The last record of each key; no tombstones. */
  readonly records: readonly StoredRecord[];
  readonly nowMs: number;
}

/**
 * The records that remove the members of every group. New members would otherwise wait for the session timeouts of the
 * source's members, and a surviving member could commit offsets that are ahead of the restored records.
 */
export function emptyingRecords(stored: StoredGroups, nowMs: number): StoredRecord[] {
  const emptying: StoredRecord[] = [];
  for (const [group, { lastKey, all }] of stored.groups) {
    const kind = lastKey === null ? null : groupKindOf(lastKey);
    if (kind === null) continue;
    const records = all.filter(({ key }) => groupKindOf(key) === kind);
    stored.tolerate(() => {
      for (const record of EMPTYING[kind]({ group, records, nowMs })) emptying.push(record);
    });
  }
  return emptying;
}

const EMPTYING = { classic: ofClassicGroup, consumer: ofConsumerGroup, share: ofShareGroup };

function ofClassicGroup({ group, records, nowMs }: GroupRecords): StoredRecord[] {
  return records.flatMap(({ value }) => {
    const { protocolType, generation, members } = readClassicGroup(value!);
    const empty = { protocol: null, leader: null, currentStateTimestamp: nowMs, members: [] };
    return members.length === 0 ? [] : [groupRecord(group, { protocolType, generation: generation + 1, ...empty })];
  });
}

function ofConsumerGroup({ group, records, nowMs }: GroupRecords): StoredRecord[] {
  const changes = records.map(({ key, value }) => readConsumerGroupRecord(key, value!));
  const removals = tombstones(records, changes);
  const value = changes.find((change) => change?.kind === "group")?.value;
  if (removals.length === 0 || value === undefined) return removals;
  return [...removals, consumerGroupRecord(group, { kind: "group", value: withNextEpoch(value) }, nowMs)];
}

function ofShareGroup({ group, records, nowMs }: GroupRecords): StoredRecord[] {
  const changes = records.map(({ key, value }) => readShareGroupRecord(key, value!));
  const removals = tombstones(records, changes);
  const value = changes.find((change) => change.kind === "group")?.value;
  if (removals.length === 0 || value === undefined) return removals;
  return [...removals, shareGroupRecord(group, { kind: "group", value: withNextEpoch(value) }, nowMs)];
}

/** For the records of members, and of the regular expressions that they subscribed to. */
const tombstones = (records: readonly StoredRecord[], changes: readonly (object | null)[]): StoredRecord[] =>
  records.flatMap(({ key }, at) => {
    const change = changes[at] ?? {};
    return "member" in change || "regex" in change ? [{ key, value: null }] : [];
  });

const withNextEpoch = <Value extends { readonly epoch: number }>(value: Value): Value => ({
  ...value,
  epoch: value.epoch + 1,
});
