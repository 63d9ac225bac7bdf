import type { ConfigKeyDraft, ConfigKeyDrafts } from "../config-key.ts";
import { INT_MAX } from "./constants.ts";

/*
 * Keys of consumer groups (KIP-848) and share groups (KIP-932). A broker key sets the default of a group key, and two
 * more set its minimum and maximum. The keys of classic groups are in classic-group-keys.ts.
 */

/** A numeric group setting and its limits. */
interface Measure {
  /** The group key, such as `consumer.session.timeout.ms`. */
  readonly name: string;
  readonly defaultValue: number;
  /** The default limits for a single group. */
  readonly limits: readonly [least: number, most: number];
  /** The lowest valid value, whatever the limits. */
  readonly least: number;
  readonly doc: string;
  /** The broker key for all groups can be changed while brokers run. */
  readonly isDynamic?: true;
  /** The valid values of the three broker keys, if narrower than an int. */
  readonly taken?: {
    readonly value: readonly [number, number];
    readonly min: readonly [number, number];
    readonly max: readonly [number, number];
  };
}

const SESSION_TIMEOUT = "How long the coordinator waits for a member's heartbeat before it removes the member.";
const HEARTBEAT_INTERVAL = "Heartbeat interval that the coordinator gives to members.";
const ASSIGNMENT_INTERVAL = "Minimum time between two computations of a group's partition assignment.";

const measures: readonly Measure[] = [
  {
    name: "consumer.assignment.interval.ms",
    defaultValue: 1000,
    limits: [0, 15_000],
    least: 0,
    doc: ASSIGNMENT_INTERVAL,
    isDynamic: true,
  },
  {
    name: "consumer.heartbeat.interval.ms",
    defaultValue: 5000,
    limits: [5000, 15_000],
    least: 1,
    doc: HEARTBEAT_INTERVAL,
  },
  {
    name: "consumer.session.timeout.ms",
    defaultValue: 45_000,
    limits: [45_000, 60_000],
    least: 1,
    doc: SESSION_TIMEOUT,
  },
  {
    name: "share.assignment.interval.ms",
    defaultValue: 1000,
    limits: [0, 15_000],
    least: 0,
    doc: ASSIGNMENT_INTERVAL,
    isDynamic: true,
  },
  {
    name: "share.delivery.count.limit",
    defaultValue: 5,
    limits: [2, 10],
    least: 2,
    taken: { value: [2, 10], min: [2, 5], max: [5, 25] },
    doc: "Maximum delivery attempts of a record before it is archived.",
  },
  {
    name: "share.heartbeat.interval.ms",
    defaultValue: 5000,
    limits: [5000, 15_000],
    least: 1,
    doc: HEARTBEAT_INTERVAL,
  },
  {
    name: "share.partition.max.record.locks",
    defaultValue: 2000,
    limits: [100, 4000],
    least: 100,
    taken: { value: [100, 10_000], min: [100, 2000], max: [2000, 10_000] },
    doc: "Maximum number of in-flight records of one partition in the group.",
  },
  {
    name: "share.record.lock.duration.ms",
    defaultValue: 30_000,
    limits: [15_000, 60_000],
    least: 1000,
    taken: { value: [1000, 3_600_000], min: [1000, 30_000], max: [30_000, 3_600_000] },
    doc: "How long a member holds the lock on an acquired record. The record is then redelivered.",
  },
  {
    name: "share.session.timeout.ms",
    defaultValue: 45_000,
    limits: [45_000, 60_000],
    least: 1,
    doc: SESSION_TIMEOUT,
  },
];

/** The broker key for all groups: `group.consumer.session.timeout.ms`. */
const brokerKeyOf = (name: string): string => `group.${name}`;

/** The broker key for a group's minimum or maximum: `group.consumer.min.session.timeout.ms`. */
export const limitKeyOf = (name: string, limit: "min" | "max"): string =>
  name.replace(/^(\w+)\./, `group.$1.${limit}.`);

function brokerKeysOf({
  name,
  defaultValue,
  limits,
  least,
  taken,
  doc,
  isDynamic,
}: Measure): [string, ConfigKeyDraft][] {
  const all = [least, INT_MAX] as const;
  const draft = (value: number, [from, to]: readonly [number, number], text: string): ConfigKeyDraft => ({
    type: "int",
    defaultValue: String(value),
    least: from,
    most: to,
    doc: text,
  });
  const kind = name.startsWith("share.") ? "share groups" : "consumer-protocol groups";
  const ofAll = draft(defaultValue, taken?.value ?? all, `Default ${name} for ${kind}. ${doc}`);
  return [
    [brokerKeyOf(name), isDynamic === true ? { ...ofAll, update: "clusterWide" } : ofAll],
    [limitKeyOf(name, "min"), draft(limits[0], taken?.min ?? all, `Minimum ${name} that a group may set.`)],
    [limitKeyOf(name, "max"), draft(limits[1], taken?.max ?? all, `Maximum ${name} that a group may set.`)],
  ];
}

