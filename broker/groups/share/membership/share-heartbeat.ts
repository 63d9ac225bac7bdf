import type { Partitions } from "../../consumer/assignment.ts";

/** Epochs of members that say more than where they are. */
export const JOINS = 0;
export const LEAVES = -1;

/** What a member of a share group says in a heartbeat. Null stands for "as before". */
export interface ShareHeartbeat {
  readonly memberId: string;
  /** 0: it joins; −1: it leaves; else the epoch that it is in. */
  readonly memberEpoch: number;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly topics: readonly string[] | null;
}

export interface ShareHeartbeatAnswer {
  readonly errorCode: number;
  /** What the member's user reads about an error. */
  readonly errorMessage: string | null;
  readonly memberEpoch: number;
  /** What the member is to read; null when nothing has changed. */
  readonly assignment: Partitions | null;
  /** After this time the member is to send its next heartbeat. */
  readonly heartbeatIntervalMs: number;
}

export const shareRefusal = (errorCode: number, errorMessage: string | null = null): ShareHeartbeatAnswer => ({
  errorCode,
  errorMessage,
  memberEpoch: 0,
  assignment: null,
  heartbeatIntervalMs: 0,
});

/** What is wrong with a heartbeat, whatever the group. */
export function validationErrorOf({ memberId, memberEpoch, rackId, topics }: ShareHeartbeat): string | null {
  if (memberId === "") return "the member id must not be empty";
  if (rackId === "") return "the rack id must be null or non-empty";
  if (memberEpoch < LEAVES) return `${memberEpoch} is not a valid member epoch`;
  const isSubscribed = topics !== null && topics.length > 0;
  return memberEpoch === JOINS && !isSubscribed ? "a joining member must subscribe to topics" : null;
}
