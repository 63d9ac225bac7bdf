import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, partitionIndex, type TopicId, topicId } from "#base/ids.ts";
import { below, type Random } from "#base/random.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import type { PartitionName, ToBroker } from "#contract/control.ts";
import { isDamaged } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Components } from "./components.ts";
import type { EventResult, Move } from "./machine/decision.ts";
import type { Event, PartitionEnds } from "./machine/events.ts";
import { preferredStanding } from "./machine/leader-moves.ts";
import { isDemoted, partitionsWhere, type State, topicByName } from "./machine/state.ts";
import { alterMirror, type MirrorLinks } from "./mirror-requests.ts";
import { COPIES_MAX } from "./moves/automatic-moves.ts";
import { type SkipLinks, skipDamaged } from "./recovery/skip-damaged.ts";

type Elected = Extract<AdminResponse, { kind: "electLeaders" }>["partitions"][number];
type Named = { readonly topic: string; readonly partition: number };

export interface AdminLinks
  extends SkipLinks,
    Pick<MirrorLinks, "askEnds">,
    Pick<Components, "handOvers" | "reassigner" | "automaticMoves" | "balancer" | "previews" | "backupReports">,
    Pick<Components, "sizes" | "loadQueries" | "stallMonitor" | "mirrorReports" | "mirrorAttempts" | "degradation"> {
  readonly clock: Clock;
  readonly random: Random;
  submit(event: Event, done: (answer: EventResult | null) => void): void;
  send(broker: BrokerId, message: ToBroker): boolean;
  review(): void;
  reviewStoreUse(): void;
  collectEnds(partitions: readonly PartitionName[] | null): Promise<PartitionEnds[]>;
}

const SUPERSEDED: AdminResponse = {
  kind: "failed",
  errorCode: kafkaErrors.REQUEST_TIMED_OUT,
  errorMessage: "a later request of the same client has overtaken this request; retry the request",
};

/** Answers an administrative request, once whatever it changed is committed. Always resolves. */
export async function answerAdmin(request: AdminRequest, links: AdminLinks): Promise<AdminResponse> {
  if (request.kind === "electLeaders") {
    return (request.election === "preferred" ? electPreferred : electUnclean)(request.partitions, links);
  }
  if (request.kind === "listReassignments") {
    return { kind: "listReassignments", reassignments: links.reassigner.list(request.partitions) };
  }
  if (request.kind === "skipDamaged") {
    return skipDamaged(request, links, async (event) => {
      const answer = await new Promise<EventResult | null>((done) => links.submit(event, done));
      return answer?.kind === "admin" ? answer.response : failedOf(answer);
    });
  }
  if (request.kind === "alterMirror") {
    const { stamp = null } = request;
    if (links.mirrorAttempts.isStale(stamp)) return SUPERSEDED;
    links.mirrorAttempts.raise(stamp);
    const answer = await alterMirror(request.change, links);
    return answer?.kind === "admin" ? answer.response : failedOf(answer);
  }
  if (request.kind === "mirrorReports") return links.mirrorReports.respond(request.query);
  const needsPoint = request.kind === "deleteTopics" && links.state().backup?.isEnabled === true;
  if (needsPoint) await links.backupReports.flushes.run(links);
  if (request.kind === "describeBackup") {
    const { backup = null, restore = null } = links.backupReports.status();
    return { kind: "describeBackup", backup, restore };
  }
  if (request.kind === "describeBalancing") return describeBalancing(links);
  if (request.kind === "planReassignments") return links.previews.plan(request);
  if (request.kind === "rebalance") {
    const remaining = await links.automaticMoves.rebalance();
    if (remaining === null) return failedOf(null);
    return { kind: "rebalance", errorCode: kafkaErrors.NONE, errorMessage: null, remaining };
  }
  if (request.kind === "alterReassignments") {
    // The decision checks that new replicas fit. A cancellation must not wait for the sizes.
    if (request.partitions.some(({ replicas }) => replicas !== null)) await links.loadQueries.refresh();
    await links.reassigner.prepare(request);
  }
  const answer = await new Promise<EventResult | null>((done) => links.submit(eventOf(request, links), done));
  if (request.kind === "offerRestore") {
    links.backupReports.onOffered(answer?.kind === "admin" ? answer.response : failedOf(answer));
    links.reviewStoreUse();
  }
  if (answer === null || answer.kind !== "admin") return failedOf(answer);
  if (request.kind === "drainBroker") links.automaticMoves.onDrain();
  // Settings decide who may lead and what minIsr is.
  if (request.kind === "alterConfigs") links.review();
  // So does the end of a replication factor that a restore has capped.
  if (request.kind === "setReplicationFactor" && links.state().restore !== null) links.review();
  // The removed broker may have been the only one without the object store.
  if (request.kind === "removeBroker") links.reviewStoreUse();
  // The deleted topic may have been the last one that was being restored.
  const { restore, backup } = links.state();
  const mayEnd = restore?.phase === "restoring" || (backup?.unpins?.length ?? 0) > 0;
  if (request.kind === "deleteTopics" && mayEnd) links.reviewStoreUse();
  return answer.response;
}

