import type { BrokerEpoch, BrokerId, LeaderEpoch } from "#base/ids.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import type { PartitionName, Refused } from "#contract/control.ts";
import type { Change } from "./changes.ts";
import type { PlannedMove } from "./planned-moves.ts";

/** A leadership that another broker takes over as planned, without losing a record. */
export interface Move extends PartitionName {
  readonly leader: BrokerId;
  readonly leaderEpoch: LeaderEpoch;
  readonly target: BrokerId;
}

/** The answer to an event, sent once its commits are durable. */
export type EventResult =
  | { readonly kind: "none" }
  | { readonly kind: "registered"; readonly brokerEpoch: BrokerEpoch }
  | { readonly kind: "registrationRefused"; readonly code: Refused["code"]; readonly reason: string }
  | { readonly kind: "isrRefused"; readonly reason: string }
  | { readonly kind: "moved"; readonly isMoved: boolean }
  /** The follower that reported a log conflict may truncate its log. */
  | { readonly kind: "truncate" }
  | { readonly kind: "moves"; readonly moves: readonly Move[] }
  | { readonly kind: "movesStarted"; readonly started: readonly PlannedMove[] }
  | { readonly kind: "admin"; readonly response: AdminResponse }
  /** The metadata store refused the commit, so nothing has changed. `reason` is one line for people. */
  | { readonly kind: "notStored"; readonly reason: string };

/**
 * What follows from an event. The commits are made durable one after the other, each before a broker hears of it. The
 * answer goes out after the last one.
 */
export interface Decision {
  readonly commits: readonly (readonly Change[])[];
  readonly answer: EventResult;
}

export const NO_RESULT: EventResult = { kind: "none" };

/** A decision of at most one commit. */
export const decided = (changes: readonly Change[], answer: EventResult = NO_RESULT): Decision => ({
  commits: changes.length === 0 ? [] : [changes],
  answer,
});
