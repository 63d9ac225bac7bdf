import type { BrokerId, StorageId } from "../base/ids.ts";
import type { BackupStatus } from "./backup.ts";
import type { BalancingStatus, MoveCause } from "./balancing.ts";
import type { Reassignment } from "./admin-calls.ts";
import type { DemotionProgress, Suspect } from "./demotion.ts";
import type { WaitReason } from "./election-wait.ts";
import type { HealingStatus } from "./healing.ts";
import type { WaitingDeadLetters } from "./dead-letters.ts";
import type { MirrorLagSummary } from "./mirror-lag.ts";
import type { ReportFigures } from "./mirror-report.ts";
import type { RestoreStatus } from "./restore.ts";
import type { BrokerConfigRow, BrokerRow, DeletionRow, MetadataVersion, PartitionRow, TopicRow } from "./rows.ts";
import type { StalledMoves } from "./stalled-moves.ts";
import type { ThrottleStatus } from "./throttles.ts";
import type { TieringStatus } from "./tiering.ts";
import type { SetAsideSummary } from "./set-aside.ts";
import type { ReplacementDrain } from "./drain.ts";

export interface BackupStatuses {
  /** Absent while backup is off. */
  readonly backup?: BackupStatus;
  /** Absent in a cluster that no restore concerns. */
  readonly restore?: RestoreStatus;
  /** Backup was turned off. The restore points of this generation no longer expire. */
  readonly disabledBackup?: { readonly generation: string };
}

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
  /** Leaders that were chosen without grounds since this controller took over. Absent: none. */
  readonly rejectedElections?: number;
  readonly brokers: readonly RegisteredBroker[];
  /** Settings of running brokers: "" = of all. */
  readonly brokerConfigs: readonly BrokerConfigRow[];
  /** Both are absent while the controller is not active. */
  readonly healing?: HealingStatus;
  readonly balancing?: BalancingStatus;
  /** Substitutes are about to move back, or their return has not been planned yet. */
  readonly hasPendingReturns?: true;
  /** The throttle keys that are delaying replicas. Absent: none. */
  readonly throttles?: readonly ThrottleStatus[];
  /** The reassignments and drains that cannot progress. Absent: none. */
  readonly stalledMoves?: readonly StalledMoves[];
  /** The brokers that delay commits, but are not demoted. Absent: none. */
  readonly suspects?: readonly Suspect[];
  /** Absent: no running broker is demoted. */
  readonly demotionProgress?: readonly DemotionProgress[];
  /** Absent: no mirror process has reported. */
  readonly mirrorReport?: ReportFigures;
  /** Automatic moves since this controller became active. */
  readonly startedMoves?: Readonly<Record<MoveCause, number>>;
}

/** The response to GET /v1/status: tens of megabytes in a large cluster. */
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

export interface PartitionStatus extends PartitionRow {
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
  readonly replacement?: ReplacementDrain;
  readonly node?: string;
  /** Absent: the broker has no set-aside records. */
  readonly setAside?: SetAsideSummary;
  /** The broker has no key of one of its OAuth issuers. */
  readonly lacksOauthKeys?: true;
  /** Absent: the broker leads no mirrored partition, or has no session. */
  readonly mirrorLag?: MirrorLagSummary;
  /** Absent: no record waits for its dead letter, or the broker has no session. */
  readonly waitingDeadLetters?: readonly WaitingDeadLetters[];
}

export interface BrokerStatus extends RegisteredBroker {
  /** Partitions that it leads, that are assigned to it, and whose data it has yet to delete. */
  readonly leads: number;
  readonly assigned: number;
  readonly unconfirmed: number;
}
