import type { BrokerId, StorageId } from "#base/ids.ts";
import { addCount } from "#base/maps.ts";
import type { BalancingStatus, MoveCause } from "#contract/balancing.ts";
import type { Reassignment } from "#contract/control.ts";
import type { WaitReason } from "#contract/election-wait.ts";
import type { HealingStatus } from "#contract/healing.ts";
import type {
  BrokerConfigRow,
  BrokerRow,
  DeletionRow,
  MetadataVersion,
  PartitionRow,
  TopicRow,
} from "#contract/rows.ts";
import type { TieringStatus } from "#contract/tiering.ts";
import type { SetAsideSummary } from "#contract/set-aside.ts";
import type { BackupStatuses } from "./backup/backup-status.ts";
import { waitsOf } from "./machine/offline-partitions.ts";
import { allPartitions, brokerRowOf, hasLeader, type State } from "./machine/state.ts";
import { tieringStatusOf } from "./machine/tiering/tiering-status.ts";

/**
 * `starting`: reads and claims the store. `active`: decides. `storeUnreachable`: would. `blocked`: the store is
 * missing, damaged, or older than what brokers were told; a person must say to recover. `recovering`: asks brokers what
 * they were told. `ended`: another controller took over, or it was stopped.
 */
export type ControllerCondition = "starting" | "active" | "storeUnreachable" | "blocked" | "recovering" | "ended";

/** What is wrong with a cluster's metadata store. Until a person says to recover, nothing is decided. */
export interface MetadataProblem {
  /** `lost`: the store, or a part of it, is gone. `rolledBack`: it is there, but brokers were told more. */
  readonly kind: "lost" | "rolledBack";
  /** One line for people. */
  readonly reason: string;
  /** The newest version that a broker has reported, which `recover` must name; null when none has reported yet. */
  readonly newestReported: MetadataVersion | null;
}

/** The part of the status that does not grow with topics and partitions. */
export interface ControllerStanding extends BackupStatuses {
  readonly clusterId: string;
  readonly condition: ControllerCondition;
  /** One line for people; null when all is well. */
  readonly reason: string | null;
  /** Only while `blocked`. */
  readonly problem: MetadataProblem | null;
  readonly version: MetadataVersion;
  /** Elections since this controller took over after which acknowledged records may be gone. */
  readonly uncleanElections: number;
  readonly brokers: readonly RegisteredBroker[];
  /** Settings of running brokers: "" = of all. */
  readonly brokerConfigs: readonly BrokerConfigRow[];
  /** Both are absent while the controller is not active. */
  readonly healing?: HealingStatus;
  readonly balancing?: BalancingStatus;
  /** Automatic moves since this controller became active. */
  readonly startedMoves?: Readonly<Record<MoveCause, number>>;
}

export interface ControllerStatus extends ControllerStanding {
  readonly brokers: readonly BrokerStatus[];
  readonly topics: readonly TopicRow[];
  readonly partitions: readonly PartitionStatus[];
  readonly deletions: readonly DeletionRow[];
  /** Partitions on their way to another assignment, with what their copies still lack. */
  readonly reassignments: readonly Reassignment[];
  /** Absent in a cluster that neither has an object store nor asks for one. */
  readonly tiering?: TieringStatus;
}

interface PartitionStatus extends PartitionRow {
  /** The brokers that the election waits for, and why. Absent while the partition has a leader. */
  readonly waitingFor?: readonly BrokerId[];
  readonly waitReason?: WaitReason;
}

export interface RegisteredBroker extends BrokerRow {
  /** Names the data folder: another one under the same broker id is an empty disk. */
  readonly storageId: StorageId;
  /** Milliseconds since its last sign of life; null without a session. */
  readonly sessionAgeMs: number | null;
  readonly isDraining: boolean;
  readonly node?: string;
  /** Absent: the broker has no set-aside records. */
  readonly setAside?: SetAsideSummary;
  /** The broker has no key of one of its OAuth issuers. */
  readonly lacksOauthKeys?: true;
}

export interface BrokerStatus extends RegisteredBroker {
  /** Partitions that it leads, that are assigned to it, and whose data it has yet to delete. */
  readonly leads: number;
  readonly assigned: number;
  readonly unconfirmed: number;
}

/** What a running controller knows besides its state. */
export interface Runtime extends Pick<ControllerStanding, "condition" | "reason" | "problem" | "uncleanElections"> {
  readonly reassignments: () => readonly Reassignment[];
  readonly healing?: () => HealingStatus | undefined;
  readonly startedMoves?: ControllerStanding["startedMoves"];
  readonly balancing?: () => BalancingStatus | undefined;
  /** Milliseconds since a broker's last sign of life; null without a session. */
  readonly silenceMs: (broker: BrokerId) => number | null;
  readonly lacksOauthKeys: (broker: BrokerId) => boolean;
  readonly unreadable: (row: PartitionRow) => readonly BrokerId[];
  readonly backup: () => BackupStatuses;
}

export function standingOf(state: State, at: Runtime): ControllerStanding {
  const brokers = [...state.brokers.values()].map((record) => ({
    ...brokerRowOf(record),
    storageId: record.storageId,
    sessionAgeMs: at.silenceMs(record.id),
    isDraining: record.isDraining,
    ...(record.node === undefined ? {} : { node: record.node }),
    ...(record.setAside === undefined ? {} : { setAside: record.setAside }),
    ...(at.lacksOauthKeys(record.id) ? { lacksOauthKeys: true as const } : {}),
  }));
  const healing = at.healing?.();
  const balancing = at.balancing?.();
  return {
    clusterId: state.clusterId,
    condition: at.condition,
    reason: at.reason,
    problem: at.problem,
    version: state.version,
    uncleanElections: at.uncleanElections,
    brokers: brokers.sort((a, b) => a.id - b.id),
    brokerConfigs: [...state.brokerConfigs].map(([broker, config]) => ({ broker, config })),
    ...(healing === undefined ? {} : { healing }),
    ...(balancing === undefined ? {} : { balancing }),
    ...(at.startedMoves === undefined ? {} : { startedMoves: { ...at.startedMoves } }),
    ...at.backup(),
  };
}

export function statusOf(state: State, at: Runtime): ControllerStatus {
  const waitOf = waitsOf(state, at.unreadable);
  const leads = new Map<BrokerId, number>();
  const assigned = new Map<BrokerId, number>();
  const unconfirmed = new Map<BrokerId, number>();
  const partitions = [...allPartitions(state)].map(({ row }) => {
    addCount(leads, row.leader, 1);
    for (const broker of row.replicas) addCount(assigned, broker, 1);
    for (const broker of row.removed) addCount(unconfirmed, broker, 1);
    if (hasLeader(row)) return row;
    const { brokers, reason } = waitOf(row);
    return { ...row, waitingFor: brokers, waitReason: reason };
  });
  const standing = standingOf(state, at);
  const tiering = tieringStatusOf(state);
  return {
    ...standing,
    brokers: standing.brokers.map((broker) => ({
      ...broker,
      leads: leads.get(broker.id) ?? 0,
      assigned: assigned.get(broker.id) ?? 0,
      unconfirmed: unconfirmed.get(broker.id) ?? 0,
    })),
    topics: [...state.topics.values()],
    partitions,
    deletions: [...state.deletions.values()],
    reassignments: at.reassignments(),
    ...(tiering === null ? {} : { tiering }),
  };
}
