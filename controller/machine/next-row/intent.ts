import type { BrokerId } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Event, ReplicaEnd } from "../events.ts";
import type { Findings } from "../log-comparison/findings.ts";
import type { IsrChange } from "../standing/elr.ts";

/** What a decision wants for one partition. Each field is read by one step of `nextRow`, in this order. */
export interface Intent {
  /** The row with the facts of the event. Its leader and epochs are ignored. Absent: the row as it is. */
  readonly draft?: PartitionRow;
  /** The leader must not stay, although it is alive and in the ISR. */
  readonly deposesLeader?: boolean;
  /** Absent: the ISR and the ELR stay as the draft has them. */
  readonly membership?: IsrChange | undefined;
  /** Absent: the leader stays, or the partition stays offline. */
  readonly election?: Election | undefined;
  /**
   * Replicas that the partition can spare are removed. `targetSynced`: the leader has also reported that the target
   * has synced. Absent: no replica is removed.
   */
  readonly removal?: "ifSpare" | "targetSynced";
  /** A new leader epoch begins even if the leader stays, which invalidates every acknowledgement of the old one. */
  readonly startsLeaderEpoch?: boolean;
}

/** How the leader is chosen, with the evidence of the event. */
export type Election =
  | MemberElection
  /** The leader has stopped appending, and the target has its whole log. */
  | { readonly kind: "handOver"; readonly answer: Extract<Event, { kind: "handOverAnswered" }> }
  /** The leader has resigned, because a follower has records that it lacks. `membership` includes that follower. */
  | {
      readonly kind: "conflict";
      readonly report: Extract<Event, { kind: "conflictChecked" }>;
      readonly membership: IsrChange;
    }
  | ComparisonElection;

/** The leader stays if it can. Otherwise a member of the ISR leads, or of the ELR if the ISR is empty. */
export interface MemberElection {
  readonly kind: "members";
  /** The brokers that this decision fences. */
  readonly dead?: ReadonlySet<BrokerId>;
  /** Elected, if it can lead, instead of the first replica in assignment order. */
  readonly successor?: BrokerId | undefined;
}

/** The best of the reported logs leads. */
export interface ComparisonElection {
  readonly kind: "comparison";
  readonly findings: Findings;
  /** The responses, as the event has them. */
  readonly reported: readonly ReplicaEnd[];
  /** What has ended the wait for absent replicas; null if nothing has. */
  readonly waitEndedBy: "timeout" | "administrator" | null;
}
