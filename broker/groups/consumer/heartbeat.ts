import type { Partitions } from "./assignment.ts";
import type { HeldPartitions } from "./reconciliation-state.ts";

/** What a member says in a heartbeat. Null, and a time-out of −1, stand for "as before". */
export interface ConsumerHeartbeat {
  readonly memberId: string;
  /** 0: it joins; −1: it leaves; −2: a static member goes and will come back; else the epoch that it is in. */
  readonly memberEpoch: number;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rebalanceTimeoutMs: number;
  readonly topics: readonly string[] | null;
  /** A regular expression for further topics. "" takes it back. */
  readonly topicRegex: string | null;
  /** Whether the client may see the topic. A regular expression leaves out the others. */
  readonly sees: (topic: string) => boolean;
  readonly assignor: string | null;
  /** The partitions that it reads. */
  readonly owned: Partitions | null;
}

export interface HeartbeatAnswer {
  readonly errorCode: number;
  /** What the member's user reads about an error. */
  readonly errorMessage: string | null;
  readonly memberEpoch: number;
  /** What the member may read; null when nothing has changed. */
  readonly assignment: HeldPartitions | null;
  /** After this time the member is to send its next heartbeat. */
  readonly heartbeatIntervalMs: number;
}

export const answerOf = (parts: Partial<HeartbeatAnswer>): HeartbeatAnswer => ({
  errorCode: 0,
  errorMessage: null,
  memberEpoch: 0,
  assignment: null,
  heartbeatIntervalMs: 0,
  ...parts,
});

export const refusal = (errorCode: number, errorMessage: string | null = null): HeartbeatAnswer =>
  answerOf({ errorCode, errorMessage });

/** A member that says everything wants to hear everything. */
export const isFullHeartbeat = ({ rebalanceTimeoutMs, topics, topicRegex, owned }: ConsumerHeartbeat): boolean =>
  rebalanceTimeoutMs >= 0 && (topics !== null || topicRegex !== null) && owned !== null;