/** The broker keys for groups. */
export const brokerKeysOfGroups: ConfigKeyDrafts = {
  ...Object.fromEntries(measures.flatMap(brokerKeysOf)),
  "group.consumer.assignors": {
    type: "list",
    defaultValue: "uniform,range",
    oneOf: ["uniform", "range"],
    doc: "Server-side assignors for consumer groups. The first is used if the members request none.",
  },
  "group.consumer.max.size": {
    type: "int",
    defaultValue: "2147483647",
    least: 1,
    most: INT_MAX,
    doc: "Maximum number of members in a group with the consumer protocol.",
  },
  "group.consumer.migration.policy": {
    type: "string",
    defaultValue: "bidirectional",
    oneOf: ["bidirectional", "upgrade", "downgrade", "disabled"],
    doc:
      "Whether a group with members may migrate from the classic to the consumer protocol (upgrade), back " +
      "(downgrade), in both directions, or not at all. An empty group can always migrate.",
  },
  "group.coordinator.rebalance.protocols": {
    type: "list",
    defaultValue: "classic,consumer,streams",
    oneOf: ["classic", "consumer", "share", "streams"],
    doc: "The consumer group protocol (KIP-848) is enabled only if the list has consumer. Other values have no effect.",
  },
  "group.share.max.share.sessions": {
    type: "int",
    defaultValue: "2000",
    least: 1,
    most: INT_MAX,
    doc: "Maximum number of share sessions, one per member, on one broker.",
  },
  "group.share.max.size": {
    type: "int",
    defaultValue: "200",
    least: 1,
    most: 1000,
    doc: "Maximum number of members in a share group.",
  },
  "share.coordinator.snapshot.update.records.per.snapshot": {
    type: "int",
    defaultValue: "500",
    least: 0,
    most: 500,
    doc: "Number of updates to a share partition's state between two snapshots.",
  },
  "share.coordinator.state.topic.min.isr": {
    type: "int",
    defaultValue: "2",
    least: 1,
    most: 32_767,
    doc: "min.insync.replicas of __share_group_state at its creation or growth; 1 below three replicas.",
  },
  "share.coordinator.state.topic.num.partitions": {
    type: "int",
    defaultValue: "50",
    least: 1,
    most: 100_000,
    doc: "Number of partitions of __share_group_state at its creation.",
  },
  "share.coordinator.state.topic.replication.factor": {
    type: "int",
    defaultValue: null,
    least: 1,
    most: 32_767,
    synonyms: ["share.coordinator.state.topic.replication.factor", "offsets.topic.replication.factor"],
    doc:
      "Replication factor of __share_group_state at its creation and when a broker is added; share groups wait " +
      "until there are that many brokers. Defaults to the replication factor of __consumer_offsets.",
  },
  "share.coordinator.state.topic.segment.bytes": {
    type: "int",
    defaultValue: "104857600",
    least: 1024,
    most: INT_MAX,
    doc: "Segment size of __share_group_state at its creation; a partition that grows larger is rewritten.",
  },
};

/** The keys of individual groups. */
export const groupKeys: ConfigKeyDrafts = {
  ...Object.fromEntries(
    measures.map(({ name, defaultValue, least, doc }): [string, ConfigKeyDraft] => [
      name,
      { type: "int", defaultValue: String(defaultValue), least, most: INT_MAX, synonyms: [brokerKeyOf(name)], doc },
    ]),
  ),
  "share.auto.offset.reset": {
    type: "string",
    defaultValue: "latest",
    isOffsetReset: true,
    doc:
      "Where a share group starts reading a partition: latest, earliest, or by_duration:PnDTnHnMn.nS (the first " +
      "record that is not older than the duration).",
  },
  "share.isolation.level": {
    type: "string",
    defaultValue: "read_uncommitted",
    oneOf: ["read_committed", "read_uncommitted"],
    doc: "Whether members receive only committed records, or also records of open and aborted transactions.",
  },
  "share.renew.acknowledge.enable": {
    type: "boolean",
    defaultValue: "true",
    doc: "Whether a member may renew the locks on its acquired records.",
  },
};