function describeBalancing(links: AdminLinks): AdminResponse {
  const { automaticMoves, balancer, reassigner, stallMonitor, degradation } = links;
  const running = reassigner.list(null);
  return {
    kind: "describeBalancing",
    healing: automaticMoves.healingStatus(),
    balancing: balancer.status(),
    moves: running.flatMap(({ topic, partition, cause }) => (cause === undefined ? [] : [{ topic, partition, cause }])),
    throttledMoves: running.flatMap(({ topic, partition, throttleBytesPerSecond: bytesPerSecond }) =>
      bytesPerSecond === undefined ? [] : [{ topic, partition, bytesPerSecond }],
    ),
    throttles: reassigner.throttles(),
    stalledMoves: stallMonitor.stalls,
    suspects: degradation.suspects,
    demotionProgress: degradation.progress(),
  };
}

/** When nothing was decided: why. */
function failedOf(answer: EventResult | null): AdminResponse {
  if (answer?.kind === "notStored") {
    const errorMessage = `Nothing was changed: the metadata store rejected the write (${answer.reason}).`;
    return { kind: "failed", errorCode: kafkaErrors.POLICY_VIOLATION, errorMessage };
  }
  return {
    kind: "failed",
    errorCode: kafkaErrors.NOT_CONTROLLER,
    errorMessage: "this controller is no longer active; retry the request",
  };
}

/** Those that the controller answers by itself. */
type Undecided =
  | "electLeaders"
  | "listReassignments"
  | "rebalance"
  | "skipDamaged"
  | "alterMirror"
  | "mirrorReports"
  | "describeBackup"
  | "describeBalancing"
  | "planReassignments";

function eventOf(request: Exclude<AdminRequest, { kind: Undecided }>, links: AdminLinks): Event {
  const start = below(links.random, 1 << 20);
  switch (request.kind) {
    case "createTopics": {
      const topicIds = request.topics.map((): TopicId => topicId(links.random.id()));
      return { kind: "topicsCreateRequested", request, topicIds, start };
    }
    case "ownTopics":
      return { kind: "topicsOwnRequested", request };
    case "deleteTopics":
      return { kind: "topicsDeleteRequested", request };
    case "createPartitions":
      return { kind: "partitionsCreateRequested", request, start };
    case "alterConfigs":
      return { kind: "configsAlterRequested", request };
    case "alterReassignments":
      return { kind: "reassignmentRequested", request, sizes: links.sizes };
    case "demoteBroker":
      return { kind: "demotionRequested", request, nowMs: Math.floor(links.clock.now()) };
    case "drainBroker":
      return { kind: "drainRequested", request };
    case "setReplicationFactor":
      return { kind: "replicationFactorRequested", request, countMax: COPIES_MAX, sizes: links.sizes };
    case "removeBroker":
      return { kind: "brokerRemovalRequested", request };
    case "setRacks":
      return { kind: "racksSetRequested", request };
    case "skipStoreCheck":
      return { kind: "storeCheckSkipRequested", request };
    case "offerRestore":
      return { kind: "clusterRestoreRequested", request, start };
    case "restoreTopic":
      return { kind: "topicRestoreRequested", request, start };
    case "resumeRetention":
      return { kind: "retentionResumeRequested", request };
    case "allocateProducerIds":
      return { kind: "producerIdsRequested" };
    case "alterUsers":
      return { kind: "usersAlterRequested", request, decoyKey: links.random.id() };
    case "createAcls":
      return { kind: "aclsCreateRequested", request, decoyKey: links.random.id() };
    case "deleteAcls":
      return { kind: "aclsDeleteRequested", request };
    case "manageUser":
      return { kind: "userManageRequested", request, decoyKey: links.random.id() };
    case "removeManagedUser":
      return { kind: "managedUserRemovalRequested", request };
    case "alterQuotas":
      return { kind: "quotasAlterRequested", request };
  }
}

