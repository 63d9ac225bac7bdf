import type { BrokerId } from "#base/ids.ts";
import { addCount } from "#base/maps.ts";
import type { BalancingStatus } from "#contract/balancing.ts";
import type { Reassignment } from "#contract/admin-calls.ts";
import type { BackupStatuses, ControllerStanding, ControllerStatus } from "#contract/controller-status.ts";
import type { HealingStatus } from "#contract/healing.ts";
import type { WaitingDeadLetters } from "#contract/dead-letters.ts";
import type { Loads } from "#contract/load.ts";
import type { MirrorLagSummary } from "#contract/mirror-lag.ts";
import { withShownFailure } from "#contract/mirror.ts";
import { removedBrokersOf } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ThrottleStatus } from "#contract/throttles.ts";
import { waitsOf } from "./machine/offline-partitions.ts";
import { allPartitions, brokerRowOf, hasLeader, type State } from "./machine/state.ts";
import { tieringStatusOf } from "./machine/tiering/tiering-status.ts";
import type { MirrorReports } from "./mirror-reports.ts";
import type { StallMonitor } from "./moves/stall-monitor.ts";

/** What a running controller knows besides its state. */
export interface Runtime extends Pick<ControllerStanding, "condition" | "reason" | "problem" | "uncleanElections"> {
  readonly rejectedElections?: number;
  readonly reassignments: () => readonly Reassignment[];
  readonly throttles?: () => readonly ThrottleStatus[];
  readonly stallMonitor?: Pick<StallMonitor, "stalls" | "stallsOf"> | undefined;
  readonly healing?: () => HealingStatus | undefined;
  readonly hasPendingReturns?: () => boolean;
  readonly suspects?: ControllerStanding["suspects"];
  readonly demotionProgress?: () => ControllerStanding["demotionProgress"];
  readonly startedMoves?: ControllerStanding["startedMoves"];
  readonly partitionBytes?: (row: PartitionRow) => number | undefined;
  readonly tenantThrottleMs?: () => ReadonlyMap<string, number> | undefined;
  readonly loads?: Pick<Loads, "partition"> | undefined;
  readonly balancing?: () => BalancingStatus | undefined;
  /** Milliseconds since a broker's last sign of life; null without a session. */
  readonly silenceMs: (broker: BrokerId) => number | null;
  readonly lacksOauthKeys: (broker: BrokerId) => boolean;
  readonly mirrorLag?: (broker: BrokerId) => MirrorLagSummary | undefined;
  readonly waitingDeadLetters?: (broker: BrokerId) => readonly WaitingDeadLetters[] | undefined;
  readonly mirrorReports?: Pick<MirrorReports, "describe" | "figures"> | undefined;
  readonly unreadable: (row: PartitionRow) => readonly BrokerId[];
  readonly backup: () => BackupStatuses;
}

const mirrorLagField = (mirrorLag: MirrorLagSummary | undefined): { mirrorLag?: MirrorLagSummary } =>
  mirrorLag === undefined ? {} : { mirrorLag };

export function standingOf(state: State, at: Runtime): ControllerStanding {
  const brokers = [...state.brokers.values()].map((record) => ({
    ...brokerRowOf(record),
    storageId: record.storageId,
    sessionAgeMs: at.silenceMs(record.id),
    isDraining: record.isDraining,
    ...(record.replacement && { replacement: record.replacement }),
    ...(record.setAside === undefined ? {} : { setAside: record.setAside }),
    ...(at.lacksOauthKeys(record.id) ? { lacksOauthKeys: true as const } : {}),
    ...mirrorLagField(at.mirrorLag?.(record.id)),
    ...(at.waitingDeadLetters?.(record.id) && { waitingDeadLetters: at.waitingDeadLetters(record.id)! }),
  }));
  const { rejectedElections = 0 } = at;
  const throttles = at.throttles?.() ?? [];
  const stalledMoves = at.stallMonitor?.stalls ?? [];
  const suspects = at.suspects ?? [];
  const demotionProgress = at.demotionProgress?.() ?? [];
  const mirrorReport = at.mirrorReports?.figures();
  const healing = at.healing?.();
  const balancing = at.balancing?.();
  return {
    clusterId: state.clusterId,
    condition: at.condition,
    reason: at.reason,
    problem: at.problem,
    version: state.version,
    uncleanElections: at.uncleanElections,
    ...(rejectedElections > 0 && { rejectedElections }),
    brokers: brokers.sort((a, b) => a.id - b.id),
    brokerConfigs: [...state.brokerConfigs].map(([broker, config]) => ({ broker, config })),
    ...(throttles.length === 0 ? {} : { throttles }),
    ...(stalledMoves.length === 0 ? {} : { stalledMoves }),
    ...(suspects.length === 0 ? {} : { suspects }),
    ...(demotionProgress.length === 0 ? {} : { demotionProgress }),
    ...(healing === undefined ? {} : { healing }),
    ...(at.hasPendingReturns?.() === true ? { hasPendingReturns: true } : {}),
    ...(balancing === undefined ? {} : { balancing }),
    ...(at.startedMoves === undefined ? {} : { startedMoves: { ...at.startedMoves } }),
    ...(mirrorReport === undefined ? {} : { mirrorReport }),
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
    for (const broker of removedBrokersOf(row)) addCount(unconfirmed, broker, 1);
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
    topics: Array.from(state.topics.values(), (row) =>
      row.mirror?.stall === undefined ? row : { ...row, mirror: withShownFailure(row.mirror) },
    ),
    partitions,
    deletions: [...state.deletions.values()],
    reassignments: at.reassignments(),
    ...(tiering === null ? {} : { tiering }),
  };
}
