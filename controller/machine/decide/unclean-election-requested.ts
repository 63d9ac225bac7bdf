import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import type { PartitionName } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event, ReplicaEnd } from "../events.ts";
import { findingsOf } from "../log-comparison/findings.ts";
import { SILENCE_MS_MAX } from "../log-comparison/wait-limits.ts";
import { nextRow } from "../next-row/next-row.ts";
import { canReportEnd } from "../offline-partitions.ts";
import { allPartitions, hasLeader, partitionByName, type State } from "../state.ts";
import { comparisonIntent } from "./log-ends-reported.ts";

type Answered = Extract<AdminResponse, { kind: "electLeaders" }>["partitions"][number];
type Result = Pick<Answered, "errorCode" | "errorMessage">;

/** An administrator accepts the loss of the records that only absent replicas have. The best running replica leads. */
export function decideUncleanElectionRequested(
  state: State,
  event: Extract<Event, { kind: "uncleanElectionRequested" }>,
): Decision {
  const changes: Change[] = [];
  const ends = new Map(event.ends.map((one) => [nameOf(one), one.ends]));
  const done = new Set<string>();
  const partitions: Answered[] = [];
  for (const asked of event.partitions ?? offlinePartitions(state)) {
    const row = partitionByName(state, asked);
    const outcome = row === null ? UNKNOWN : electUnclean(state, row, ends);
    const isRejected = "errorCode" in outcome;
    if (!isRejected && !done.has(nameOf(outcome))) {
      done.add(nameOf(outcome));
      changes.push({ kind: "partition", row: outcome });
    }
    partitions.push({ ...asked, ...(isRejected ? outcome : ELECTED) });
  }
  return decided(changes, { kind: "admin", response: { kind: "electLeaders", partitions } });
}

const nameOf = ({ topicId, partition }: PartitionName): string => `${topicId satisfies TopicId}/${partition}`;

const ELECTED: Result = { errorCode: kafkaErrors.NONE, errorMessage: null };
const UNKNOWN: Result = { errorCode: kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: "No such partition." };
const NOT_NEEDED: Result = {
  errorCode: kafkaErrors.ELECTION_NOT_NEEDED,
  errorMessage: "The partition already has a leader.",
};
const unavailable = (errorMessage: string): Result => ({
  errorCode: kafkaErrors.ELIGIBLE_LEADERS_NOT_AVAILABLE,
  errorMessage,
});

function* offlinePartitions(state: State): Generator<{ topic: string; partition: number }> {
  for (const { topic, row } of allPartitions(state)) {
    if (!hasLeader(row)) yield { topic: topic.name, partition: row.partition };
  }
}

function electUnclean(
  state: State,
  row: PartitionRow,
  ends: ReadonlyMap<string, readonly ReplicaEnd[]>,
): PartitionRow | Result {
  if (hasLeader(row)) return NOT_NEEDED;
  const clean = nextRow(state, row, { election: { kind: "members" } });
  if (hasLeader(clean)) return clean;
  const reported = ends.get(nameOf(row)) ?? [];
  const findings = findingsOf(state, row, reported);
  if (findings.unanswered.length > 0) {
    return unavailable(
      `The running replica on broker ${findings.unanswered.join(", ")} has not reported its log, which may be the ` +
        `best one. Retry: a replica counts as absent after ${SILENCE_MS_MAX / 1000} s without a response.`,
    );
  }
  if (findings.ends.length > 0) {
    const next = nextRow(state, row, comparisonIntent({ findings, reported, waitEndedBy: "administrator" }));
    return hasLeader(next) ? next : unavailable("The controller has rejected the election. Its log says why.");
  }
  const running = row.replicas.filter((broker) => canReportEnd(state, row, broker));
  if (running.length === 0) return unavailable("No replica of the partition is online.");
  return unavailable(`Broker ${running.join(", ")} cannot read its replica. The broker's log says why.`);
}
