import { InvariantError } from "#base/assert.ts";
import { type BrokerId, NO_BROKER } from "#base/ids.ts";
import { hasFailed } from "#contract/partition-damage.ts";
import { isDeclaredLost, isUncompared, lastMembersOf } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ReplicaEnd } from "../events.ts";
import { allowsUncleanElection } from "../unclean-election.ts";
import { isAlive, partitionOf, type State } from "../state.ts";
import type { ComparisonElection, Intent } from "./intent.ts";
import type { Choice, Grounds } from "./leader.ts";
import { undisputedLogs } from "./undisputed-log.ts";

/*
 * Checks that a chosen leader is entitled to lead. The check reads the committed row and the evidence of the event, and
 * calls nothing that chose. It requires nothing of the committed row itself, which an older controller may have stored.
 */

/** A condition, and the sentence that says that it does not hold. */
type Requirement = readonly [holds: boolean, violation: string];

interface Claim {
  readonly state: State;
  readonly intent: Intent;
  readonly before: PartitionRow;
  readonly after: PartitionRow;
  readonly leader: BrokerId;
}

/** False if the choice is rejected. That is reported to `state.onElectionRejected`, or thrown if it is absent. */
export function hasGrounds(state: State, intent: Intent, { row, grounds }: Choice): boolean {
  const { topicId, partition, leader } = row;
  if (leader === NO_BROKER) return true;
  const violated = requirementsOf(state, intent, { row, grounds }).find(([holds]) => !holds);
  if (violated === undefined) return true;
  const reason = `broker ${leader} was chosen as leader (${grounds}), but ${violated[1]}`;
  if (state.onElectionRejected === undefined) throw new InvariantError(`${topicId}/${partition}: ${reason}`);
  state.onElectionRejected({ topicId, partition, reason });
  return false;
}

function requirementsOf(state: State, intent: Intent, { row: after, grounds }: Choice): Requirement[] {
  const { leader } = after;
  const before = partitionOf(state, after);
  if (grounds === null) return [[false, "the choice has no grounds"]];
  const { election, membership } = intent;
  const isFenced = election?.kind === "members" && election.dead?.has(leader) === true;
  const hasLostRecords = membership?.notWhole?.includes(leader) === true || membership?.gone?.includes(leader) === true;
  const common: Requirement[] = [
    [after.replicas.includes(leader) && after.isr.includes(leader), "it is not in the new ISR"],
    [isAlive(state, leader) && !isFenced, "it is fenced"],
    [!hasLostRecords, "it may have lost records"],
    [intent.deposesLeader !== true || leader !== before?.leader, "it was deposed"],
  ];
  if (grounds === "created") return [...common, [before === null, "the partition already exists"]];
  if (before === null) return [[false, "the partition does not exist"]];
  return [...common, ...REQUIREMENTS[grounds]({ state, intent, before, after, leader })];
}

