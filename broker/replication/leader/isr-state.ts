import type { BrokerEpoch, BrokerId, Offset } from "#base/ids.ts";
import type { IsrProposal, IsrRefused } from "#contract/control.ts";

/**
 * The ISR as its leader sees it: as committed, or with one proposal on its way to the controller. The outcome of a
 * proposal is unknown until a newer row arrives or the controller refuses it. Nothing else ends a proposal.
 */
export type IsrState =
  | { readonly kind: "committed"; readonly isr: readonly BrokerId[] }
  | {
      readonly kind: "pendingExpand";
      readonly isr: readonly BrokerId[];
      readonly added: readonly BrokerId[];
      readonly proposal: IsrProposal;
      readonly sentAtMs: number;
    }
  | {
      readonly kind: "pendingShrink";
      readonly isr: readonly BrokerId[];
      readonly removed: readonly BrokerId[];
      readonly proposal: IsrProposal;
      readonly sentAtMs: number;
    };

type PendingIsr = Exclude<IsrState, { kind: "committed" }>;

export const committedIsr = (isr: readonly BrokerId[]): IsrState => ({ kind: "committed", isr });

/**
 * The larger of the committed and the proposed ISR. The controller may have committed the proposal before the leader
 * hears of it. So proposed additions count already, and proposed removals still count: more members can only hold the
 * high watermark back.
 */
export function maximalIsr(state: IsrState): readonly BrokerId[] {
  return state.kind === "pendingExpand" ? [...state.isr, ...state.added] : state.isr;
}

/**
 * After a refusal by the controller. It ends the proposal only if it names the newest attempt: the refusal of an
 * earlier attempt says nothing about a later one, which the controller may still commit.
 */
export function afterRefusal(state: IsrState, refused: IsrRefused): IsrState {
  if (state.kind === "committed") return state;
  const { proposal } = state;
  const isNewestAttempt =
    refused.leaderEpoch === proposal.leaderEpoch &&
    refused.partitionEpoch === proposal.partitionEpoch &&
    refused.attempt === proposal.attempt;
  return isNewestAttempt ? committedIsr(state.isr) : state;
}

/**
 * After a time without an answer. The proposal stands, and the leader sends it again: without it, the high watermark
 * would be computed without a member that the controller may have added.
 */
export const afterTimeout = (state: IsrState): IsrState => state;

/** The same proposal as a new attempt: for a new session with the controller, or when no answer came. */
export function resent(state: PendingIsr, sending: { attempt: number; nowMs: number }): PendingIsr {
  return { ...state, proposal: { ...state.proposal, attempt: sending.attempt }, sentAtMs: sending.nowMs };
}

/** A follower outside the ISR, as its leader sees it. */
export interface JoinCandidate {
  /** Log end that counts in this leader epoch; null when the follower has acked none. */
  readonly logEnd: Offset | null;
  readonly isAligned: boolean;
  /** It last had everything longer ago than `replica.lag.time.max.ms`: as a member it would be removed. */
  readonly isLagging: boolean;
  readonly brokerEpoch: BrokerEpoch;
  /** Broker epoch of the follower's process in the leader's metadata; −1 when unknown. */
  readonly brokerEpochInMetadata: BrokerEpoch;
  readonly isFenced: boolean;
  readonly isShuttingDown: boolean;
  /** The follower keeps deleted records hidden, even after a crash. */
  readonly hidesDeleted: boolean;
}

/**
 * Whether a leader may propose a follower for the ISR. The follower must have everything that is committed, and
 * everything below the start of the leader's epoch. The second condition matters while the high watermark of a new
 * leader lags behind: records below that start may have been acknowledged by the old leader, and every member must hold
 * them. The follower must also hide the records that were deleted, or it would show them again once it leads.
 * Source: KIP-497, KIP-903; Kafka's `isReplicaIsrEligible` and `isFollowerInSync`.
 */
export function mayJoinIsr(
  candidate: JoinCandidate,
  leader: { readonly highWatermark: Offset; readonly epochStart: Offset },
): boolean {
  const { logEnd, hidesDeleted } = candidate;
  if (candidate.isFenced || candidate.isShuttingDown || !candidate.isAligned) return false;
  if (candidate.isLagging || candidate.brokerEpoch !== candidate.brokerEpochInMetadata) return false;
  return hidesDeleted && logEnd !== null && logEnd >= leader.highWatermark && logEnd >= leader.epochStart;
}
