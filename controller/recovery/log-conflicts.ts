import { type BrokerId, type LeaderEpoch, NO_EPOCH } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { CheckConflict, ConflictChecked, LogConflict, TruncateLog } from "#contract/log-conflict.ts";
import { hasAckedAllCommits, isEligible, isIncomplete } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { EventResult } from "../machine/decision.ts";
import type { Event } from "../machine/events.ts";
import { partitionOf, type State } from "../machine/state.ts";
import type { SessionHolder } from "../sessions/session.ts";

export interface ConflictLinks {
  readonly logger: Logger;
  state(): State;
  send(broker: BrokerId, message: CheckConflict | TruncateLog): void;
  submit(event: Event, done: (answer: EventResult | null) => void): void;
}

/** Passes a follower's report on to the leader. */
export function onConflictReported(
  links: ConflictLinks,
  { broker, epoch }: SessionHolder,
  reported: LogConflict,
): void {
  const row = partitionOf(links.state(), reported);
  if (row?.leaderEpoch !== reported.leaderEpoch || !row.replicas.includes(broker) || row.leader === broker) return;
  const completeFromEpoch = completeFromEpochOf(row, broker, reported);
  const conflict = { ...reported, completeFromEpoch, follower: broker, followerEpoch: epoch };
  links.send(row.leader, { type: "checkConflict", conflict });
}

/** The leader epoch from which the follower has every committed record at the offsets in conflict; −1 if unknown. */
export function completeFromEpochOf(row: PartitionRow, follower: BrokerId, conflict: LogConflict): LeaderEpoch {
  // The follower may not know yet that records are committed without it.
  const reported = isEligible(row, follower) ? conflict.completeFromEpoch : NO_EPOCH;
  const isDiscarded = (row.lossyEpoch ?? -1) > conflict.lastEpoch;
  // An older copy of a directory may have uncommitted records that the follower has truncated since.
  const mayBeStale = !conflict.isCommitted && isIncomplete(row, follower);
  if (!hasAckedAllCommits(row, follower) || mayBeStale || isDiscarded) return reported;
  // Nothing was committed without this follower, and it would have truncated its records to acknowledge later ones.
  const next = (conflict.firstEpoch + 1) as LeaderEpoch;
  return reported >= 0 && reported < next ? reported : next;
}

/** Commits what follows from the leader's verdict. Only then may the follower truncate. */
export function onConflictChecked(
  links: ConflictLinks,
  leader: BrokerId,
  { conflict, verdict, followers }: ConflictChecked,
): void {
  links.submit({ kind: "conflictChecked", broker: leader, conflict, verdict, followers }, (answer) => {
    const { topicId, partition, leaderEpoch, from, follower, isCommitted } = conflict;
    const fields = { topic: links.state().topics.get(topicId)?.name, partition, leader, follower, from };
    if (answer?.kind === "moved" && answer.isMoved) {
      links.logger.warn("log conflict resolved: replaced a leader that lacks records which a follower has", fields);
    }
    if (answer?.kind !== "truncate") return;
    links.send(follower, { type: "truncateLog", topicId, partition, leaderEpoch, from });
    if (!isCommitted) return;
    if (verdict === "superseded") {
      links.logger.error(
        "log conflict resolved: committed records are lost, because a later leader overwrote their offsets",
        fields,
      );
    } else
      links.logger.warn("log conflict resolved: truncating the follower, whose high watermark or log is wrong", fields);
  });
}