const REQUIREMENTS: Readonly<Record<Exclude<Grounds, "created">, (claim: Claim) => Requirement[]>> = {
  sameLeader: ({ before, leader }) => [[before.leader === leader, "it was not the leader"]],
  inSync: (claim) => [
    [claim.before.isr.includes(claim.leader), "it was not in the ISR"],
    [!hasFailed(claim.after, claim.leader), "its replica has failed"],
    isCompared(claim),
  ],
  eligible: (claim) => [
    [claim.before.elr.includes(claim.leader), "it was not in the ELR"],
    [claim.after.isr.length === 1, "it is not alone in the new ISR"],
    [!hasFailed(claim.after, claim.leader), "its replica has failed"],
    isCompared(claim),
  ],
  handedOver: (claim) => {
    const { intent, before, leader } = claim;
    const answer = intent.election?.kind === "handOver" ? intent.election.answer : null;
    return [
      [answer?.broker === before.leader && answer.leaderEpoch === before.leaderEpoch, "the leader has not handed over"],
      [answer?.target === leader, "the leader has handed over to another replica"],
      [before.isr.includes(leader), "it was not in the ISR"],
      isCompared(claim),
    ];
  },
  conflict: (claim) => {
    const { state, intent, before, leader } = claim;
    const report = intent.election?.kind === "conflict" ? intent.election.report : null;
    const isOfLeader = report?.broker === before.leader && report.conflict.leaderEpoch === before.leaderEpoch;
    return [
      [isOfLeader && report.verdict === "resigned", "the leader has not resigned"],
      [report?.conflict.follower === leader, "another follower has the conflicting records"],
      [report?.conflict.followerEpoch === state.brokers.get(leader)?.epoch, "it has restarted since the conflict"],
      [isRunning(claim, leader), "its replica has failed or was declared lost"],
    ];
  },
  compared: (claim) => {
    const eligible = [...claim.before.isr, ...claim.before.elr];
    return [
      ...winsComparison(claim),
      [eligible.length > 0, "no replica was known to have every committed record"],
      [eligible.every((broker) => hasReportedLog(claim, broker)), "an eligible replica has not reported its log"],
    ];
  },
  lossy: (claim) => {
    const { state, before, after } = claim;
    const members = [...before.isr, ...lastMembersOf(before)];
    const topic = state.topics.get(before.topicId);
    const isPermitted =
      members.every((broker) => hasReportedLog(claim, broker)) ||
      (comparisonOf(claim)?.waitEndedBy ?? null) !== null ||
      (topic !== undefined && allowsUncleanElection(state, topic));
    return [
      ...winsComparison(claim),
      [isPermitted, "the wait for a last in-sync replica has not ended"],
      [(after.lossyEpoch ?? -1) > before.leaderEpoch, "the row does not record the possible loss"],
    ];
  },
};

/** A member of the ISR or ELR that has crashed leads only after its log was compared. */
function isCompared({ intent, before, leader }: Claim): Requirement {
  const hasCrashedNow = isUncompared(intent.draft ?? before, leader);
  return [!hasCrashedNow && !isUncompared(before, leader), "its log was not compared after a crash"];
}

function winsComparison(claim: Claim): Requirement[] {
  const { before, leader } = claim;
  const hasResponded = (broker: BrokerId): boolean => responsesOf(claim, broker).length > 0;
  const isComplete = before.replicas.every((broker) => !isRunning(claim, broker) || hasResponded(broker));
  return [
    [before.leader === NO_BROKER, "the partition has a leader"],
    [hasReportedLog(claim, leader), "it has not reported its log"],
    [isComplete, "a running replica has not responded"],
    hasBestLog(claim),
  ];
}

function hasBestLog(claim: Claim): Requirement {
  const { intent, before, leader } = claim;
  const ends = before.replicas.flatMap((broker) => logOf(claim, broker) ?? []);
  // The draft has the losses that these logs prove.
  const best = undisputedLogs(intent.draft ?? before, ends).map(({ broker }) => broker);
  return [best.length === 0 || best.includes(leader), `broker ${best[0]} has a better log`];
}

const comparisonOf = ({ intent: { election } }: Claim): ComparisonElection | null =>
  election?.kind === "comparison" ? election : null;

const isRunning = ({ state, before }: Claim, broker: BrokerId): boolean =>
  isAlive(state, broker) && !hasFailed(before, broker) && !isDeclaredLost(before, broker);

/** Only the registered process counts: the log of an earlier one may have changed since. */
function responsesOf(claim: Claim, broker: BrokerId): ComparisonElection["reported"] {
  const brokerEpoch = claim.state.brokers.get(broker)?.epoch;
  return comparisonOf(claim)?.reported.filter((end) => end.broker === broker && end.brokerEpoch === brokerEpoch) ?? [];
}

const logOf = (claim: Claim, broker: BrokerId): ReplicaEnd | undefined =>
  isRunning(claim, broker) ? responsesOf(claim, broker).find(({ isUnreadable }) => isUnreadable !== true) : undefined;

const hasReportedLog = (claim: Claim, broker: BrokerId): boolean => logOf(claim, broker) !== undefined;
