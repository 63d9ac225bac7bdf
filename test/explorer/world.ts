import {
  type BrokerId,
  brokerId,
  FIRST_OFFSET,
  higherOffset,
  type LeaderEpoch,
  NO_EPOCH,
  type Offset,
  plusRecords,
} from "#base/ids.ts";
import type { KnownLoss } from "#contract/known-loss.ts";
import type { LogTail } from "#contract/log-tail.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { Completeness } from "../../broker/replication/completeness.ts";
import type { IsrState } from "../../broker/replication/leader/isr-state.ts";
import type { FollowerProgress } from "../../broker/replication/leader/progress.ts";
import type { State } from "../../controller/machine/state.ts";
import type { Bounds, Budget, Outage } from "./bounds.ts";
import type { Controller } from "./controller.ts";
import { emptyLog, type Log, type RecordId } from "./log.ts";

export type Progress = Pick<FollowerProgress, "isAligned" | "logEnd">;

export interface Leadership {
  readonly epochStart: Offset;
  readonly isEndConfirmed: boolean;
  readonly isEndKnown: boolean;
  /** By broker id. */
  readonly followers: readonly Progress[];
  /** By broker id: the last log start that the follower could have confirmed in this leader epoch. */
  readonly confirmedStarts: readonly Offset[];
  /** The proposal of a leader whose control stream is delayed. */
  readonly pendingIsr: Exclude<IsrState, { kind: "committed" }> | null;
}

/** A step replaces these fields, and never changes their values in place: states share them. */
export interface Broker {
  readonly id: BrokerId;
  /** Why the broker is down; null while it runs. */
  outage: Outage | null;
  /** While the broker is down: its recovery will find a tear. */
  isTorn: boolean;
  /** A delayed control stream holds back messages in both directions. `behind`: a row is among them. */
  stream: "current" | "delayed" | "behind";
  /** The last row that the process has applied, in `Controller.rows`. */
  rowIndex: number | null;
  log: Log;
  highWatermark: Offset;
  /** The checkpointed high watermark. */
  checkpoint: Offset;
  missingEnd: Offset | undefined;
  /** Whether the log has matched a leader's since the row's `lossyEpoch`. Only that comparison reads `alignedEpoch`. */
  alignedEpoch: LeaderEpoch;
  completeness: Completeness;
  leadership: Leadership | null;
  /** The intact records that recovery found after a gap. */
  pending: { readonly records: readonly RecordId[]; readonly loss: KnownLoss | null } | null;
  /** The log with which the replica has returned after a lossy election, until the controller has checked it. */
  returned: LogTail | null;
  /** Since its removal, a row has permitted the broker to delete its copy. Only properties read this. */
  wasSpare: boolean;
}

/** The documented limits under which a committed record may leave the partition; see properties.ts. */
export type Limit = "lateReplica" | "spareCopy" | "afterGap" | "sharedLoss";

export interface CommittedRecord extends RecordId {
  /** A crash has removed a copy without a trace. */
  readonly hasVanished: boolean;
  /** The row had a later `lossyEpoch` while its leader lacked the record. */
  readonly isReported: boolean;
  readonly limit: Limit | null;
}

export interface DeletedRecord extends RecordId {
  /**
   * - `confirmed`: a leader could have responded to DeleteRecords, because every electable replica hides the offset.
   * - `unknown`: a leader that has missed the deletion was elected while no available replica knew of it.
   */
  readonly deletion: "started" | "confirmed" | "unknown";
}

export interface Step {
  readonly label: () => string;
  /** The cluster takes this step automatically. Faults, clients and administrators may never act. */
  readonly isAutomatic?: true;
  /** The step uses one unit of this budget. */
  readonly uses?: keyof Budget;
  /** Changes a copy of the state that the step was listed for. */
  run(world: World): void;
}

export const emptyBroker = (id: BrokerId): Broker => ({
  id,
  outage: null,
  isTorn: false,
  stream: "current",
  rowIndex: null,
  log: emptyLog(),
  highWatermark: FIRST_OFFSET,
  checkpoint: FIRST_OFFSET,
  missingEnd: undefined,
  alignedEpoch: NO_EPOCH,
  completeness: new Completeness(),
  leadership: null,
  pending: null,
  returned: null,
  wasSpare: false,
});

/** The broker runs, and exchanges messages with the controller. */
export const isConnected = ({ outage, stream }: Broker): boolean => outage === null && stream === "current";

export const strandedEndOf = ({ pending }: Broker): Offset | undefined =>
  pending?.records.map(({ offset }) => plusRecords(offset, 1)).reduce(higherOffset);

/** Gives the broker a copy that may be changed. */
export function ownCompleteness(broker: Broker): Completeness {
  broker.completeness = Object.assign(new Completeness(), broker.completeness);
  return broker.completeness;
}

/** One state of the search. */
export class World {
  readonly bounds: Bounds;
  readonly controller: Controller;
  readonly brokers: readonly Broker[];
  /** In `Controller.states`. */
  stateIndex: number;
  budget: Budget;
  /** The committed records that neither a client nor retention has deleted, and that a disk has intact. */
  ledger: readonly CommittedRecord[];
  /** A leader that has missed the deletion may commit these records again. */
  deleted: readonly DeletedRecord[];
  /** A broker has deleted a committed record that had left a partition whose row has a loss check. */
  hasDiscarded: boolean;
  /** The records that the last step has set aside. */
  setAside: readonly RecordId[] = [];

  constructor(from: Pick<World, "bounds" | "controller"> & Partial<World>) {
    this.bounds = from.bounds;
    this.controller = from.controller;
    this.brokers =
      from.brokers?.map((broker) => ({ ...broker })) ??
      Array.from({ length: from.bounds.brokers }, (_, id) => emptyBroker(brokerId(id)));
    this.stateIndex = from.stateIndex ?? 0;
    this.budget = from.budget ?? from.bounds.budget;
    this.ledger = from.ledger ?? [];
    this.deleted = from.deleted ?? [];
    this.hasDiscarded = from.hasDiscarded ?? false;
  }

  get state(): State {
    return this.controller.states[this.stateIndex]!.state;
  }

  get rowIndex(): number {
    return this.controller.states[this.stateIndex]!.rowIndex;
  }

  /** The controller's row. */
  get row(): PartitionRow {
    return this.controller.rows[this.rowIndex]!;
  }

  broker(id: BrokerId): Broker {
    return this.brokers[id]!;
  }

  /** The row as a running broker knows it. */
  rowOf({ rowIndex }: Broker): PartitionRow {
    return this.controller.rows[rowIndex!]!;
  }

  /** The broker that leads in the leader epoch of this row; null if it is down, or is in another epoch. */
  leaderOf({ leader, leaderEpoch }: PartitionRow): Broker | null {
    const broker = this.brokers[leader];
    return broker?.leadership && this.rowOf(broker).leaderEpoch === leaderEpoch ? broker : null;
  }
}
