import type { ConfigKeyDraft } from "./config-key.ts";

/*
 * Keys of consumer groups (KIP-848) and share groups (KIP-932). A broker's key gives a group's key its value, and two
 * more say how far a single group may go. The keys of classic groups are in config-keys.ts.
 */

const INT_MAX = 2 ** 31 - 1;

/** What a key of groups stands for, with its limits. */
interface Measure {
  /** The group's key: `consumer.session.timeout.ms`. */
  readonly name: string;
  readonly defaultValue: number;
  /** The default limits for a single group. */
  readonly limits: readonly [least: number, most: number];
  /** What the key takes at all. */
  readonly least: number;
  readonly doc: string;
  /** The broker's key for all groups can be changed while brokers run. */
  readonly isDynamic?: true;
  /** What the broker's own three keys take, where that is less than an int. */
  readonly taken?: {
    readonly value: readonly [number, number];
    readonly min: readonly [number, number];
    readonly max: readonly [number, number];
  };
}

const SESSION_TIMEOUT = "How long a member may be silent before the group goes on without it.";
const HEARTBEAT_INTERVAL = "How often the coordinator tells members to send heartbeats.";
const ASSIGNMENT_INTERVAL = "Shortest time between two assignments of a group.";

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
    doc: "How often a record is delivered before the group gives it up.",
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
    doc: "Most records of one partition that members of the group have at a time.",
  },
  {
    name: "share.record.lock.duration.ms",
    defaultValue: 30_000,
    limits: [15_000, 60_000],
    least: 1000,
    taken: { value: [1000, 3_600_000], min: [1000, 30_000], max: [30_000, 3_600_000] },
    doc: "How long a member has a record for itself. Then it is delivered again.",
  },
  {
    name: "share.session.timeout.ms",
    defaultValue: 45_000,
    limits: [45_000, 60_000],
    least: 1,
    doc: SESSION_TIMEOUT,
  },
];

/** The broker's key for all groups: `group.consumer.session.timeout.ms`. */
const brokerKeyOf = (name: string): string => `group.${name}`;

/** The broker's key for the least or the greatest value of a single group: `group.consumer.min.session.timeout.ms`. */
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
  const kind = name.startsWith("share.") ? "share groups" : "consumer groups of KIP-848";
  const ofAll = draft(defaultValue, taken?.value ?? all, `${name} of ${kind} that do not set it. ${doc}`);
  return [
    [brokerKeyOf(name), isDynamic === true ? { ...ofAll, update: "clusterWide" } : ofAll],
    [limitKeyOf(name, "min"), draft(limits[0], taken?.min ?? all, `The least ${name} that a group may set.`)],
    [limitKeyOf(name, "max"), draft(limits[1], taken?.max ?? all, `The greatest ${name} that a group may set.`)],
  ];
}

/** The brokers' keys for groups. */
export const brokerKeysOfGroups: Readonly<Record<string, ConfigKeyDraft>> = {
  ...Object.fromEntries(measures.flatMap(brokerKeysOf)),
  "group.consumer.assignors": {
    type: "list",
    defaultValue: "uniform,range",
    oneOf: ["uniform", "range"],
    doc: "How partitions may be spread over the members of a consumer group. The first counts where members name none.",
  },
  "group.consumer.max.size": {
    type: "int",
    defaultValue: "2147483647",
    least: 1,
    most: INT_MAX,
    doc: "Most members of a consumer group of KIP-848.",
  },
  "group.consumer.migration.policy": {
    type: "string",
    defaultValue: "bidirectional",
    oneOf: ["bidirectional", "upgrade", "downgrade", "disabled"],
    doc:
      "Whether a group with members may change from the classic protocol to that of KIP-848 (upgrade), back " +
      "(downgrade), both ways or not. A group without members always may.",
  },
  "group.coordinator.rebalance.protocols": {
    type: "list",
    defaultValue: "classic,consumer,streams",
    oneOf: ["classic", "consumer", "share", "streams"],
    doc: "Without consumer there are no consumer groups of KIP-848. The other names have no effect.",
  },
  "group.share.max.share.sessions": {
    type: "int",
    defaultValue: "2000",
    least: 1,
    most: INT_MAX,
    doc: "Members of share groups that one broker serves at a time.",
  },
  "group.share.max.size": {
    type: "int",
    defaultValue: "200",
    least: 1,
    most: 1000,
    doc: "Most members of a share group.",
  },
  "share.coordinator.snapshot.update.records.per.snapshot": {
    type: "int",
    defaultValue: "500",
    least: 0,
    most: 500,
    doc: "Changes of a share group's partition that are stored before its whole state is stored again.",
  },
  "share.coordinator.state.topic.min.isr": {
    type: "int",
    defaultValue: "2",
    least: 1,
    most: 32_767,
    doc:
      "min.insync.replicas of __share_group_state when it is created. With fewer than three replicas it is created " +
      "with 1.",
  },
  "share.coordinator.state.topic.num.partitions": {
    type: "int",
    defaultValue: "50",
    least: 1,
    most: 100_000,
    doc: "Partitions of __share_group_state when it is created.",
  },
  "share.coordinator.state.topic.replication.factor": {
    type: "int",
    defaultValue: null,
    least: 1,
    most: 32_767,
    synonyms: ["share.coordinator.state.topic.replication.factor", "offsets.topic.replication.factor"],
    doc:
      "Replicas of __share_group_state when it is created; share groups wait until there are that many brokers. If " +
      "it is not set, as many as __consumer_offsets has.",
  },
  "share.coordinator.state.topic.segment.bytes": {
    type: "int",
    defaultValue: "104857600",
    least: 1024,
    most: INT_MAX,
    doc: "Size of a segment of __share_group_state when it is created; a partition that is larger is rewritten.",
  },
};

/** The keys of single groups. */
export const groupKeys: Readonly<Record<string, ConfigKeyDraft>> = {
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
      "Where a share group begins to read a partition: latest, earliest, or by_duration:PnDTnHnMn.nS, at the first " +
      "record that is not older.",
  },
  "share.isolation.level": {
    type: "string",
    defaultValue: "read_uncommitted",
    oneOf: ["read_committed", "read_uncommitted"],
    doc: "Whether members get only what is committed, or also records of open and aborted transactions.",
  },
  "share.renew.acknowledge.enable": {
    type: "boolean",
    defaultValue: "true",
    doc: "Whether a member may ask for more time with its records.",
  },
};