async function electUnclean(partitions: readonly Named[] | null, links: AdminLinks): Promise<AdminResponse> {
  const names = partitions?.flatMap(({ topic, partition }) => {
    const topicId = topicByName(links.state(), topic)?.topicId;
    return topicId === undefined || partition < 0 ? [] : { topicId, partition: partitionIndex(partition) };
  });
  const event: Event = { kind: "uncleanElectionRequested", partitions, ends: await links.collectEnds(names ?? null) };
  const answer = await new Promise<EventResult | null>((done) => links.submit(event, done));
  return answer?.kind === "admin" ? answer.response : failedOf(answer);
}

async function electPreferred(asked: readonly Named[] | null, links: AdminLinks): Promise<AdminResponse> {
  const state = links.state();
  const outcomes = (asked ?? ledByOthers(state)).map((named) => ({ named, ...standingOf(state, named) }));
  const moves = outcomes.flatMap(({ move }) => (move === null ? [] : [move]));
  const areMoved = await links.handOvers.run(moves, "preferred-election-requested");
  const moved = new Set(moves.filter((_, index) => areMoved[index]));
  const failed: Omit<Elected, "topic" | "partition"> = {
    errorCode: kafkaErrors.PREFERRED_LEADER_NOT_AVAILABLE,
    errorMessage: "The leadership transfer timed out; retry the request.",
  };
  const partitions = outcomes.map(({ named, move, errorCode, errorMessage }): Elected => {
    if (move === null || moved.has(move)) return { ...named, errorCode, errorMessage };
    return { ...named, ...failed };
  });
  return { kind: "electLeaders", partitions };
}

/** A request for all partitions is answered only for those that need an election. */
function ledByOthers(state: State): Named[] {
  const found = partitionsWhere(state, ({ leader, replicas }) => leader !== replicas[0]);
  return found.map(({ topic, row }) => ({ topic: topic.name, partition: row.partition }));
}

function standingOf(
  state: State,
  { topic: name, partition }: Named,
): { move: Move | null; errorCode: number; errorMessage: string | null } {
  const topic = topicByName(state, name);
  const rows = topic === null ? undefined : state.partitions.get(topic.topicId);
  const row = partition < 0 ? undefined : rows?.[partitionIndex(partition)];
  if (row === undefined) {
    return { move: null, errorCode: kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: "No such partition." };
  }
  const standing = preferredStanding(state, row);
  switch (standing.kind) {
    case "leads":
      return {
        move: null,
        errorCode: kafkaErrors.ELECTION_NOT_NEEDED,
        errorMessage: "The preferred replica is already the leader.",
      };
    case "notAvailable": {
      const errorMessage = whyPreferredCannotLead(state, row);
      return { move: null, errorCode: kafkaErrors.PREFERRED_LEADER_NOT_AVAILABLE, errorMessage };
    }
    case "couldLead":
      return { move: standing.move, errorCode: kafkaErrors.NONE, errorMessage: null };
  }
}

function whyPreferredCannotLead(state: State, row: PartitionRow): string {
  const preferred = row.replicas[0]!;
  if (isDamaged(row, preferred)) return "The preferred replica is damaged. Retry when it is repaired.";
  if (isDemoted(state, preferred))
    return "The preferred replica's broker is demoted. Retry when the demotion has ended.";
  return "The preferred replica is offline or not in the ISR.";
}
