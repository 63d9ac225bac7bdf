import type { BrokerEpoch, BrokerId, ControllerEpoch, LeaderEpoch } from "#base/ids.ts";
import { contentOf, type LogTail } from "#contract/log-tail.ts";
import { type LossCheck, lossResultOf, pendingCheckOf, possibleLoss } from "#contract/loss-check.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import { comparedReplicas, isEligible, suspectedLossOf } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ReplicaEnd } from "../events.ts";
import { isAlive, type State } from "../state.ts";
import type { Findings } from "./findings.ts";
import { containsEnd } from "./log-order.ts";

/* The transitions of a row's `lossCheck` (docs/adr/0043). Every doubt ends a check with the result `possible`. */

/** The check of a lossy election. It is pending if the absent replicas could have made the election clean. */
export function checkOfElection(
  state: State,
  findings: Findings,
  { best, leaderEpoch }: { best: ReplicaEnd; leaderEpoch: LeaderEpoch },
): LossCheck {
  const { row, ends, wait } = findings;
  const absent = comparedReplicas(row).filter((id) => !ends.some(({ broker }) => broker === id));
  // A broker with a session learns of the election at once, although it has not reported its log.
  const isWitness = (id: BrokerId): boolean => !isAlive(state, id) && suspectedLossOf(row, id) === "none";
  const hasEarlierLoss = row.lossyEpoch !== undefined || (lossResultOf(row) ?? "none") !== "none";
  const { broker, lastEpoch, logEnd, highWatermark, earlierEpochs } = best;
  const isProvable =
    (wait.reason === "UncleanShutdown" || wait.reason === "EligibleReplicaDown") &&
    absent.length > 0 &&
    absent.every(isWitness) &&
    !isDamaged(row, broker) &&
    !ends.some((end) => hasStrandedBeyond(end, { elected: best })) &&
    highWatermark !== undefined &&
    row.awaitsRestore !== true &&
    !hasEarlierLoss;
  if (!isProvable) return possibleLoss(leaderEpoch);
  return {
    leaderEpoch,
    result: "pending",
    controllerEpoch: state.version.controllerEpoch,
    elected: { lastEpoch, logEnd, highWatermark, ...(earlierEpochs === undefined ? {} : { earlierEpochs }) },
    awaited: absent.map((id) => ({ broker: id, ...(row.synced && isEligible(row, id) ? { isSynced: true } : {}) })),
  };
}

/** False if an older controller may have been active. It records neither returning replicas nor its lossy elections. */
const isMaintained = (state: State, check: { controllerEpoch: ControllerEpoch }): boolean =>
  check.controllerEpoch >= state.version.controllerEpoch - 1;

/** A controller has taken over. */
export function checkAfterTakeover(state: State, row: PartitionRow): LossCheck | undefined {
  const check = row.lossCheck;
  const { controllerEpoch } = state.version;
  if (check === undefined || check.result === "possible" || check.controllerEpoch === controllerEpoch) return check;
  if (isMaintained(state, check)) return { ...check, controllerEpoch };
  // A result `none` would clear the alert for the older controller's lossy elections, in any partition.
  return check.result === "none" ? undefined : possibleLoss(check.leaderEpoch);
}

/** Only the first process that returns can report its log as it was at the election, because it may truncate it. */
export function checkAfterReturn(
  state: State,
  row: PartitionRow,
  { broker, brokerEpoch, isIntact }: { broker: BrokerId; brokerEpoch: BrokerEpoch; isIntact: boolean },
): LossCheck | undefined {
  const check = pendingCheckOf(row);
  const entry = check?.awaited.find((one) => one.broker === broker);
  if (check === null || entry === undefined) return row.lossCheck;
  const isFirst = (entry.brokerEpoch ?? brokerEpoch) === brokerEpoch;
  if (!isFirst || !isIntact || !isMaintained(state, check)) return possibleLoss(check.leaderEpoch);
  if (entry.brokerEpoch !== undefined) return check;
  return { ...check, awaited: check.awaited.map((one) => (one === entry ? { ...entry, brokerEpoch } : one)) };
}

/** @param returned  the log with which the process has returned; null if the broker does not vouch for it. */
export function checkAfterReport(
  state: State,
  row: PartitionRow,
  { broker, brokerEpoch, returned }: { broker: BrokerId; brokerEpoch: BrokerEpoch; returned: LogTail | null },
): LossCheck | undefined {
  const check = pendingCheckOf(row);
  // If a controller stops between the commits of a registration, another broker may get the same broker epoch.
  const entry = check?.awaited.find((one) => one.broker === broker && one.brokerEpoch === brokerEpoch);
  if (check === null || entry === undefined) return row.lossCheck;
  const { leaderEpoch, elected } = check;
  if (returned === null || !isMaintained(state, check) || !confirms(returned, { elected })) {
    return possibleLoss(leaderEpoch);
  }
  const awaited = check.awaited.filter((one) => one !== entry);
  const { controllerEpoch } = state.version;
  return awaited.length === 0 ? { leaderEpoch, result: "none", controllerEpoch } : { ...check, awaited };
}

/** Whether a log is a prefix of the elected log. One that lacks committed records proves nothing. */
function confirms(returned: LogTail, { elected }: { elected: LogTail }): boolean {
  if (returned.logEnd < (elected.highWatermark ?? elected.logEnd)) return false;
  if (hasStrandedBeyond(returned, { elected })) return false;
  return contentOf(returned) === "empty" || containsEnd(elected, { of: returned });
}

/** Batches after a gap may be committed, and their replica sets them aside if the elected log lacks them. */
const hasStrandedBeyond = ({ strandedEnd }: LogTail, { elected }: { elected: LogTail }): boolean =>
  (strandedEnd ?? 0) > elected.logEnd;
